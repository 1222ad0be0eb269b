using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The known damage of a log. Reading a damaged range throws a <see cref="LogCorruptException"/> that names it, and the log
/// stays usable.</summary>
/// <remarks>Not thread-safe; use it only where the log itself is used. Only a log that was opened with <see cref="RecoveryOptions"/> lists
/// damage.</remarks>
internal sealed class LogDamage
{
    internal const string FileName = "damage.checkpoint";
    internal const string CutTailFileName = "cut-tail.checkpoint";

    /// <summary>The number of ranges that survive a restart. Reads and the scrubber find the others again.</summary>
    private const int SavedMax = 32;

    private readonly PartitionLog _log;
    private readonly ILogFiles _files;
    private long[] _saved = [];

    internal LogDamage(PartitionLog log, ILogFiles files) => (_log, _files) = (log, files);

    /// <summary>In offset order.</summary>
    public IReadOnlyList<DamagedRange> Ranges => List.Ranges;

    /// <summary>Changes whenever <see cref="Ranges"/> does.</summary>
    public int Version => List.Version;

    /// <summary>The offset from which records were lost at the log's end and new ones took their offsets, as <see cref="SetCutTail"/> has
    /// stored it; null if there is none.</summary>
    public Offset? CutTail { get; internal set; }

    private DamageList List => _log.Segments.First.Damage;

    private string FilePath => Path.Combine(_log.Folder, FileName);

    private string CutTailPath => Path.Combine(_log.Folder, CutTailFileName);

    /// <summary>The first known range that overlaps [from, end).</summary>
    public DamagedRange? Find(Offset from, Offset end) => List.Find(from, end);

    /// <summary>Reads and decodes the batches of [from, end), as far as the log has them, and lists exactly the damaged ones.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Verify(Offset from, Offset end)
    {
        var segments = _log.Segments;
        (from, end) = (Offset.Max(from, segments.First.BaseOffset), Offset.Min(end, _log.Offsets.End));
        if (from >= end) return;
        (from, end) = (Offset.Min(from, Find(from, from + 1)?.From ?? from), Offset.Max(end, Find(end + -1, end)?.End ?? end));
        DamagedRange[] before = [.. Ranges.Where(range => range.Overlaps(from, end))];
        List.Remove(from, end);
        while (from < end)
        {
            var segment = segments.ForReading(segments.IndexOf(from));
            using var walk = new VerifiedWalk(segment, segment.Locate(from), BatchWalk.NearbyChunkBytes);
            List<DamagedRange> undecodable = [];
            var lacksTimestamps = false;
            while ((walk.NextOffset < end || MayContinue(undecodable, walk.NextOffset)) && (walk.TryMoveNext() || walk.Damage is not null))
            {
                if (walk.Damage is null && List.IsKept) undecodable.AddIfUndecodable(walk.Current, segment.Path, walk.Position);
                lacksTimestamps |= before.Length > 0 && walk.Damage is null && !segment.HasInTimeIndex(walk.Current);
            }

            if (lacksTimestamps) _log.Repair(segment.RebuildIndexes);    // the index was built while the batches were damaged
            undecodable.ForEach(List.Add);
            from = segment.End;
        }

        // Batches that recovery skipped may be readable now and belong to an aborted transaction, so rebuild the producer state.
        _log.ReplayProducersAfterRepair(
            isUrgent: before.Any(range => Find(range.From, range.End) is not { } now || (now.From, now.End) != (range.From, range.End)));
    }

    /// <summary>Lists the damage that a compaction step or a <see cref="LogSlice"/> has met on another thread.</summary>
    /// <returns>False if the failure has another cause.</returns>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public bool Locate(Exception failure)
    {
        if (failure is not LogCorruptException { Offset: { } offset }) return false;
        Verify(offset + -1, offset + 1);    // an epoch that is too high shows only at the next batch
        return Find(offset + -1, offset + 1) is not null;
    }

    /// <summary>The intact batches of [from, end) in the first segment in which they hold a record other than a transaction marker.
    /// Any damage on the way is listed.</summary>
    /// <returns>Null if there are none.</returns>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public DamagedRange? FindRecords(Offset from, Offset end, string reason)
    {
        for (from = Offset.Max(from, _log.Offsets.Start); from < end;)
        {
            var segment = _log.Segments.ForReading(_log.Segments.IndexOf(from));
            using var walk = new VerifiedWalk(segment, segment.Locate(from), BatchWalk.NearbyChunkBytes);
            (DamagedRange? range, var hasRecords) = (null, false);
            while (walk.NextOffset < end && walk.TryMoveNext())
            {
                // Compaction may have extended an earlier batch over these offsets.
                if (walk.Current.BaseOffset < from && from > _log.Offsets.Start) continue;
                range ??= new DamagedRange(walk.Current.BaseOffset, default, segment.Path, walk.Position, 0, reason);
                range = range with { End = walk.NextOffset, Bytes = range.Bytes + walk.Current.SizeInBytes };
                hasRecords |= walk.Current is { RecordCount: > 0 } and not { IsControl: true, IsTransactional: true };
            }

            if (hasRecords) return range;
            from = segment.End;
        }

        return null;
    }

    /// <summary>Lists a result of <see cref="FindRecords"/>, so that a repair can replace it.</summary>
    public void Add(DamagedRange range) => List.Add(range);

    /// <summary>Starts replacing a range.</summary>
    /// <param name="range">One of <see cref="Ranges"/>.</param>
    public RangeRepair BeginRepair(DamagedRange range)
    {
        ArgumentNullException.ThrowIfNull(range);
        Check.That(Find(range.From, range.End) == range);
        return new RangeRepair(_log, _files, range);
    }

    /// <summary>Stores the list, so that it is known again after a restart. Writes only if it has changed.</summary>
    /// <exception cref="LogIOException">A disk operation failed. The log is not affected.</exception>
    public void Save()
    {
        long[] offsets = [.. Ranges.Take(SavedMax).Select(range => range.From.Value)];
        if (offsets.AsSpan().SequenceEqual(_saved)) return;
        if (offsets.Length == 0)
        {
            _files.DeleteFile(FilePath);
        }
        else
        {
            long[] padded = [.. offsets, .. Enumerable.Repeat(-1L, SavedMax - offsets.Length)];
            _files.Replace(FilePath, Checkpoint.Encode(CheckpointKind.Damage, padded));
        }

        _saved = offsets;
    }

    /// <summary>Stores <see cref="CutTail"/> durably, in place of what the next <see cref="RecoveryReport"/> would repeat.</summary>
    /// <exception cref="LogIOException">A disk operation failed. The log is not affected.</exception>
    public void SetCutTail(Offset? from)
    {
        if (from is { } offset) _files.Replace(CutTailPath, Checkpoint.Encode(CheckpointKind.CutTail, offset.Value));
        else _files.DeleteFile(CutTailPath);
        CutTail = from;
        _log.ConsumeLostTailMarker();
        _files.FlushFolder(_log.Folder);
    }

    /// <summary>A damaged file still shows that there was a loss, which may then be anywhere in the log.</summary>
    internal void LoadCutTail() => CutTail =
        Checkpoint.Read(_files, CutTailPath, CheckpointKind.CutTail, 1, out _) is [var from] ? new Offset(from) : _log.Offsets.Start;

    internal void Load()
    {
        _saved = [.. (Checkpoint.Read(_files, FilePath, CheckpointKind.Damage, SavedMax, out _) ?? []).Where(offset => offset >= 0)];
        foreach (var offset in _saved) Verify(new Offset(offset), new Offset(offset + 1));
    }

    /// <summary>A read or the stored list names only the first batch of a range.</summary>
    private bool MayContinue(List<DamagedRange> undecodable, Offset next) => undecodable.CanExtendAt(next) && Find(next, next + 1) is null;
}
