using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>A manifest's totals, which show without the object store when retention or compaction is due.</summary>
/// <param name="End">The offset after the last uploaded record.</param>
/// <param name="CompleteMs">Every record that was stable at this time is uploaded; 0 if that is not known of any time.</param>
/// <param name="OldestBytes">The size of the first segment; 0 if there is none.</param>
/// <param name="CleanedTo">The end of the compacted part of the log, within which no record supersedes another.</param>
/// <param name="DirtySinceMs">When the first of the <paramref name="DirtyBytes"/> was uploaded.</param>
/// <param name="DirtyNewestMs">The time of the newest record of the first uncompacted segment.</param>
/// <param name="TombstonesEnd">Tombstones before it are removed.</param>
/// <param name="TombstonesNext">
/// The tombstones before this offset can be removed when delete.retention.ms has passed since <paramref name="TombstonesMs"/>; 0 if
/// there are none.
/// </param>
internal sealed record RemoteSummary(
    long Start = 0, long End = 0, long Bytes = 0, long MaxTimestamp = -1, long CompleteMs = 0,
    long OldestEnd = 0, long OldestBytes = 0, long OldestMs = 0,
    long CleanedTo = 0, long DirtyBytes = 0, long DirtySinceMs = 0, long DirtyNewestMs = 0,
    long TombstonesEnd = 0, long TombstonesNext = 0, long TombstonesMs = 0)
{
    /// <summary>A value of <see cref="TombstonesMs"/>: the tombstones' retention has not begun, because a local log may still serve what
    /// they delete. As a time, the value lies in the future, so they never count as expired.</summary>
    public const long AwaitsLocalLogs = long.MaxValue;

    /// <summary>Stored only in the replicated <c>RemoteRoot</c>, not in the manifest.</summary>
    public CompactionProgress Progress { get; init; }

    /// <summary>Compaction has removed the earlier records of the tombstones before this offset.</summary>
    public long DeletedTo => Math.Max(CleanedTo, Progress.DeletedTo);

    public static RemoteSummary Read(BinaryReader r) => new(
        r.Long(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long(),
        r.Long(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long());

    /// <summary>Kafka's rule for a whole segment, which local segments follow too.</summary>
    /// <param name="bytesAfter">The size of the log without this segment.</param>
    public static bool IsExpired(TopicSettings topic, long newestMs, long bytesAfter, long nowMs) =>
        nowMs - newestMs > topic.AgeMax?.TotalMilliseconds || bytesAfter >= topic.BytesMax;

    public static bool IsCompactable(TopicSettings topic, long newestMs, long nowMs) =>
        topic.CompactionLagMin == TimeSpan.Zero || nowMs - newestMs >= topic.CompactionLagMin.TotalMilliseconds;

    public void Write(BinaryWriter writer) => writer.Numbers(
        Start, End, Bytes, MaxTimestamp, CompleteMs, OldestEnd, OldestBytes, OldestMs,
        CleanedTo, DirtyBytes, DirtySinceMs, DirtyNewestMs, TombstonesEnd, TombstonesNext, TombstonesMs);

    /// <param name="keptFrom">Delayed records, the topic's table or a sink still need the tombstones from here on.</param>
    public bool AreTombstonesDue(TopicSettings topic, long keptFrom, long nowMs) =>
        TombstonesNext > 0 && TombstonesNext <= keptFrom && nowMs - TombstonesMs >= topic.TombstoneRetention.TotalMilliseconds;

    /// <summary>Whether delete.retention.ms can begin for tombstones that have waited for the local logs.</summary>
    public bool MayStartTombstoneRetention(long localCleanEnd) =>
        TombstonesMs == AwaitsLocalLogs && TombstonesNext > 0 && TombstonesNext <= localCleanEnd;

    /// <param name="awaitsSinks">The uncompacted segments must stay as they are.</param>
    public bool IsCompactionDue(TopicSettings topic, long keptFrom, long nowMs, bool awaitsSinks = false) => topic.IsCompacted
        && (Progress.Pass is not null || AreTombstonesDue(topic, keptFrom, nowMs)
            || (!awaitsSinks && (IsFullPassDue(topic, nowMs) || AreDeletionsDue(topic, nowMs))));

    /// <summary>Whether to compact all segments, any of which can hold overwritten records. The dirty ratio keeps the cost of such a pass
    /// in proportion to the new records.</summary>
    public bool IsFullPassDue(TopicSettings topic, long nowMs) => DirtyBytes > 0 && IsCompactable(topic, DirtyNewestMs, nowMs)
        && (DirtyBytes >= topic.DirtyRatioMin * Bytes || nowMs - DirtySinceMs >= topic.CompactionLagMax?.TotalMilliseconds);

    /// <summary>The dirty ratio alone would keep a deleted key in a large log for years, so tombstones wait for a day at most.</summary>
    private bool AreDeletionsDue(TopicSettings topic, long nowMs) => DirtyBytes > 0 && End > DeletedTo
        && nowMs - Math.Max(DirtySinceMs, Progress.DeletedMs) >= TimeSpan.MillisecondsPerDay && IsCompactable(topic, DirtyNewestMs, nowMs);
}
