using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>After a crash: reads the batches from the recovery point on, checks every CRC, and finds where the log ends.</summary>
/// <remarks>Changes nothing on the disk.</remarks>
/// <param name="options">Null if any damage is an error. Otherwise the scan lists the damage and continues after it.</param>
internal sealed class TailScan(
    ILogFiles files, FolderInventory inventory, Offset recoveryPoint, EpochHistory epochs, RecoveryOptions? options)
{
    private readonly EpochCollector? _collector = options is null ? null : new EpochCollector(epochs, options.EpochMax);

    /// <summary>The end of the last complete write, if nothing before it can have been lost in the crash.</summary>
    public EpochEnd? Written { get; init; }

    /// <summary>The path of the shared log, if the end of this log was in it and may not have been replayed.</summary>
    public string? LostSharedLog { get; init; }

    /// <summary>The epochs before this offset are taken from their checkpoint, because a batch's CRC does not cover its epoch.</summary>
    public required Offset EpochsKnownTo { get; init; }

    /// <summary>What was skipped, in offset order.</summary>
    public List<DamagedRange> Damaged { get; } = [];

    /// <summary>See <see cref="RecoveryReport.MayLackTail"/>.</summary>
    public bool MayLackTail { get => field || _collector is { IsLastEpochGuessed: true }; private set; }

    /// <summary>See <see cref="RecoveryReport.HasCutDamage"/>.</summary>
    public bool HasCutDamage { get; private set; }

    /// <summary>The bytes behind <see cref="Position"/> are more than the beginning of one batch.</summary>
    public bool MayCutRecords { get => field || MayLackTail; private set; }

    /// <summary>The offset after the last valid batch.</summary>
    public Offset End { get; private set; }

    /// <summary>Index of the segment that is the last one now.</summary>
    public int LastSegment { get; private set; }

    /// <summary>The number of valid bytes in that segment.</summary>
    public int Position { get; private set; }

    /// <summary>Why the log ends there; null when its files end there too.</summary>
    public string? Reason { get; private set; }

    public int SegmentsScanned { get; private set; }

    public long BytesScanned { get; private set; }

    /// <summary>The log had every offset before this one.</summary>
    private Offset KnownEnd => Offset.Max(recoveryPoint, Written?.EndOffset ?? Offset.Zero);

    /// <param name="first">Index of the segment in which the recovery point lies.</param>
    /// <exception cref="LogCorruptException">What a crash cannot explain: see <see cref="TailDamage"/>.</exception>
    public void Run(int first)
    {
        for (LastSegment = first; LastSegment < inventory.Segments.Count; LastSegment++)
        {
            var segment = inventory.Segments[LastSegment];
            var next = LastSegment + 1 < inventory.Segments.Count ? inventory.Segments[LastSegment + 1] : (SegmentFile?)null;
            using var file = files.Open(segment.Path);
            (End, Position) = (segment.BaseOffset, 0);
            SegmentsScanned++;
            do
            {
                Reason = ScanSegment(file, segment);
            }
            while (Reason is not null && TrySkip(file, segment.SizeInBytes, next?.BaseOffset ?? Offset.None, Reason));

            if (Reason is not null) return;
            if (next is null) break;
            Reason = CheckContiguous(segment, next.Value);
            if (Reason is not null) return;
        }

        if (End < KnownEnd)
        {
            var (last, how) = (inventory.Segments[^1], KnownEnd == recoveryPoint ? "flushed" : "written");
            var wasShared = LostSharedLog is not null && End >= recoveryPoint;
            var problem = wasShared
                ? $"they were in {LostSharedLog}, which was missing, damaged or outdated when the node started"
                : $"the log ends at offset {End}, but was {how} up to {KnownEnd}";
            Skip(new DamagedRange(End, KnownEnd, last.Path, last.SizeInBytes, 0, problem) { WasInSharedLog = wasShared }, LeaderEpoch.None);
            MayLackTail = true;
        }
    }

    /// <summary>Walks from <see cref="Position"/> to the end of the segment, or to the first thing that is not a batch.</summary>
    private string? ScanSegment(ILogFile file, SegmentFile segment)
    {
        using var walk = new BatchWalk(file, Position, segment.SizeInBytes, End, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext())
        {
            // A damaged header before the recovery point could make the scan continue at a wrong position.
            if ((walk.NextOffset > recoveryPoint || options is not null) && !walk.ReadFullBatch()) break;
            if (walk.NextOffset > recoveryPoint) BytesScanned += walk.Current.SizeInBytes;
            if (options is not null) walk.ForgetEpoch();
            RecordEpoch(walk.Current.BaseOffset, walk.NextOffset, walk.Current.Epoch);
        }

        (End, Position) = (walk.NextOffset, walk.Position);
        return walk.Problem;
    }

    private void RecordEpoch(Offset from, Offset end, LeaderEpoch epoch, bool isOwnHeader = true)
    {
        if (end <= EpochsKnownTo) return;
        from = Offset.Max(from, EpochsKnownTo);
        if (_collector is null)
        {
            epochs.Assign(epoch, from);
        }
        else
        {
            _collector.Add(from, epoch, isOwnHeader);
        }
    }

    /// <summary>Skips a damaged range, unless it is a torn tail or makes the log's end offset unknown.</summary>
    /// <param name="segmentEnd"><see cref="Offset.None"/> in the last segment.</param>
    /// <exception cref="LogCorruptException">It is not a torn tail, and the log was opened without recovery options.</exception>
    private bool TrySkip(ILogFile file, int size, Offset segmentEnd, string problem)
    {
        var isLast = segmentEnd == Offset.None;
        var whyNotTorn = TailDamage.WhyNotTorn(file, size, Position, End, End < KnownEnd, isLast);
        if (options is null)
        {
            if (whyNotTorn is not null) throw new LogCorruptException(file.Path, Position, $"{problem}; {whyNotTorn}");

            // A whole batch with a damaged length also looks cut off, but has a valid CRC.
            MayLackTail |= !TailDamage.IsCutOff(file, size, Position, End)
                || new DamageExtent(file, size, segmentEnd).EndOfLastBatch(Position, End) != Offset.None;
            return false;
        }

        if (End == segmentEnd)
        {
            Position = size;    // bytes behind a sealed segment's last batch are never read
            return true;
        }

        var extent = new DamageExtent(file, size, segmentEnd);
        var range = extent.Measure(Position, End, problem);
        if (range.End == Offset.None) range = range with { End = extent.EndOfLastBatch(Position, End) };
        var isCutOff = range.Position + range.Bytes == size && (!isLast || range.End == Offset.None)
            && TailDamage.IsCutOff(file, size, Position, End);
        var isPowerLoss = !options.HasKeptPower
            && (isCutOff || TailDamage.HasLostSector(file, size, Position, Position + range.Bytes, End));
        if (whyNotTorn is null && (isPowerLoss || (isCutOff && isLast)))
        {
            // A flushed write that the disk lost also looks like a torn tail, so report possible loss if valid batches follow.
            MayLackTail |= !isCutOff && TailDamage.HasLaterBatch(file, size, Position, End);
            MayCutRecords = !isCutOff;
            return false;
        }

        if (range.End <= End)
        {
            if (isLast && End >= KnownEnd && End == Written?.EndOffset) return false;    // no complete write is among these bytes
            MayLackTail = true;
            HasCutDamage = End >= KnownEnd || !isLast;
            if (HasCutDamage) return false;
            range = range with { End = KnownEnd };
        }

        Skip(range, extent.EpochOf(range), extent.HasOwnHeader(range));
        return true;
    }

    private void Skip(DamagedRange range, LeaderEpoch epoch, bool isOwnHeader = false)
    {
        if (options is null) throw new LogCorruptException(range.File, range.Position, range.Reason);
        Damaged.Add(range);
        if (Written is { } written && range.End == written.EndOffset && epoch == LeaderEpoch.None) epoch = written.Epoch;
        RecordEpoch(range.From, range.End, epoch, isOwnHeader);
        (End, Position) = (range.End, range.Position + range.Bytes);
    }

    /// <summary>Two segments must join without gap or overlap. A gap in what was never flushed is the lost tail of the earlier
    /// one.</summary>
    private string? CheckContiguous(SegmentFile segment, SegmentFile next)
    {
        if (next.BaseOffset == End) return null;
        if (next.BaseOffset < End)
        {
            throw new LogCorruptException(next.Path, 0, $"the segment overlaps the one before it, which ends at offset {End}");
        }

        if (End < recoveryPoint || inventory.OrphanedIndexes.Contains(End) || options is { HasKeptPower: true })
        {
            var missing = $"offsets {End}..{next.BaseOffset + -1}";
            if (options is null) throw new LogCorruptException(next.Path, 0, $"{missing} before this segment are missing");
            Skip(new DamagedRange(End, next.BaseOffset, segment.Path, Position, 0, $"{missing} are missing"), LeaderEpoch.None);
            return null;
        }

        return $"the segment ends at offset {End} and the next one begins at {next.BaseOffset}: the tail was lost before it was flushed";
    }
}
