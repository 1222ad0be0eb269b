namespace ActorBroker.Groups.Sharing;

/// <summary>A topic as it was when a share group began to read it. The group receives every record that was written later, however late
/// it first fetches a partition.</summary>
/// <param name="TopicId">Empty if the topic did not exist yet.</param>
/// <param name="StartedAtMs">Milliseconds since 1970; 0 if an operator has set offsets, and no member has subscribed since.</param>
/// <param name="Ends">The end offset of each partition; −1 if it is unknown.</param>
internal sealed record TopicStart(Guid TopicId, long StartedAtMs, long[] Ends)
{
    /// <summary>The <see cref="StartedAtMs"/> of a group that reads the topic from its beginning. Its <see cref="Ends"/> are unknown.
    /// </summary>
    public const long Earliest = 1;

    public bool HasStarted => StartedAtMs > 0;

    /// <summary>The highest offset at which the group may start a partition, or null if that is unknown. All records of an added
    /// partition or a re-created topic are new.</summary>
    public long? StartMax(Guid topicId, int partition) =>
        topicId != TopicId || partition >= Ends.Length ? 0 : Ends[partition] >= 0 ? Ends[partition] : null;

    /// <summary>Completes a start that an operator's offsets created, with the end offsets from when the first member subscribed.
    /// Partitions added in between get no end offset, so that all their records still count as new.</summary>
    public TopicStart CompletedBy(TopicStart later) =>
        later.TopicId == TopicId ? later with { Ends = [.. later.Ends.Take(Ends.Length)] } : this with { StartedAtMs = later.StartedAtMs };
}
