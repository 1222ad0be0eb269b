using System.ComponentModel;
using ActorBroker.Administration.Doctor;
using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

internal enum Severity
{
    Warning,
    Error,
}

/// <summary>A fault of the cluster, a node or partitions.</summary>
[SchemaName("Trouble")]
internal sealed record Fault(
    Severity Severity,
    string Text,
    [property: Description("The check of actorbroker doctor whose findings have the command for this case.")] string Check,
    [property: Description("What to do in general.")] string Remedy)
{
    [Description("The first few affected resources.")]
    public string[] Topics { get; init; } = [];

    [Description("The affected node.")]
    public int? Node { get; init; }

    [Description("The number of affected topics that are not listed.")]
    public int MoreTopics { get; init; }

    public static Fault Of(CheckDefinition check, Severity severity, string text) => new(severity, text, check.Name, check.Remedy);
}

internal sealed record Overview(
    [property: Description("Faults of nodes and partitions. The health route has the other checks.")] Fault[] Troubles,
    int Topics,
    int Partitions,
    [property: Description("Without internal groups, such as those of connectors.")] int Groups,
    [property: Description("Of one replica of each partition. Absent while the size of a topic is unknown.")] long? Bytes,
    [property: Description("Of all replicas. Absent while the size of a replica is unknown.")] long? BytesOnDisk,
    RateHistory Rates,
    GroupRow[] WorstLags,
    TopicRow[] Busiest,
    [property: Description("Missing if the caller may not describe the cluster.")] NodeView[]? Nodes,
    [property: Description("Partitions of internal topics, which partitions does not count.")] int InternalPartitions,
    [property: Description("False while a coordinator is unavailable: groups may be missing.")] bool KnowsAllGroups);

/// <summary>The cluster's overview, limited to what the caller may see.</summary>
internal static class OverviewApi
{
    private const int NamedMax = 5;
    private const double DiskFreeShareMin = 0.1;

    public static async Task<Overview> DescribeAsync(ApiCall call)
    {
        var (sample, image, caller) = (await call.SampleAsync(), call.Image, call.Caller);
        TopicImage[] visibleTopics = [.. image.Topics.Values.Where(topic => caller.CanDescribeTopic(topic.Name))];
        TopicRow[] rows = [.. visibleTopics.Select(topic => TopicRow.Of(topic, image, sample))];
        TopicRow[] userTopics = [.. rows.Where(row => !Sample.IsInternal(row.Name) && !StreamsApi.IsInternalTopic(image, row.Name))];
        GroupRow[] groups = [.. GroupsApi.Rows(call, sample)];
        var nodes = caller.CanDescribeCluster ? NodeView.All(call, image, sample) : null;
        Fault?[] faults =
        [
            call.Services.Host.Node.Metadata.Leader == NodeId.None
                ? Fault.Of(
                    NodeDefinitions.NoMetadataLeader, Severity.Error,
                    "There is no metadata leader, which needs a majority of the nodes. Nodes and partitions show their last known state.")
                : null,
            .. (nodes ?? []).SelectMany(FaultsOf, (node, fault) => fault with { Node = node.Id }),
            Count(rows, row => row.Offline, TopicDefinitions.Offline, Severity.Error, "offline: no leader serves producers and consumers"),
            Count(
                rows, row => row.UnderReplicated, TopicDefinitions.UnderReplicated, Severity.Warning,
                "under-replicated: replicas are offline or lagging"),
            sample.Failure is { } why
                ? new Fault(
                    Severity.Warning, $"Rates, sizes and lags are incomplete. {(caller.CanDescribeCluster ? why : "")}".Trim(),
                    NodeDefinitions.NodeSilent.Name, "They return when every node responds. `actorbroker doctor` names those that do not.")
                : null,
        ];
        return new Overview(
            [.. faults.OfType<Fault>().OrderByDescending(fault => fault.Severity)],
            userTopics.Length,
            userTopics.Sum(row => row.Partitions),
            groups.Count(group => !InternalNames.HasPrefix(group.Name)),
            SumIfKnown([.. userTopics.Select(row => row.Bytes)]),
            SumIfKnown([.. userTopics.Select(row => sample.BytesOnDiskOf(image.Topics[row.Name]))]),
            RateHistory.Of(
                call, visibleTopics.Length == image.Topics.Count ? [Sampler.AllTopics] : [.. userTopics.Select(row => row.Name)]),
            [.. groups.Where(group => (group.Unread ?? group.Lag) > 0 || group.IsStale)
                .OrderByDescending(group => group.Unread ?? group.Lag).Take(3).Select(group => GroupsApi.WithTrend(call, sample, group))],
            [.. userTopics.Where(row => row.Rates.GetValueOrDefault() != default)
                .OrderByDescending(row => row.Rates?.BytesIn + row.Rates?.BytesOut).Take(3)],
            nodes,
            rows.Sum(row => row.Partitions) - userTopics.Sum(row => row.Partitions),
            sample.KnowsAllGroups);
    }

    private static long? SumIfKnown(long?[] sizes) => Array.TrueForAll(sizes, size => size is not null) ? sizes.Sum() : null;

    private static Fault? Count(TopicRow[] rows, Func<TopicRow, int> count, CheckDefinition check, Severity severity, string what)
    {
        var (sum, ofInternal) = (rows.Sum(count), rows.Where(row => Sample.IsInternal(row.Name)).Sum(count));
        var topics = rows.Where(row => count(row) > 0).Select(row => row.Name)
            .OrderBy(Sample.IsInternal).ThenBy(name => name, StringComparer.Ordinal).ToList();
        var text =
            $"{MessageFormat.Count(sum, "partition")}{(ofInternal > 0 ? $" ({ofInternal} internal)" : "")} {(sum == 1 ? "is" : "are")} "
                + $"{what}.";
        var fault = Fault.Of(check, severity, text);
        return sum == 0 ? null : fault with { Topics = [.. topics.Take(NamedMax)], MoreTopics = Math.Max(0, topics.Count - NamedMax) };
    }

    private static IEnumerable<Fault> FaultsOf(NodeView node)
    {
        if (node.State == NodeState.Offline)
        {
            yield return Fault.Of(NodeDefinitions.NodeAway, Severity.Error, $"Node {node.Id} is offline.");
        }
        else if (node.State == NodeState.Silent)
        {
            yield return Fault.Of(NodeDefinitions.NodeSilent, Severity.Error, $"Node {node.Id} does not respond.");
        }

        if (node.Fenced > 0)
        {
            yield return Fault.Of(
                StorageDefinitions.StorageError, Severity.Error,
                $"Node {node.Id} has taken {MessageFormat.Count(node.Fenced, "partition")} offline after storage errors.");
        }

        if (node.Disk is { IsFull: true })
        {
            yield return Fault.Of(
                StorageDefinitions.DiskFull, Severity.Error, $"The disk of node {node.Id} is full: producers are refused.");
        }
        else if (node.Disk is { } disk && disk.FreeBytes < disk.Bytes * DiskFreeShareMin)
        {
            yield return Fault.Of(
                StorageDefinitions.DiskNearlyFull, Severity.Warning,
                $"The disk of node {node.Id} has only {MessageFormat.Size(disk.FreeBytes)} left.");
        }
    }
}
