using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

internal enum NodeState
{
    Online,

    /// <summary>The node is being drained, and still has partitions to transfer.</summary>
    Draining,

    /// <summary>The node leads nothing, and keeps only replicas that no other node could take.</summary>
    Drained,

    /// <summary>The node is shutting down.</summary>
    Leaving,

    /// <summary>The node does not respond, but is not marked offline yet. Without a quorum, it never will be.</summary>
    Silent,
    Offline,
}

internal sealed record NodeView(
    int Id,
    string Address,
    string? Rack,
    NodeState State,
    [property: Description("The node is being drained.")] bool IsToDrain,
    [property: Description("The node is the metadata leader.")] bool IsController,
    int Leaders,
    int Replicas,
    [property: Description("Partitions still to be reassigned from a draining node.")] int Left,
    // The number of the node's replicas that have failed.
    int Fenced,
    long? Bytes,
    DiskMetrics? Disk,
    int? Connections,
    Rates? Rates)
{
    [Description("Damaged ranges that were found since the node started.")]
    public long? DamageFound { get; init; }

    public long? DamageRepaired { get; init; }

    [Description("When the last scrub of all its replicas ended.")]
    public DateTimeOffset? LastScrub { get; init; }

    public static NodeView[] All(ApiCall call, ClusterImage image, Sample sample)
    {
        PartitionImage[] partitions = [.. image.Topics.Values.SelectMany(topic => topic.Partitions)];
        NodeId[] usable = [.. image.Nodes.Values.Where(node => node.Status == NodeStatus.Online).Select(node => node.Id)];
        return [.. image.Nodes.Values.OrderBy(node => node.Id.Value).Select(Of)];

        NodeView Of(NodeImage node)
        {
            var (hosted, metrics) = (Array.FindAll(partitions, each => each.Replicas.Contains(node.Id)), sample.Node(node.Id));
            var left = !node.IsDrained
                ? 0
                : hosted.Count(each => each.Leader == node.Id || usable.Any(other => !each.Replicas.Contains(other)));
            var state = !node.IsOnline ? NodeState.Offline
                : sample.Unresponsive.Contains(node.Id) ? NodeState.Silent
                : node.IsDrained ? (left > 0 ? NodeState.Draining : NodeState.Drained)
                : node.IsLeaving ? NodeState.Leaving : NodeState.Online;
            var (isController, leaders) =
                (call.Services.Host.Node.Metadata.Leader == node.Id, hosted.Count(each => image.LeaderOf(each) == node.Id));
            return new NodeView(
                node.Id.Value, $"{node.Host}:{node.Port}", string.IsNullOrEmpty(node.Rack) ? null : node.Rack, state, node.IsDrained,
                isController, leaders, hosted.Length, left,
                metrics?.Fenced ?? 0, metrics?.Bytes, metrics?.Metrics.Disk, metrics?.Metrics.Connections, metrics?.Rates)
            {
                DamageFound = metrics?.Metrics.DamageFound,
                DamageRepaired = metrics?.Metrics.DamageRepaired,
                LastScrub = metrics?.Metrics.LastScrub,
            };
        }
    }
}

[SchemaName("MoveView")]
internal sealed record ReassignmentView(
    string Topic,
    int Partition,
    [property: Description("Absent if a replica is only added.")] int? From,
    [property: Description("Absent if a replica is only removed.")] int? To,
    [property: Description("As measured on the leader; absent if unknown.")] long? Bytes,
    long CopiedBytes);

internal sealed record NodesView(NodeView[] Nodes, int MoveCount, [property: Description("May be truncated.")] ReassignmentView[] Moves);

internal sealed record Placement(string Topic, int PartitionCount,
    [property: Description("May be truncated.")] PartitionPlace[] Partitions);

[SchemaName("DrainWish")]
internal sealed record DrainRequest(bool IsDrained);

[SchemaName("MoveWish")]
internal sealed record ReassignRequest([property: Description("The preferred leader first.")] int[] Nodes);

/// <summary>Nodes and replica placement.</summary>
internal static class NodesApi
{
    private const int ReassignmentsMax = 20;
    private const int PlacesMax = 128;

    public static async Task<NodesView> ListAsync(ApiCall call)
    {
        var (sample, image) = (await call.SampleAsync(), call.Image);
        // A partition's Move is its reassignment in progress.
        var moves = image.Topics.Values.SelectMany(
            topic => topic.Partitions.Where(each => each.Move is not null), (topic, each) => (Topic: topic.Name, Partition: each))
            .Where(each => call.Caller.CanDescribeTopic(each.Topic)).OrderBy(each => each.Partition.Move!.Number).ToList();
        return new NodesView(
            NodeView.All(call, image, sample), moves.Count,
            [.. moves.Take(ReassignmentsMax).Select(each => ViewOf(each.Topic, each.Partition, sample))]);
    }

    public static Task<Page<Placement>> PlacementAsync(ApiCall call)
    {
        var (image, isWanted) = (call.Image, call.Filter());
        var topics = image.Topics.Values.Where(topic => isWanted(topic.Name) && call.Caller.CanDescribeTopic(topic.Name));
        return Task.FromResult(call.PageOf(
            topics.OrderBy(topic => Sample.IsInternal(topic.Name)).ThenBy(topic => topic.Name, StringComparer.Ordinal),
            topic => new Placement(
                topic.Name, topic.Partitions.Length,
                [.. topic.Partitions.Take(PlacesMax).Select(each => PartitionPlace.Of(each, image))])));
    }

    public static Task DrainAsync(ApiCall call, DrainRequest request)
    {
        var node = new NodeId(call.Number<int>("node"));
        call.Details = request.IsDrained ? "drain" : "use again";
        return call.Image.Nodes.ContainsKey(node)
            ? call.Admin.DrainNodeAsync(node, request.IsDrained, ct: call.Ct)
            : throw Refusal.NotFound($"There is no node {node}.");
    }

    public static Task ReassignAsync(ApiCall call, ReassignRequest request)
    {
        call.Details = $"to {string.Join(", ", request.Nodes)}";
        return request.Nodes.Length == 0 || request.Nodes.Min() < 0
            ? throw Refusal.BadRequest("Name at least one target node for the partition.")
            : call.Admin.ReassignPartitionsAsync([call.Partition()], [.. request.Nodes.Select(node => new NodeId(node))], ct: call.Ct);
    }

    public static Task CancelReassignmentAsync(ApiCall call) => call.Admin.CancelReassignmentsAsync([call.Partition()], ct: call.Ct);

    private static ReassignmentView ViewOf(string topic, PartitionImage partition, Sample sample)
    {
        var (name, move) = (new TopicPartition(topic, partition.Number), partition.Move!);
        var bytes = sample.LeaderMetricsOf(name)?.Bytes ?? 0;
        var copied = move.To == NodeId.None ? bytes : Math.Min(bytes, sample.BytesAt(name, move.To));
        return new ReassignmentView(
            topic, partition.Number, PartitionPlace.NumberOf(move.From), PartitionPlace.NumberOf(move.To),
            sample.LeaderMetricsOf(name)?.Bytes, copied);
    }
}
