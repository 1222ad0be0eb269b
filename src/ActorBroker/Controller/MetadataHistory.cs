using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Controller;

/// <summary>Turns metadata changes into cluster events that describe their effect and cause. Pure.</summary>
/// <remarks>An election is recorded by the replica that wins it (<see cref="Partitions.PartitionHistory"/>). The creation of the cluster or
/// of a topic is not recorded, because it does not help to explain an incident.</remarks>
/// <param name="image">The image that the changes were decided on.</param>
/// <param name="leader">The metadata leader.</param>
internal sealed class MetadataHistory(ClusterImage image, NodeId leader)
{
    private const string PartitionsPlaceholder = CausalEvent.PartitionsMark;

    /// <summary>A proposal callback that records the changes if they are committed, and then calls <paramref name="done"/>.</summary>
    public Action<bool> WhenCommitted(IReadOnlyList<IMetadataEvent> changes, EventRecorder recorder, Action<bool>? done) => isCommitted =>
    {
        foreach (var clusterEvent in isCommitted ? changes.SelectMany(change => Of(change, changes)) : [])
        {
            if (clusterEvent.Partitions is not [{ Topic: TopicNames.ClusterEvents }] || clusterEvent.Kind == EventKinds.Loss)
            {
                recorder.Add(clusterEvent);
            }
        }

        done?.Invoke(isCommitted);
    };

    public static CausalEvent Cancelled(TopicPartition name, PartitionImage partition, PartitionMove move, string reason) =>
        OfReassignment($"the cluster cancelled {DescribeReassignment(move.From, move.To)}", reason, name, partition, move.From, move.To);

    private IEnumerable<CausalEvent> Of(IMetadataEvent change, IReadOnlyList<IMetadataEvent> all) => change switch
    {
        NodeStatusChanged status when image.Nodes.Count > 1 && image.Nodes.TryGetValue(new NodeId(status.Node), out var node) =>
            OfStatus(node, status, isRegistered: all[0] is NodeRegistered),
        NodeRegistered back when image.Nodes.TryGetValue(new NodeId(back.Node), out var node) && node.FolderId != back.FolderId =>
            [all.Any(each => each is NodeStarted { HasReturned: true })
                ? OfNode(node, "has its earlier data again", "it was started with a data folder that another one had replaced")
                : OfNode(node, "has lost its data", "it was started with another data folder")],
        InSyncChanged sync => sync.Partitions.SelectMany(OfLagging).GroupBy(
            // Merged, because one event per partition would overflow the recorder's queue.
            each => (each.What, each.Cause, each.Epoch, each.Partitions[0].Topic),
            (_, same) => same.First() with { Partitions = [.. same.Select(each => each.Partitions[0])] }),
        MovesStarted when all[^1] is PartitionsBalanced => [],    // recorded with the measurements that caused them
        MovesStarted started => started.Moves.SelectMany(OfReassignmentStart),
        PartitionsBalanced balanced => balanced.Partitions.SelectMany(each => OfLoadStep(each, (all[0] as MovesStarted)?.Moves ?? [])),
        MoveFinished finished
            when Find(finished.TopicId, finished.Partition) is (var name, { Move: { Kind: not MoveKind.Cleanup } move } partition) =>
            [OfReassignment(
                $"the cluster finished {DescribeReassignment(move.From, move.To)}", move.Kind == MoveKind.Remove
                    ? "the other replicas have agreed"
                    : $"node {move.To} has caught up", name, partition, move.From, move.To)],
        NodeStarted { IsEmpty: true } started => OfLostLogs(new NodeId(started.Node), image.Topics.Values.SelectMany(
            topic => topic.Partitions.Where(partition => !(started.HasReturned && partition.MayHaveLostRecords)),
            (topic, partition) => (new TopicPartition(topic.Name, partition.Number), partition))),
        ReplicaLogsLost lostLogs => lostLogs.Replicas.GroupBy(replica => new NodeId(replica.Node)).SelectMany(replicas =>
            OfLostLogs(
                replicas.Key, replicas.Select(each => Find(each.TopicId, each.Partition)).OfType<(TopicPartition, PartitionImage)>())),
        ReplicasGivenUp lost => lost.Partitions.SelectMany(OfRemaining),
        ClusterUpgraded upgraded when image.Nodes.Count > 0 => [new CausalEvent(
            EventKinds.Node, $"the upgrade to {Versions.BrokerRelease.Current.RequiredBy(upgraded.Version).Name} is finalized",
            "all nodes run that release or a later one") { Nodes = [leader.Value] }],
        TopicConfigured configured when image.Topic(configured.Name) is { } topic => OfKeyPlacement(topic, configured),
        _ => [],
    };

    private static IEnumerable<CausalEvent> OfKeyPlacement(TopicImage topic, TopicConfigured configured)
    {
        var status = configured.Configs.GetValueOrDefault(KeyNames.Status, "");
        if (status != KeySettings.StatusIn(topic.Configs) && KeySettings.ProblemIn(topic.Name, status) is { } problem)
        {
            yield return new(EventKinds.KeyIndex, $"topic {topic.Name} refuses reads by key and conditional appends", problem)
            {
                Partitions = [.. topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number))],
            };
        }
    }

    private IEnumerable<CausalEvent> OfStatus(NodeImage node, NodeStatusChanged status, bool isRegistered)
    {
        if (status.IsDecommissioned && !node.IsDecommissioned)
        {
            yield return OfNode(node, "is decommissioned", "an operator removed it from the cluster");
        }

        if (status.IsDrained != node.IsDrained)
        {
            yield return OfNode(node, status.IsDrained ? "is drained" : "is back in service", "an operator requested it");
        }

        if (status.IsAlive && !node.IsOnline)
        {
            yield return OfNode(
                node, "is back", isRegistered ? "it was started again" : $"node {leader}, the metadata leader, reaches it again");
        }

        if (status.IsAlive || !node.IsOnline)
        {
            yield break;
        }

        yield return OfNode(
            node, "is offline", status.IsLeaving ? "it was stopped" : $"node {leader}, the metadata leader, cannot reach it");
        TopicPartition[] stopped = [.. image.Topics.Values.SelectMany(topic => topic.Partitions
            .Where(partition => !partition.IsLeaderless)    // reported by its former leader
            .Where(
                partition =>
                    partition.HasMajority(image.IsOnline) && !partition.HasMajority(other => other != node.Id && image.IsOnline(other)))
            .Select(partition => new TopicPartition(topic.Name, partition.Number)))];
        if (stopped.Length > 0)
        {
            yield return new CausalEvent(
                EventKinds.Election, $"no node leads {PartitionsPlaceholder}",
                $"node {node.Id} is offline, and too few replicas are left to elect a leader")
            {
                Partitions = stopped,
                Nodes = [node.Id.Value],
            };
        }
    }

    private IEnumerable<CausalEvent> OfLagging(LaggingReplicas lagging)
    {
        if (Find(lagging.TopicId, lagging.Partition) is not var (name, partition))
        {
            return [];
        }

        if (lagging.Nodes.Contains(partition.Leader.Value))
        {
            if (partition.IsLeaderless || !partition.HasMajority(image.IsOnline))
            {
                return [];    // reported already, with the node that went offline
            }

            return [EventOf(
                EventKinds.Election, $"no node leads {PartitionsPlaceholder}",
                $"node {partition.Leader}, the previous leader, cannot reach a majority of the replicas, or they have lost their data",
                partition.Leader.Value)];
        }

        int[] before = [.. (partition.OutOfSync ?? []).Select(node => node.Value)];
        return
        [
            .. lagging.Nodes.Except(before).Where(node => image.IsOnline(new NodeId(node))).Select(node =>
                EventOf(
                    EventKinds.InSync, $"node {node} fell out of sync in {PartitionsPlaceholder}",
                    $"it was unresponsive, or lagged behind the leader, node {partition.Leader}", node)),
            .. before.Except(lagging.Nodes).Where(node => partition.Replicas.Contains(new NodeId(node))).Select(node =>
                EventOf(
                    EventKinds.InSync, $"node {node} is in sync again in {PartitionsPlaceholder}",
                    $"it has caught up with node {partition.Leader}",
                    node)),
        ];

        CausalEvent EventOf(string kind, string what, string cause, int node) =>
            new(kind, what, cause) { Partitions = [name], Nodes = [node], Epoch = lagging.Epoch };
    }

    private static IEnumerable<CausalEvent> OfLostLogs(NodeId node, IEnumerable<(TopicPartition Name, PartitionImage Image)> partitions)
    {
        TopicPartition[] lost = [.. partitions
            .Where(each => each.Image.Replicas.Contains(node) && each.Image.WithLostLog(node).MayHaveLostRecords)
            .Select(each => each.Name)];
        var what = $"{PartitionsPlaceholder} may have lost committed records, and will stay offline until an operator accepts the loss";
        var cause = $"node {node} has lost its data, and no other replica is known to hold every committed record";
        return lost.Length == 0 ? [] : [new CausalEvent(EventKinds.Loss, what, cause) { Partitions = lost, Nodes = [node.Value] }];
    }

    private IEnumerable<CausalEvent> OfReassignmentStart(StartedMove move)
    {
        if (Find(move.TopicId, move.Partition) is not var (name, partition))
        {
            return [];
        }

        var (from, to) = (new NodeId(move.From), new NodeId(move.To));
        var cause = image.Nodes.GetValueOrDefault(from) switch
        {
            _ when from == to => $"node {from} has lost its data",
            { IsDecommissioned: true } => $"node {from} is decommissioned",
            { IsDrained: true } => $"node {from} is drained",
            _ when Reassignment.Of(image, partition) is not null => partition.PinnedReplicas is { } placed
                ? $"an operator assigned the replicas to {MessageFormat.Nodes(placed)}"
                : $"the target is {MessageFormat.Count(partition.TargetReplicaCount, "replica")}",
            { IsOnline: false } => $"node {from} has been offline for too long (broker.cluster.replace-delay)",
            null => "the topic has the default replication factor",
            _ => $"node {from} holds more replicas than node {to}",
        };
        return [OfReassignment($"the cluster began {DescribeReassignment(from, to)}", cause, name, partition, from, to)];
    }

    private IEnumerable<CausalEvent> OfLoadStep(BalancedPartition step, StartedMove[] moves)
    {
        if (Find(step.TopicId, step.Partition) is not var (name, partition))
        {
            yield break;
        }

        var move = Array.Find(moves, each => (each.TopicId, each.Partition) == (step.TopicId, step.Partition));
        var to = new NodeId(move?.To ?? step.First);
        if (move is not null)
        {
            var from = new NodeId(move.From);
            yield return OfReassignment($"the cluster began {DescribeReassignment(from, to)}", step.Reason, name, partition, from, to);
        }

        if (step.First >= 0)
        {
            var what = $"the cluster made node {to} the preferred leader of {PartitionsPlaceholder}";
            yield return OfReassignment(what, step.Reason, name, partition, image.PreferredLeaderOf(partition), to);
        }
    }

    private IEnumerable<CausalEvent> OfRemaining(RemainingReplica remaining) =>
        Find(remaining.TopicId, remaining.Partition) is not var (name, partition) ? [] :
    [
        new CausalEvent(
            EventKinds.Loss,
            partition.Involves(new NodeId(remaining.Node))
                ? $"node {remaining.Node} continues {PartitionsPlaceholder} from its own replica"
                : $"node {remaining.Node} restarts {PartitionsPlaceholder} empty",
            !partition.HasMajorityLostLog && !partition.IsLeaderlessAfterLostLog
                ? "an operator dropped the unreachable replicas, accepting data loss"
            : name.Topic == TopicNames.ClusterEvents ? "its replicas have lost their data"
            : "an operator accepted the loss of its records")
        {
            Partitions = [name],
            Nodes = [remaining.Node],
            Epoch = remaining.Epoch,
        },
    ];

    private (TopicPartition Name, PartitionImage Partition)? Find(Guid topicId, int number) =>
        image.Topic(topicId) is { } topic && topic.Partition(number) is { } partition
            ? (new TopicPartition(topic.Name, number), partition)
            : null;

    private static CausalEvent OfNode(NodeImage node, string what, string cause) =>
        new(EventKinds.Node, $"node {node.Id} {what}", cause) { Nodes = [node.Id.Value] };

    private static CausalEvent OfReassignment(
        string what, string cause, TopicPartition name, PartitionImage partition, NodeId from, NodeId to) =>
            new(EventKinds.Move, what, cause)
            {
                Partitions = [name],
                Nodes = [.. new[] { from, to }.Where(node => node != NodeId.None).Select(node => node.Value).Distinct()],
                Epoch = partition.Epoch.Value,
            };

    private static string DescribeReassignment(NodeId from, NodeId to) =>
        from == NodeId.None || from == to ? $"copying {PartitionsPlaceholder} to node {to}"
        : to == NodeId.None ? $"removing {PartitionsPlaceholder} from node {from}"
        : $"moving {PartitionsPlaceholder} from node {from} to node {to}";
}
