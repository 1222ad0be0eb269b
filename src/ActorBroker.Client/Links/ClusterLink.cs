using System.Runtime.CompilerServices;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Copies topics from any Kafka-compatible cluster into ActorBroker at the same offsets, with their settings, committed offsets,
/// ACLs and quotas. The copies are read-only until they are promoted. It never writes to the source.</summary>
/// <remarks>The <c>link</c> connector runs one inside the cluster. Several runs of one link at the same time are safe.</remarks>
/// <param name="source">Not disposed here.</param>
/// <param name="target">Not disposed here.</param>
public sealed class ClusterLink(BrokerAdmin source, BrokerAdmin target, LinkOptions options)
{
    /// <summary>Begins the value of a status entry about something that could not be copied.</summary>
    public const string NotCopied = "not copied: ";

    private const string GroupPrefix = "group ";
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>The stopped topics in a status, and whatever else could not be copied.</summary>
    public static IEnumerable<string> ProblemsIn(IReadOnlyDictionary<string, string> status) => TopicProgress.AllIn(status)
        .Where(topic => topic.Value.State == LinkState.Stopped).Select(topic => $"{topic.Key} is stopped: {topic.Value.Detail}")
        .Concat(OmissionsIn(status));

    /// <summary>Copies until it is cancelled. A topic that fails does not stop the others.</summary>
    /// <param name="previous">The last status of an earlier run, which distinguishes the source's ACLs and quotas from this cluster's
    /// own.</param>
    /// <returns>The status after each refresh, as readable entries.</returns>
    /// <exception cref="BrokerException">A cluster is unreachable for its request timeout, or both are the same.</exception>
    public async IAsyncEnumerable<IReadOnlyDictionary<string, string>> RunAsync(
        IReadOnlyDictionary<string, string> previous, [EnumeratorCancellation] CancellationToken ct = default)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var copier = new RecordCopier(source, target);
        var (topicSync, groups, clock) =
            (new TopicSync(source, target, options), new GroupSync(source, target, options), target.Options.Clock);
        var rest = EntriesOf(previous, AccessSync.AclPrefix).Concat(EntriesOf(previous, AccessSync.QuotaPrefix)).ToDictionary();
        var syncing = Task.FromResult(rest);
        try
        {
            while (true)
            {
                var topics = await RefreshAsync(topicSync, copier, ct);
                if (syncing.IsCompleted)
                {
                    // In the background: an unavailable coordinator must not delay the failover of the records.
                    rest = await syncing;
                    var ends = copier.Partitions.Values.Where(each => each.Copied >= 0 && each.Problem is null);
                    syncing = copier.Partitions.Count == 0 ? syncing
                        : SyncRestAsync(groups, ends.ToDictionary(each => each.Name, each => each.Copied), rest, end.Token);
                }

                var (refreshedAt, wasBehind) = (clock.GetTimestamp(), IsBehind());
                var partitions = copier.Partitions.Values.ToLookup(partition => partition.Name.Topic);
                yield return rest.Concat(topics.Select(topic => KeyValuePair.Create(
                    TopicProgress.KeyPrefix + topic.Key,
                    $"{(partitions.Contains(topic.Key) ? topic.Value.With([.. partitions[topic.Key]]) : topic.Value)}"))).ToDictionary();
                var isSettled = !topics.Values.Any(topic => topic.State is LinkState.Starting or LinkState.Retrying);
                do
                {
                    await Task.Delay(options.Interval < Tick ? options.Interval : Tick, clock, ct);
                }
                while (isSettled && !copier.NeedsRefresh && IsBehind() == wasBehind
                    && clock.GetElapsedTime(refreshedAt) < options.Interval);
            }
        }
        finally
        {
            end.Cancel();
            await Task.WhenAny(syncing);
        }

        bool IsBehind() => copier.Partitions.Values.Any(partition => !partition.HasCaughtUp);
    }

    /// <summary>Measures how many offsets are left to copy. The link need not be running.</summary>
    /// <param name="status">Its last status, which names the topics.</param>
    public async Task<long> MeasureLagAsync(IReadOnlyDictionary<string, string> status, CancellationToken ct = default)
    {
        var topics = TopicProgress.AllIn(status);
        TopicPartition[] partitions = [.. (await LedAsync(source)).Intersect(await LedAsync(target))];
        var starts = await source.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await source.OffsetsAsync(partitions, OffsetSpec.Latest, ct: ct);
        var copied = await target.OffsetsAsync(partitions, OffsetSpec.Latest, ct: ct);
        return partitions.Sum(each => Math.Max(0, ends[each].Offset - Log.Offset.Max(starts[each].Offset, copied[each].Offset)));

        async Task<IEnumerable<TopicPartition>> LedAsync(BrokerAdmin admin) =>
            from topic in await admin.ListTopicsAsync(ct: ct)
            where topics.GetValueOrDefault(topic.Name)?.State < LinkState.Stopped
            from partition in topic.Partitions
            where partition.Leader != NodeId.None
            select new TopicPartition(topic.Name, partition.Number);
    }

    internal static IEnumerable<string> OmissionsIn(IReadOnlyDictionary<string, string> status) => status
        .Where(entry => entry.Value.StartsWith(NotCopied, StringComparison.Ordinal))
        .Select(entry => $"{entry.Key} is {entry.Value}").Order(StringComparer.Ordinal);

    internal async Task<(ClusterSnapshot There, ClusterSnapshot Here)> ReadClustersAsync(CancellationToken ct)
    {
        ClusterSnapshot there;
        try
        {
            there = await ClusterSnapshot.ReadAsync(source, options.Selects, ct);
        }
        catch (BrokerException failure)
        {
            throw new LinkException($"the source is unreachable: {failure.Message}");
        }

        var here = await ClusterSnapshot.ReadAsync(target, options.Selects, ct);
        return there.Cluster.ClusterId != here.Cluster.ClusterId ? (there, here)
            : throw new LinkException($"the source is this cluster itself, {here.Cluster.ClusterId}: name brokers of the other one");
    }

    private static IEnumerable<KeyValuePair<string, string>> EntriesOf(IReadOnlyDictionary<string, string> status, string prefix) =>
        status.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal));

    private async Task<Dictionary<string, TopicProgress>> RefreshAsync(TopicSync sync, RecordCopier copier, CancellationToken ct)
    {
        var (there, here) = await ReadClustersAsync(ct);
        Dictionary<string, TopicProgress> topics = [];
        foreach (var name in there.Topics.Keys.Union(here.Topics.Keys.Where(name => here.Topics[name].IsLinkedBy(options.Name))))
        {
            topics[name] = await sync.SyncAsync(
                there.Topics.GetValueOrDefault(name), here.Topics.GetValueOrDefault(name), here.Cluster, ct);
        }

        await copier.AssignAsync(topics.Keys.Where(name => topics[name].State == LinkState.Copying), there, here);
        return topics;
    }

    private async Task<Dictionary<string, string>> SyncRestAsync(
        GroupSync groups, Dictionary<TopicPartition, long> ends, Dictionary<string, string> before, CancellationToken ct)
    {
        var status = await OrFailureAsync(GroupPrefix, SyncGroupsAsync());
        if (options.CopiesAccess)
        {
            var access = new AccessSync(source, target);
            status = status.Concat(await OrFailureAsync(AccessSync.AclPrefix, access.SyncAclsAsync(before, ct)))
                .Concat(await OrFailureAsync(AccessSync.QuotaPrefix, access.SyncQuotasAsync(before, ct))).ToDictionary();
        }

        return status;

        async Task<Dictionary<string, string>> SyncGroupsAsync() =>
            (await groups.SyncAsync(ends, ct)).ToDictionary(group => GroupPrefix + group.Key, group => NotCopied + group.Value.Message);

        async Task<Dictionary<string, string>> OrFailureAsync(string prefix, Task<Dictionary<string, string>> syncing)
        {
            try
            {
                return await syncing;
            }
            catch (BrokerException failure)
            {
                return new(EntriesOf(before, prefix)) { [$"{prefix}*"] = NotCopied + failure.Message };
            }
        }
    }
}
