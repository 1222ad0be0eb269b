namespace ActorBroker.Log;

/// <summary>Removes a log's tail or all of it, in an order that recovery can follow after a crash at any step.</summary>
/// <remarks>Its methods run within <see cref="LogGuard.Change"/>.</remarks>
internal sealed class LogTruncator(
    OpenedLog opened, LogWriter writer, LogStartMover start, LogCompactor compactor, LogErasures erasures, FlushProgress flushes,
    LogReader reader, TimeProvider clock)
{
    private readonly SegmentList _segments = opened.Segments;
    private readonly LogOffsets _offsets = opened.Offsets;
    private readonly EpochHistory _epochs = opened.Epochs;
    private readonly ProducerTable _producers = opened.Producers;
    private readonly SnapshotStore _snapshots = opened.Snapshots;
    private readonly LogCheckpoints _checkpoints = opened.Checkpoints;
    private readonly WrittenEnd? _writtenEnd = opened.WrittenEnd;

    public void TruncateTo(Offset end, LogDamage knownDamage, LogSettings settings)
    {
        var segment = _segments[_segments.IndexOf(end)];
        var (position, baseOffset) = segment.Locate(end);
        var damage = baseOffset < end ? knownDamage.Find(baseOffset, end) : null;
        end = damage is null ? baseOffset : end;    // the earlier part of a damaged range may be committed
        Check.That(_offsets.HighWatermark <= end);
        _writtenEnd?.LowerDurably(_offsets, new EpochEnd(_epochs.At(end + -1), end), end);
        _checkpoints.LowerRecoveryPoint(end);
        while (_segments.Active != segment) _segments.RemoveLast();
        _segments.TruncateActive(end, position);
        if (damage is not null)
        {
            segment.Damage.Add(damage with { End = end, Bytes = 0 });
            _segments.Roll(settings);
            flushes.OnRolled();
        }

        OnTruncated();
        _epochs.TruncateTo(end);
        _epochs.Save();
        ProducerReplay.Run(_segments, _snapshots, _producers, end, clock, settings, []);
        flushes.FlushFolder();
        _offsets.TruncatedTo(end);
        writer.OnTruncated();
        _writtenEnd?.Write(_offsets, _epochs.Last);
    }

    /// <inheritdoc cref="PartitionLog.StartOverWith"/>
    public void StartOver(Offset at, LeaderEpoch? before, byte[]? producers, LogSettings settings)
    {
        _writtenEnd?.LowerDurably(_offsets, new EpochEnd(LeaderEpoch.None, Offset.Zero), at);
        _checkpoints.LowerRecoveryPoint(Offset.Zero);
        _snapshots.Clear();
        var earlier = new ProducerTable();
        if (ProducerSnapshot.TryDecode(producers, at, earlier)) _snapshots.WriteDurably(earlier, at);
        start.Write(at, settings);
        _segments.ResetLog(at, settings);
        compactor.ClearCheckpoint();
        compactor.Abandon();
        OnTruncated();
        _epochs.Clear();
        if (before is { } epoch && at > Offset.Zero) _epochs.Assign(epoch, at + -1);
        _epochs.Save();
        _producers.Clear();
        foreach (var producer in earlier.All) _producers.Add(producer);
        _producers.Aborted?.Clear();
        flushes.FlushFolder();
        _offsets.ResetAt(at);
        writer.OnTruncated();
        if (_epochs.Count > 0) _writtenEnd?.Write(_offsets, _epochs.Last);
    }

    private void OnTruncated()
    {
        erasures.OnTruncated();
        flushes.Forget();
        reader.Forget();
    }
}
