using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Controller.Leaders;

/// <summary>Executes unclean leader elections and decommissions on the metadata leader. No other component of a running cluster discards
/// replicas.</summary>
internal sealed class UncleanElectionManager(IMetadataLeader leadership)
{
    private readonly HashSet<(TopicPartition Partition, NodeId Node)> _damaged = [];

    /// <summary>Replaces the list of a node's damaged replicas.</summary>
    public void OnDamage(NodeId node, IEnumerable<TopicPartition> partitions)
    {
        _damaged.RemoveWhere(replica => replica.Node == node);
        _damaged.UnionWith(partitions.Select(partition => (partition, node)));
    }

    /// <summary>Elects the best reachable replica of each partition that has lost its majority.</summary>
    public void Elect(ElectRemaining command, CommandSender sender)
    {
        var image = leadership.ProposedState.Image;
        List<Loss> losses = [];
        MoveRefusal?[] refusals = [.. command.Partitions.Select(name => TryPlanElection(image, name, losses))];
        var reply = new MovesPlanned(command.Id, [.. refusals]);
        if (losses.Count == 0)
        {
            leadership.Reply(sender, reply);
            return;
        }

        leadership.Log.Warning("Dropping unreachable replicas at an operator's request: {0}", UncleanElectionPlan.TextOf(losses));
        leadership.Propose(
            [new ReplicasGivenUp([.. losses.Select(loss => loss.Remaining)])], reply, isCommitted => leadership.Reply(sender, isCommitted
            ? reply
            : new ControllerRefused(
                command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the partitions have leaders.")));
    }

    /// <summary>Decommissions an offline node: its replicas are reassigned, and then it is removed.</summary>
    public void Remove(RemoveNode command, CommandSender sender)
    {
        var image = leadership.ProposedState.Image;
        if (!image.Nodes.TryGetValue(command.Node, out var node))
        {
            Refuse(ControllerError.UnknownNode, $"There is no node {command.Node}. A drained node is removed automatically when it stops.");
            return;
        }

        if (node.IsOnline)
        {
            Refuse(
                ControllerError.NodeIsOnline,
                $"Node {node.Id} is online: drain it, and stop it. If it holds nothing by then it is removed automatically; otherwise "
                    + "remove it then.");
            return;
        }

        var losses = UncleanElectionPlan.Of(
            image, other => other == node.Id || image.Nodes.GetValueOrDefault(other) is null or { IsDecommissioned: true }, _damaged);
        // Losing only the event history needs no consent.
        if (losses.Any(loss => loss.Partition.Topic != TopicNames.ClusterEvents) && !command.MayLoseData)
        {
            Refuse(
                ControllerError.DataWouldBeLost,
                $"Without node {node.Id}, {UncleanElectionPlan.TextOf(losses)}. Start it again, or accept that (--accept-loss).");
            return;
        }

        leadership.Log.Warning(
            "Node {0} is removed{1}", node.Id, losses.Count == 0 ? "" : $", and its data discarded: {UncleanElectionPlan.TextOf(losses)}");
        List<IMetadataEvent> events =
            [new NodeStatusChanged(node.Id.Value, IsAlive: false, node.IsDrained, node.IsLeaving, IsGivenUp: true)];
        if (losses.Count > 0)
        {
            events.Add(new ReplicasGivenUp([.. losses.Select(loss => loss.Remaining)]));
        }

        var reply = new NodeChanged(command.Id, node.Id, NodeStatus.Offline, losses.Count == 0 ? null : UncleanElectionPlan.TextOf(losses));
        leadership.Propose(events, reply, isCommitted => leadership.Reply(sender, isCommitted
            ? reply
            : new ControllerRefused(
                command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the node is still there.")));

        void Refuse(ControllerError error, string message) => leadership.Reply(sender, new ControllerRefused(command.Id, error, message));
    }

    /// <summary>Removes decommissioned nodes that hold no replicas.</summary>
    public void OnTick()
    {
        var image = leadership.ProposedState.Image;
        ContinueEventHistory(image);
        foreach (var node in image.Nodes.Values)
        {
            if (node.IsDecommissioned && !image.Topics.Values.Any(topic => topic.Partitions.Any(partition => partition.Involves(node.Id))))
            {
                leadership.Log.Info("Node {0} was removed: it held no replicas", node.Id);
                leadership.Propose([new NodeRemoved(node.Id.Value)]);
                return;    // one node per tick
            }
        }
    }

    /// <summary>Holds an unclean election for the cluster events topic without waiting for the operator, because that topic has to record
    /// the data loss.</summary>
    private void ContinueEventHistory(ClusterImage image)
    {
        if (image.Topic(TopicNames.ClusterEvents) is { Partitions: [{ MayHaveLostRecords: true } partition, ..] } topic
            && UncleanElectionPlan.OfLostMajority(image, topic, partition, _damaged, out _) is { } loss)
        {
            leadership.Log.Warning(
                "The event history may have lost records with its replicas, and continues on node {0}", loss.Remaining.Node);
            leadership.Propose([new ReplicasGivenUp([loss.Remaining])]);
        }
    }

    private MoveRefusal? TryPlanElection(ClusterImage image, TopicPartition name, List<Loss> losses)
    {
        if (image.Topic(name.Topic) is not { } topic || topic.Partition(name.Partition) is not { } partition)
        {
            return new MoveRefusal(ControllerError.UnknownPartition, $"There is no partition {name}.");
        }

        var isStalled = partition.IsLeaderlessAfterLostLog && partition.Replicas.All(image.IsOnline);
        if (isStalled || (partition.HasMajorityLostLog && image.LeaderOf(partition) == NodeId.None))
        {
            if (UncleanElectionPlan.OfLostMajority(image, topic, partition, _damaged, out var absent) is not { } accepted)
            {
                return new MoveRefusal(
                    ControllerError.NoReplicaLeft,
                    $"node {absent} has its most complete replica, and is offline: start or decommission it");
            }

            losses.Add(accepted);
            return null;
        }

        if (UncleanElectionPlan.Of(image, topic, partition, node => !image.IsOnline(node), _damaged) is not { } loss)
        {
            return partition.IsLeaderless
                ? new MoveRefusal(
                    ControllerError.NoReplicaLeft,
                    "the nodes of most of its replicas are online, but have lost its data. Stop those that came back empty, and try again")
                : new MoveRefusal(
                    ControllerError.LeaderIsThere, "most of its replicas are online, and have a leader or elect one by themselves");
        }

        if (loss.RestartsEmpty)
        {
            return new MoveRefusal(
                ControllerError.NoReplicaLeft, $"none of its replicas, on nodes {string.Join(", ", partition.Replicas)}, can be reached");
        }

        losses.Add(loss);
        return null;
    }
}
