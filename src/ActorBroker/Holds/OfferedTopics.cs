using ActorBroker.Cluster;

namespace ActorBroker.Holds;

/// <summary>Tells which topics a running sink has had the time to find. ACLs can hide a topic that its wildcard matches from its worker,
/// and a hold on that topic would never end.</summary>
/// <remarks>Owner: <see cref="SinkHoldReader"/>. A sink that stops running holds every topic that it matches again.</remarks>
/// <param name="Since">The time of a status that showed the sink running when the topics of <paramref name="Pending"/> existed.</param>
/// <param name="Offered">The topics that existed while the sink ran on for <see cref="SearchTime"/>; null if none did yet.</param>
internal sealed record OfferedTopics(string Revision, DateTimeOffset Since, ClusterImage Pending, ClusterImage? Offered)
{
    /// <summary>A sink looks for new topics every two seconds, and counts as stalled if it is busy for longer than this.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromMinutes(2);

    /// <summary>Workers report every ten seconds.</summary>
    private static readonly TimeSpan StatusAgeMax = TimeSpan.FromMinutes(1);

    /// <param name="before">The result of the previous reading.</param>
    /// <param name="image">From before the status was read.</param>
    /// <returns>Null unless the sink is running.</returns>
    public static OfferedTopics? After(OfferedTopics? before, StoredSink sink, StoredStatus? status, ClusterImage image, DateTimeOffset now)
    {
        if (status is not { State: "Running" } || status.Revision != sink.Revision || now - status.Time > StatusAgeMax) return null;
        return before?.Revision != sink.Revision ? new(sink.Revision, status.Time, image, null)
            : status.Time - before.Since >= SearchTime ? new(sink.Revision, status.Time, image, before.Pending)
            : before;
    }

    public bool Includes(Guid topicId) => Offered?.Topic(topicId) is not null;
}
