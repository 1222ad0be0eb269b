using System.ComponentModel;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Figures;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal enum Severity
{
    Warning,
    Error,
}

/// <summary>Something that is not as it should be.</summary>
internal sealed record Trouble(Severity Severity, string Text,
    [property: Description("The first few affected resources.")] string[] Topics);

internal sealed record Overview(
    [property: Description("Empty: all is well.")] Trouble[] Troubles,
    int Topics,
    int Partitions,
    int Groups,
    long Bytes,
    RateHistory Rates,
    GroupRow[] WorstLags,
    TopicRow[] Busiest,
    [property: Description("Missing if the caller may not describe the cluster.")] NodeView[]? Nodes);

/// <summary>Whether all is well, as far as the caller may see.</summary>
internal static class OverviewApi
{
    private const int NamedMax = 5;
    private const double DiskFreeShareMin = 0.1;

    public static async Task<Overview> DescribeAsync(Call call)
    {
        var (sample, image, caller) = (await call.SampleAsync(), call.Image, call.Caller);
        TopicImage[] seen = [.. image.Topics.Values.Where(topic => caller.SeesTopic(topic.Name))];
        TopicRow[] rows = [.. seen.Select(topic => TopicRow.Of(topic, image, sample))];
        TopicRow[] own = [.. rows.Where(row => !Sample.IsInternal(row.Name))];
        GroupRow[] groups = [.. GroupsApi.Rows(call, sample)];
        var nodes = caller.SeesCluster ? NodeView.All(call, image, sample) : null;
        Trouble?[] troubles =
        [
            call.Services.Host.Node.Metadata.Leader == NodeId.None
                ? new Trouble(Severity.Error, "There is no metadata leader, which needs a majority of the nodes. Nodes and partitions show their last known state.", [])
                : null,
            .. (nodes ?? []).SelectMany(TroublesOf),
            Count(rows, row => row.Offline, Severity.Error, "offline: no leader serves producers and consumers"),
            Count(rows, row => row.UnderReplicated, Severity.Warning, "under-replicated: replicas are offline or lagging"),
            sample.Trouble is { } why ? new Trouble(Severity.Warning, $"Rates, sizes and lags are incomplete. {(caller.SeesCluster ? why : "")}".Trim(), []) : null,
        ];
        return new Overview(
            [.. troubles.OfType<Trouble>().OrderByDescending(trouble => trouble.Severity)],
            own.Length,
            own.Sum(row => row.Partitions),
            groups.Length,
            own.Sum(row => row.Bytes),
            RateHistory.Of(call, seen.Length == image.Topics.Count ? [Sampler.AllTopics] : [.. own.Select(row => row.Name)]),
            [.. groups.Where(group => group.Lag > 0).OrderByDescending(group => group.Lag).Take(3).Select(group => GroupsApi.WithTrend(call, sample, group))],
            [.. own.Where(row => row.Rates != default).OrderByDescending(row => row.Rates.BytesIn + row.Rates.BytesOut).Take(3)],
            nodes);
    }

    private static Trouble? Count(TopicRow[] rows, Func<TopicRow, int> count, Severity severity, string what) => rows.Sum(count) is > 0 and var sum
        ? new Trouble(
            severity,
            $"{Words.Count(sum, "partition")} {(sum == 1 ? "is" : "are")} {what}.",
            [.. rows.Where(row => count(row) > 0).Select(row => row.Name).OrderBy(Sample.IsInternal).ThenBy(name => name, StringComparer.Ordinal).Take(NamedMax)])
        : null;

    private static IEnumerable<Trouble> TroublesOf(NodeView node)
    {
        if (node.State == NodeState.Offline) yield return new(Severity.Error, $"Node {node.Id} is offline.", []);
        if (node.State == NodeState.Silent) yield return new(Severity.Error, $"Node {node.Id} does not answer.", []);
        if (node.Fenced > 0) yield return new(Severity.Error, $"Node {node.Id} has fenced {Words.Count(node.Fenced, "partition")} after storage errors.", []);
        if (node.Disk is { IsFull: true })
        {
            yield return new(Severity.Error, $"The disk of node {node.Id} is full: producers are refused.", []);
        }
        else if (node.Disk is { } disk && disk.FreeBytes < disk.Bytes * DiskFreeShareMin)
        {
            yield return new(Severity.Warning, $"The disk of node {node.Id} has only {Words.Size(disk.FreeBytes)} left.", []);
        }
    }
}
