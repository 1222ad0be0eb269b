using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Metrics;

/// <param name="Lag">Null if it has never been known.</param>
/// <param name="IsStale">The lag is unknown now, and <paramref name="Lag"/> is the last known one.</param>
internal readonly record struct PartitionLag(string GroupId, TopicPartition Partition, long Offset, long? Lag, bool IsStale);

/// <summary>Computes lags, and keeps the last known ones while a leader or a coordinator is unavailable.</summary>
internal static class GroupLags
{
    /// <param name="reported">The committed offsets that the group coordinators have reported.</param>
    /// <param name="endOf">Returns a partition's end offset, or null if it is unknown.</param>
    /// <param name="lastEndOf">Returns a partition's last known end offset. It is used if the current end offset is unknown and the
    /// previous sample has no lag for the group.</param>
    /// <param name="mayStillExist">Whether a committed offset that no node reports now may still exist on an unavailable
    /// coordinator.</param>
    /// <returns>By group.</returns>
    public static ILookup<string, PartitionLag> Of(
        IEnumerable<CommittedOffsetMetrics> reported,
        Func<TopicPartition, long?> endOf,
        ILookup<string, PartitionLag>? before,
        Func<PartitionLag, bool> mayStillExist,
        Func<TopicPartition, long?>? lastEndOf = null)
    {
        var last = (before?.SelectMany(group => group) ?? []).ToDictionary(each => (each.GroupId, each.Partition));
        List<PartitionLag> lags = [];
        foreach (var (group, partition, offset) in reported.DistinctBy(each => (each.GroupId, each.Partition)))
        {
            last.Remove((group, partition), out var previous);
            var end = endOf(partition);
            var lag = (end - offset) ?? previous.Lag ?? (lastEndOf?.Invoke(partition) - offset);
            lags.Add(new(group, partition, offset, lag < 0 ? 0 : lag, IsStale: end is null));
        }

        return lags.Concat(last.Values.Where(mayStillExist).Select(each => each with { IsStale = true })).ToLookup(each => each.GroupId);
    }
}
