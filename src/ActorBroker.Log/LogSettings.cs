using static ActorBroker.ByteSizes;

namespace ActorBroker.Log;

/// <summary>The settings of one log, from its topic's configuration. Validated on construction; replaceable while the log is
/// open.</summary>
/// <param name="SegmentBytes">A segment that would grow beyond this is rolled; also the largest batch that fits the log. At least
/// <see cref="SegmentBytesMin"/>; a file position must fit 31 bits.</param>
/// <param name="SegmentAge">A segment whose first record is older than this is rolled by the next append.</param>
/// <param name="IndexIntervalBytes">Bytes of log between two index entries: smaller finds faster, larger takes less disk.</param>
/// <param name="BatchBytesMax">Largest batch that a client may append; batches already in the log may be larger.</param>
/// <param name="ProducerExpiry">An idempotent producer that wrote nothing for this long is forgotten.</param>
internal sealed record LogSettings(
    int SegmentBytes, TimeSpan SegmentAge, int IndexIntervalBytes, int BatchBytesMax, TimeSpan ProducerExpiry)
{
    /// <summary>One batch header: no smaller file could hold anything.</summary>
    public const int SegmentBytesMin = BatchView.HeaderBytes;

    /// <summary>Kafka's defaults (topic settings segment.bytes, segment.ms, index.interval.bytes, max.message.bytes; broker setting
    /// producer.id.expiration.ms).</summary>
    public static LogSettings Default { get; } = new(1 * GiB, TimeSpan.FromDays(7), 4 * KiB, (1 * MiB) + 12, TimeSpan.FromHours(24));

    public int SegmentBytes
    {
        get;
        init => field = AtLeast(value, SegmentBytesMin, nameof(SegmentBytes));
    } = AtLeast(SegmentBytes, SegmentBytesMin, nameof(SegmentBytes));

    public TimeSpan SegmentAge
    {
        get;
        init => field = Positive(value, nameof(SegmentAge));
    } = Positive(SegmentAge, nameof(SegmentAge));

    public int IndexIntervalBytes
    {
        get;
        init => field = AtLeast(value, 0, nameof(IndexIntervalBytes));
    } = AtLeast(IndexIntervalBytes, 0, nameof(IndexIntervalBytes));

    public int BatchBytesMax
    {
        get;
        init => field = AtLeast(value, BatchView.HeaderBytes, nameof(BatchBytesMax));
    } = AtLeast(BatchBytesMax, BatchView.HeaderBytes, nameof(BatchBytesMax));

    public TimeSpan ProducerExpiry
    {
        get;
        init => field = Positive(value, nameof(ProducerExpiry));
    } = Positive(ProducerExpiry, nameof(ProducerExpiry));

    /// <summary>A segment is rolled when one of its two index files would grow beyond this. Kafka's segment.index.bytes.</summary>
    public int IndexBytesMax
    {
        get;
        init => field = AtLeast(value, 2 * TimeIndex.EntryBytes, nameof(IndexBytesMax));
    } = 10 * MiB;

    /// <summary>Rolls segments at this size where it is below <see cref="SegmentBytes"/>. A larger batch gets its own segment.</summary>
    public int RollBytes
    {
        get;
        init => field = AtLeast(value, 1, nameof(RollBytes));
    } = int.MaxValue;

    /// <summary>The recovery point is written each time this many more bytes have been flushed, which costs one small write without fsync.
    /// After a crash, recovery scans about this many bytes, plus whatever was not flushed.</summary>
    public int RecoveryPointBytes
    {
        get;
        init => field = AtLeast(value, 0, nameof(RecoveryPointBytes));
    } = 4 * MiB;

    /// <summary>The maximum number of tracked producers, at about 300 bytes each. Above it, the least recently active are
    /// evicted.</summary>
    public int ProducersMax
    {
        get;
        init => field = AtLeast(value, 1, nameof(ProducersMax));
    } = 100_000;

    /// <summary>A log of one segment with fewer bytes is closed without indexes or a producer snapshot, which opening rebuilds from the
    /// batch headers. That takes 2 fsyncs instead of up to 11. The default, 0, always writes them.</summary>
    public int SmallLogBytes
    {
        get;
        init => field = AtLeast(value, 0, nameof(SmallLogBytes));
    }

    /// <summary>Whether appends and <see cref="PartitionLog.CompleteFlush"/> avoid the fsyncs of checkpoints. The recovery point then
    /// advances only at close and recovery, so this suits a log that is kept short. Set it before opening.</summary>
    public bool DefersCheckpoints { get; init; }

    /// <summary>Whether the log notes its end offset after every write and flush, which costs one small write each. Recovery then reports
    /// batches that are missing at its end, as <see cref="RecoveryReport.LostEnd"/>. Set it before opening.</summary>
    public bool TracksWrittenEnd { get; init; }

    private static int AtLeast(int value, int min, string name) =>
        value >= min ? value : throw new ArgumentOutOfRangeException(name, value, $"must be at least {min}");

    private static TimeSpan Positive(TimeSpan value, string name) =>
        value > TimeSpan.Zero ? value : throw new ArgumentOutOfRangeException(name, value, "must be longer than zero");
}
