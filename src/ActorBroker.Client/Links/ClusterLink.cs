using System.Runtime.CompilerServices;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>Copies topics from any Kafka-compatible cluster into ActorBroker at the same offsets, with their settings, committed offsets,
/// ACLs and quotas. The copies are read-only until they are promoted to ordinary topics. It never writes to the source.</summary>
/// <remarks>The <c>link</c> connector runs a cluster link inside the target cluster. Several runs of one link at the same time are
/// safe.</remarks>
/// <param name="source">Not disposed here.</param>
/// <param name="target">Not disposed here.</param>
internal sealed class ClusterLink(BrokerAdmin source, BrokerAdmin target, LinkOptions options)
{
    /// <summary>Begins the value of a status entry about something that could not be copied.</summary>
    public const string NotCopied = "not copied: ";

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>The topics in a status that are stopped or fenced by a promotion, and whatever else could not be copied.</summary>
    public static IEnumerable<string> ProblemsIn(IReadOnlyDictionary<string, string> status) => TopicProgress.ParseAll(status)
        .Where(topic => topic.Value.State is LinkState.Stopped or LinkState.Promoting)
        .Select(topic => $"{topic.Key} is {(topic.Value.State == LinkState.Stopped ? "stopped" : "being promoted")}: {topic.Value.Detail}")
        .Concat(OmissionsIn(status));

    /// <summary>Copies until it is cancelled. A topic that fails does not stop the others.</summary>
    /// <param name="previous">The last status of an earlier run. It records which ACLs and quotas the link has created, the source's
    /// committed offsets, and how far compacted topics are checked. Store each status before you ask for the next.</param>
    /// <returns>The status after each refresh, as readable entries.</returns>
    /// <exception cref="BrokerException">A cluster is unreachable for its request timeout, or the source and the target are the same
    /// cluster.</exception>
    public async IAsyncEnumerable<IReadOnlyDictionary<string, string>> RunAsync(
        IReadOnlyDictionary<string, string> previous, [EnumeratorCancellation] CancellationToken ct = default)
    {
        await using var run = new LinkRun(source, target, options, previous, ct);
        var clock = target.Options.Clock;
        while (true)
        {
            var (there, here) = await ReadClustersAsync(ct);
            var status = await run.RefreshAsync(there, here);
            var (refreshedAt, wasBehind) = (clock.GetTimestamp(), run.IsBehind);
            yield return status;
            run.OnStatusStored();
            do
            {
                await Task.Delay(options.Interval < Tick ? options.Interval : Tick, clock, ct);
            }
            while (!run.NeedsRefresh && run.IsBehind == wasBehind && clock.GetElapsedTime(refreshedAt) < options.Interval);
        }
    }

    /// <summary>Measures how many offsets are left to copy. The link need not be running.</summary>
    /// <param name="status">Its last status, which names the topics.</param>
    public async Task<long> MeasureLagAsync(IReadOnlyDictionary<string, string> status, CancellationToken ct = default)
    {
        var topics = TopicProgress.ParseAll(status);
        TopicPartition[] partitions = [.. (await PartitionsWithLeaderAsync(source)).Intersect(await PartitionsWithLeaderAsync(target))];
        var starts = await source.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await source.OffsetsAsync(partitions, OffsetSpec.Latest, ct: ct);
        var copied = await target.OffsetsAsync(partitions, OffsetSpec.Latest, ct: ct);
        return partitions.Sum(each => Math.Max(0, ends[each].Offset - Log.Offset.Max(starts[each].Offset, copied[each].Offset)));

        async Task<IEnumerable<TopicPartition>> PartitionsWithLeaderAsync(BrokerAdmin admin) =>
            from topic in await admin.ListTopicsAsync(ct: ct)
            where topics.GetValueOrDefault(topic.Name)?.State is < LinkState.Stopped or LinkState.Promoting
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

    internal static IEnumerable<KeyValuePair<string, string>> EntriesOf(
        IReadOnlyDictionary<string, string> status, IStateDeclaration family) =>
        status.Where(entry => family.Declares(entry.Key));
}
