using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster describe</c></summary>
internal static class ClusterDescribeCommand
{
    /// <summary>The row limit of each table of partitions.</summary>
    private const int RowsMax = 20;

    public static Command Create(CliIo io) =>
        new Command("describe", "Show the metadata quorum, unhealthy partitions and reassignments.").WithAction(io, async context =>
    {
        var (state, quorum) = await ReadAsync(context.Admin, context.Cancellation);
        await state.WarnIfStaleAsync(context.Io);
        if (context.IsJson) context.Json.Write(ToJson(state, quorum));
        else WriteText(context.Output, state, quorum);
    });

    /// <summary>Reads the cluster's state, and then the metadata quorum. DescribeQuorum waits for a metadata leader. If it names another
    /// leader or times out, the state is stale and is read again.</summary>
    private static async Task<(ClusterState State, MetadataQuorum? Quorum)> ReadAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var state = await ClusterState.ReadAsync(admin, ct);
        if (state.Cluster.Controller == NodeId.None) return (state, null);
        try
        {
            var quorum = await admin.DescribeQuorumAsync(ct: ct).IfSupportedAsync();
            return (quorum is null || quorum.Leader == state.Cluster.Controller ? state : await ClusterState.ReadAsync(admin, ct), quorum);
        }
        catch (BrokerTimeoutException)
        {
            state = await ClusterState.ReadAsync(admin, ct);
            if (state.Cluster.Controller != NodeId.None) throw;
            return (state, null);
        }
    }

    private static void WriteText(ByteOutput output, ClusterState state, MetadataQuorum? quorum)
    {
        var shortOfNodes = state.PartitionsShortOfNodes.ToArray();
        var moving = ActiveReassignments(state, shortOfNodes);
        var leader = state.Cluster.Controller == NodeId.None ? "no metadata leader" : $"metadata leader {state.Cluster.Controller}";
        output.WriteLine($"cluster {state.Id ?? "without an id"}: {MessageFormat.Count(state.Cluster.Nodes.Length, "node")}, {leader}");
        output.WriteLine(
            $"{MessageFormat.Count(state.Topics.Count, "topic")}, {MessageFormat.Count(state.PartitionCount, "partition")}: "
                + $"{state.Offline.Count()} "
                + $"offline, {state.UnderReplicated.Count()} under-replicated, {moving.Length} moving");
        if (shortOfNodes.Length > 0)
        {
            output.WriteLine(
                $"{MessageFormat.Count(shortOfNodes.Length, "partition")} cannot reach the replication factor with the available nodes: "
                    + "start "
                    + "another "
                    + "node");
        }

        if (state.Cluster.Nodes.Length > 1 && state.SingleReplicas.Count() is > 0 and var single)
        {
            output.WriteAdvice(SingleReplicas(state, single));
        }

        if (quorum is not null)
        {
            output.WriteLine();
            output.WriteLine($"metadata log: epoch {quorum.Epoch}, committed before {quorum.HighWatermark}");
            var members = new TextTable("NODE", "ROLE", "LOG END", "LAG");
            foreach (var member in quorum.Members)
            {
                members.Add(
                    member.Node, member.Node == quorum.Leader ? "leader" : member.IsVoter ? "voter" : "observer", member.LogEnd,
                    LagOf(quorum, member));
            }

            members.WriteTo(output);
        }

        var offline = new TextTable("OFFLINE PARTITION", "REPLICAS");
        foreach (var (topic, partition) in state.Offline.Take(RowsMax))
        {
            offline.Add(new ColouredCell($"{topic.Name}-{partition.Number}", TextStyle.Bad), partition.Replicas);
        }

        WriteLimited(output, offline, state.Offline.Count());
        if (AdviceFor(state) is { } advice) output.WriteAdvice(advice);
        var lagging = new TextTable("UNDER-REPLICATED PARTITION", "LEADER", "REPLICAS", "IN SYNC");
        foreach (var (topic, partition) in state.UnderReplicated.Take(RowsMax))
        {
            lagging.Add(
                new ColouredCell($"{topic.Name}-{partition.Number}", TextStyle.Warning), partition.Leader, partition.Replicas,
                partition.InSync);
        }

        WriteLimited(output, lagging, state.UnderReplicated.Count());
        var moves = new TextTable("MOVING PARTITION", "FROM", "TO");
        foreach (var move in moving.Take(RowsMax)) moves.Add(move.Partition, move.From, move.To);
        WriteLimited(output, moves, moving.Length);
    }

    /// <summary>The reassignments that are running or queued, without those that wait for a further node to join the cluster.</summary>
    private static PartitionMove[] ActiveReassignments(
        ClusterState state, (TopicDescription Topic, PartitionDescription Partition)[] shortOfNodes)
    {
        var waiting = shortOfNodes.Select(each => new TopicPartition(each.Topic.Name, each.Partition.Number)).ToHashSet();
        return [.. state.Reassignments.Where(move => !waiting.Contains(move.Partition))];
    }

    private static string SingleReplicas(ClusterState state, int count) =>
        $"{MessageFormat.Count(count, "partition")} with one replica: offline while its node is down"
        + (state.UsableNodes.Count() < 3 ? "" : "; `actorbroker topics alter TOPIC --replication-factor 3` gives a topic more");

    /// <summary>Advice for a lost quorum or offline partitions, or null if no action is needed.</summary>
    private static string? AdviceFor(ClusterState state)
    {
        if (state.Cluster.Controller == NodeId.None)
        {
            return "start the nodes that are down: `actorbroker doctor` names those that do not respond, and their offline partitions";
        }

        if (state.LostTopics.Count > 0)
        {
            return $"{string.Join(", ", state.LostTopics.Select(topic => topic.Key).Take(RowsMax))} may have lost "
                + "committed records with a node's data: `actorbroker topics elect --accept-loss` continues with the records that are left";
        }

        var down = state.Cluster.Nodes.Where(node => node.IsFenced).Select(node => node.Id)
            .Where(node => state.Offline.Any(each => each.Partition.Replicas.Contains(node))).ToArray();
        if (down.Length > 0)
        {
            return $"start {MessageFormat.Nodes(down)}; if one does not come back, "
                + $"`actorbroker cluster decommission {down[0]}` reassigns its replicas, and discards data only with --accept-loss";
        }

        return state.Offline.Any()
            ? "their nodes are online: one that has just started has to catch up first, so check again. Only if it "
                + "persists, and some came back without their data, run `actorbroker topics elect --accept-loss`"
            : null;
    }

    private static void WriteLimited(ByteOutput output, TextTable table, int rows)
    {
        if (rows == 0) return;
        output.WriteLine();
        table.WriteTo(output);
        if (rows > RowsMax) output.WriteLine($"… and {rows - RowsMax} more (--json has all)");
    }

    private static JsonObject ToJson(ClusterState state, MetadataQuorum? quorum)
    {
        var shortOfNodes = state.PartitionsShortOfNodes.ToArray();
        var json = new JsonObject
        {
            ["clusterId"] = state.Id,
            ["controller"] = state.Cluster.Controller.Value,
            ["brokers"] = state.Cluster.Nodes.ToJson(node => ClusterNodesCommand.ToJson(state, node)),
            ["topics"] = state.Topics.Count,
            ["partitions"] = state.PartitionCount,
            ["offline"] = state.Offline.ToJson(
                each => new JsonObject
                {
                    ["topic"] = each.Topic.Name,
                    ["partition"] = each.Partition.Number,
                    ["replicas"] = each.Partition.Replicas.ToJson(),
                }),
            ["underReplicated"] = state.UnderReplicated.ToJson(each => new JsonObject
            {
                ["topic"] = each.Topic.Name,
                ["partition"] = each.Partition.Number,
                ["replicas"] = each.Partition.Replicas.ToJson(),
                ["inSync"] = each.Partition.InSync.ToJson(),
            }),
            ["lackingNodes"] = shortOfNodes.ToJson(
                each => new JsonObject
                {
                    ["topic"] = each.Topic.Name,
                    ["partition"] = each.Partition.Number,
                    ["replicas"] = each.Partition.Replicas.ToJson(),
                }),
            ["singleReplicas"] = state.SingleReplicas.Count(),
            ["moves"] = ActiveReassignments(state, shortOfNodes).ToJson(
                move => new JsonObject
                {
                    ["topic"] = move.Partition.Topic,
                    ["partition"] = move.Partition.Partition,
                    ["from"] = move.From.ToJson(),
                    ["to"] = move.To.ToJson(),
                }),
        };
        if (quorum is null) return json;
        json["epoch"] = quorum.Epoch.Value;
        json["highWatermark"] = quorum.HighWatermark.Value;
        json["voters"] = quorum.Members.Where(member => member.IsVoter).ToJson(member => ToJson(quorum, member));
        json["observers"] = quorum.Members.Where(member => !member.IsVoter).ToJson(member => ToJson(quorum, member));
        return json;
    }

    private static JsonObject ToJson(MetadataQuorum quorum, QuorumMember member) =>
        new() { ["node"] = member.Node.Value, ["logEnd"] = member.LogEnd.Value, ["lag"] = LagOf(quorum, member) };

    /// <summary>How far the member's log end is behind the leader's.</summary>
    private static long LagOf(MetadataQuorum quorum, QuorumMember member) =>
        Math.Max(
            0,
            (quorum.Members.FirstOrDefault(other => other.IsVoter && other.Node == quorum.Leader)?.LogEnd ?? quorum.HighWatermark).Value
                - member.LogEnd.Value);
}
