using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Consuming;

/// <summary>Tells offsets of deleted topics from the others, before and after a commit.</summary>
internal static class OffsetTopics
{
    /// <summary>Leaves out the offsets of topics that are known to be recreated, because a broker that takes commits only by name would
    /// store them for the new topic. The others get the ID that they lack, because a request names either all topics by ID or none.
    /// </summary>
    public static ImmutableArray<GroupOffset> OfCurrentTopics(this ImmutableArray<GroupOffset> offsets, ClusterView view)
    {
        var current = offsets.RemoveAll(offset => view.IsRecreated(offset.Partition.Topic, offset.TopicId));
        return current.All(offset => offset.TopicId == Guid.Empty) ? current : [.. current.Select(WithId)];

        GroupOffset WithId(GroupOffset offset) =>
            offset.TopicId == Guid.Empty ? offset with { TopicId = view.IdOf(offset.Partition.Topic) } : offset;
    }

    /// <summary>Finds the first refused offset whose topic still exists. The others have ended with their topics.</summary>
    /// <param name="outcomeOf">The broker's response for the offset at an index.</param>
    /// <returns>The index of that offset, or null.</returns>
    public static async Task<int?> FindRefusedAsync(
        this ImmutableArray<GroupOffset> offsets, Func<int, SessionError> outcomeOf, ClusterAccess cluster, CancellationToken ct)
    {
        var refused = Enumerable.Range(0, offsets.Length).Where(index => outcomeOf(index) != SessionError.None).ToList();
        if (refused.Exists(index => outcomeOf(index) == SessionError.UnknownTopicOrPartition && offsets[index].TopicId != Guid.Empty))
        {
            // The coordinator may also be behind, and not know a new topic yet.
            var view = await cluster.RefreshAsync(offsets.TopicIds().Keys, createMissing: false, cluster.View.Number, ct)
                .ConfigureAwait(false);
            refused.RemoveAll(index => IsOfDeletedTopic(offsets[index], view));
        }

        return refused is [var first, ..] ? first : null;
    }

    private static bool IsOfDeletedTopic(GroupOffset offset, ClusterView view) => offset.TopicId != Guid.Empty
        && (view.IsMissing(offset.Partition.Topic) || view.IsRecreated(offset.Partition.Topic, offset.TopicId));
}
