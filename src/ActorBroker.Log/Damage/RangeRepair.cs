using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Replaces one damaged range with batches from elsewhere, while the log stays in use.</summary>
/// <remarks>The log's owner adds intact copies of the range's batches until <see cref="IsComplete"/>. Whenever <see cref="NextStep"/>
/// returns a step, the owner runs the step on another thread and waits for it. A copy of the same size is written over the damaged bytes,
/// so a crash leaves the range either damaged or repaired. A copy of another size, for example from a replica that is compacted
/// differently, needs a new segment, which is swapped in like a compacted segment.</remarks>
internal sealed class RangeRepair : IDisposable
{
    /// <summary>Once this many bytes are buffered, they are written to the new segment before further copies are accepted.</summary>
    private const int PendingBytesMax = 4 * ByteSizes.MiB;

    private readonly PartitionLog _log;
    private readonly ILogFiles _files;
    private readonly Segment _segment;
    private readonly int _truncations;
    private readonly List<(LeaderEpoch Epoch, Offset Start)> _epochs = [];
    private List<byte[]> _pending = [];
    private long _bytes;

    /// <summary>The range is too large for one segment, so its remainder gets a separate segment and repair.</summary>
    private bool _isSplit;
    private bool _hasTransaction;
    private bool _isLessCompacted;
    private bool _isOverwritten;
    private SegmentRewrite? _rewrite;

    internal RangeRepair(PartitionLog log, ILogFiles files, DamagedRange range)
    {
        (_log, _files, Range, Next) = (log, files, range, range.From);
        _segment = log.Segments[log.Segments.IndexOf(range.From)];
        _truncations = _segment.Truncations;
        if (range.End <= log.Offsets.Start) AddLoss(range.End);    // the records are deleted, but compaction reads the whole segment
    }

    public DamagedRange Range { get; }

    /// <summary>The first offset for which there is no copy yet.</summary>
    public Offset Next { get; private set; }

    public bool IsComplete => Next == Range.End || _isSplit;

    /// <summary>The replacement is durable and in use.</summary>
    public bool IsDone { get; private set; }

    /// <summary>The range was truncated or deleted, or its bounds have changed, so this repair has no effect.</summary>
    public bool IsVoid => !IsDone && (_segment.Truncations != _truncations || !_log.Segments.Contains(_segment)
        || (!_isOverwritten && _log.Damage.Find(Range.From, Range.End) != Range));

    /// <summary>Takes the batches from <see cref="Next"/> on, as far as they are intact and inside the range.</summary>
    /// <param name="batches">Untrusted bytes of a copy of this log.</param>
    /// <param name="cleanedTo">How far that copy is compacted.</param>
    /// <param name="isReplica">Whether the copy comes from a replica of this log, whose leader epochs are trusted. Otherwise a batch with
    /// records must match this log's epoch history, and an empty batch gets its epoch from that history.</param>
    /// <returns>False if none could be used.</returns>
    public bool TryAdd(ReadOnlySpan<byte> batches, Offset cleanedTo, bool isReplica = true)
    {
        var before = Next;
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (IsComplete) break;
            if (batch.NextOffset <= Next) continue;
            if (batch.BaseOffset > Next && batch.BaseOffset <= _log.Offsets.Start) AddLoss(Offset.Min(batch.BaseOffset, Range.End));
            if (IsComplete || batch.BaseOffset > Next) break;
            if (!isReplica && batch is { RecordCount: 0, ProducerId: < 0 })
            {
                AddLoss(Offset.Min(batch.NextOffset, Range.End));
                continue;
            }

            var hasRightEpoch = isReplica ? IsPlausible(batch.Epoch) : _log.EpochHistory.Allows(Next, batch.Epoch);
            if (Range.IsUndecodable && !BatchCheck.IsDecodable(batch)) break;
            if (!hasRightEpoch || TrimToRange(batch) is not { } fitted) break;
            Add(WithoutErased(BatchView.Trust(fitted)) ?? fitted);
        }

        _isLessCompacted |= before < Next && before < _log.CleanedTo && cleanedTo < _log.CleanedTo;

        // The offsets of missing segment files form one damaged range at the end of the preceding segment, which may be too small
        // for them all.
        _isSplit |= !IsComplete && Range.End == _segment.End && _bytes > Range.Bytes
            && Range.Position + _bytes >= Math.Min(_log.Settings.SegmentBytes, ByteSizes.GiB);
        return Next > before;
    }

    /// <summary>Whether <see cref="AddLoss"/> could drop a transaction marker. Its transaction would then stay open, or take the outcome of
    /// its producer's next one, which changes records outside the range.</summary>
    public bool MayLoseMarker(Offset end) => !Range.IsUndecodable && _log.MayHaveUnknownMarker(Next, end);

    /// <summary>Accepts the loss of the records from <see cref="Next"/> on. Empty batches cover their offsets, as after
    /// compaction.</summary>
    /// <remarks>Transaction markers are written again as far as the log remembers them, because consumers and new replicas would
    /// otherwise take two transactions for one.</remarks>
    /// <param name="end">At most the end of the range.</param>
    public void AddLoss(Offset end)
    {
        Check.That(Next < end && end <= Range.End);
        var markers = _log.MarkersBetween(Next, end);
        while (Next < end)
        {
            var (known, epochEnd) = _log.EpochHistory.SpanAt(Next);
            var epoch = known == LeaderEpoch.None ? _log.EpochAt(epochEnd) : known;
            var stop = markers.Keys.Where(offset => offset > Next).Append(epochEnd).Append(end).Append(Next + int.MaxValue).Min();
            var batch = markers.GetValueOrDefault(Next) ?? new BatchWriter { LastOffsetDelta = (int)(stop - Next - 1) }.ToArray();
            BatchView.Stamp(batch, Next, epoch);
            Add(batch);
        }
    }

    /// <summary>Applies the previous step, and returns the next one.</summary>
    /// <returns>Null if more copies are needed, or the repair <see cref="IsDone"/>. Requires that the repair is still valid.</returns>
    /// <exception cref="LogIOException">A disk operation failed, or the copy has corrected the epochs. Reopen the log.</exception>
    public RepairStep? NextStep()
    {
        Check.That(!IsVoid && !IsDone);
        if (_isOverwritten) return Finish();
        if (_rewrite is { IsComplete: true } rewrite)
        {
            _log.Repair(() => Swap(rewrite));
            _log.ReplayProducersAfterRepair(_hasTransaction);
            return Finish();
        }

        if (_rewrite is null && IsComplete && _bytes == Range.Bytes)
        {
            _log.Repair(Overwrite);
            _log.ReplayProducersAfterRepair(_hasTransaction);    // the batches can be read from now on, and some may be aborted
            return new RepairStep(_files, _segment.ShareLog(), rewrite: null, [], isLast: true);
        }

        if (!IsComplete && _pending.Sum(batch => (long)batch.Length) < PendingBytesMax && _rewrite is not { HasBacklog: true }) return null;
        if (_rewrite is null)
        {
            if (_segment == _log.Segments.Active) _log.Roll();
            if (_segment.IsDirty) _log.Flush();    // like compaction, the swap needs a sealed and flushed segment
            _rewrite = new SegmentRewrite(_files, _log.Folder, _segment, Range, _log.Settings.IndexIntervalBytes);
            _rewrite.Begin();
        }

        if (_isSplit) _rewrite.End = Next;
        (var batches, _pending) = (_pending, []);
        return new RepairStep(_files, _segment.ShareLog(), _rewrite, batches, IsComplete);
    }

    /// <summary>Deletes an unfinished segment. Call only while no step runs.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Abandon() => _rewrite?.Delete();

    /// <summary>Closes the files; any thread, while no step runs. The next opening deletes an unfinished segment.</summary>
    public void Dispose() => _rewrite?.Dispose();

    private bool IsPlausible(LeaderEpoch epoch) =>
        epoch >= (_epochs.Count > 0 ? _epochs[^1].Epoch : _log.EpochAt(Range.From + -1)) || Next < _log.Offsets.Start;

    /// <summary>Compaction extends a batch over the offsets of the batches that it removes, so the copy's first and last batch may reach
    /// beyond the range. Trims such a batch to the range, or returns null if its records lie on both sides of the range's border.</summary>
    private byte[]? TrimToRange(BatchView batch)
    {
        if (batch.BaseOffset == Next && batch.NextOffset <= Range.End) return batch.Bytes.ToArray();
        var lastOffsetDelta = (int)(Offset.Min(batch.NextOffset, Range.End) - Next - 1);
        using (var records = new RecordReader(batch))
        {
            while (records.MoveNext())
            {
                if (records.Current.Offset >= (batch.BaseOffset < Next ? Next : Range.End)) return null;
            }

            if (records.Error != BatchError.None) return null;
        }

        if (batch.BaseOffset < Next)
        {
            return new BatchWriter { BaseOffset = Next, LastOffsetDelta = lastOffsetDelta, Epoch = batch.Epoch }.ToArray();
        }

        var bytes = batch.Bytes.ToArray();
        BatchView.StampCleaned(bytes, lastOffsetDelta, keepsProducer: false);
        return bytes;
    }

    /// <summary>A failover may undo an uncommitted erasure, so then it is left to the pass that follows the repair.</summary>
    private byte[]? WithoutErased(BatchView batch) =>
        batch.BaseOffset < _log.Erasures.End && _log.Erasures.End <= _log.Offsets.HighWatermark
        && _log.Erasures.IsErased is { } isErased && BatchCheck.IsDecodable(batch)
            ? BatchEraser.Without(batch, isErased)
            : null;

    private void Add(byte[] bytes)
    {
        var batch = BatchView.Trust(bytes);
        if (_epochs.Count == 0 || _epochs[^1].Epoch != batch.Epoch) _epochs.Add((batch.Epoch, batch.BaseOffset));
        _pending.Add(bytes);
        (Next, _bytes, _hasTransaction) = (batch.NextOffset, _bytes + bytes.Length, _hasTransaction || batch.IsTransactional);
    }

    private void Overwrite()
    {
        _log.Erasures.BeforeRepair(Range.From);
        _segment.Log.Write([.. _pending.Select(batch => (ReadOnlyMemory<byte>)batch)], Range.Position);
        _isOverwritten = true;
        _segment.Damage.Remove(Range.From, Range.End);
        _log.ForgetCompaction(_isLessCompacted);
        CorrectEpochs();

        // The time index lacks these batches if it was rebuilt while they were damaged.
        if (_pending.Exists(batch => !_segment.HasInTimeIndex(BatchView.Trust(batch)))) _segment.RebuildIndexes();
    }

    private void Swap(SegmentRewrite rewrite)
    {
        _log.Erasures.BeforeRepair(Range.From);
        _log.ForgetCompaction(_isLessCompacted);

        // The rewrite finds other damage again, but decodes no records.
        DamagedRange[] undecodable = [.. _segment.Damage.Ranges.Where(range => range.IsUndecodable && range.File == Range.File)
            .Select(range => range.From < Range.From ? range : range with { Position = (int)(range.Position + _bytes - Range.Bytes) })];
        var segment = _isSplit ? _log.Segments.SplitMissingTail(_segment, Next, _log.Settings) : _segment;
        segment.Dispose();    // on Windows, a segment that is still open has to be copied
        rewrite.Swap();
        _log.Segments.Replace([segment], rewrite.SizeInBytes, _log.Settings);
        foreach (var range in undecodable.Concat(rewrite.Damaged).Where(range => !range.Overlaps(Range.From, Range.End)))
        {
            _segment.Damage.Add(range with { File = _segment.Path });
        }

        CorrectEpochs();
    }

    /// <summary>Corrects the epoch history from the repaired batches, because recovery has to guess the epochs of a damaged range that the
    /// epoch file does not cover.</summary>
    private void CorrectEpochs()
    {
        if (_log.EpochHistory.Correct(_epochs, Offset.Max(Range.From, _log.Offsets.Start), Next, _log.Offsets.End))
        {
            _log.EpochHistory.Save();
            throw new LogIOException($"{_log.Folder}: the repair of {Range} has corrected its leader epochs", _log.Folder);
        }
    }

    private RepairStep? Finish()
    {
        IsDone = true;
        return null;
    }
}
