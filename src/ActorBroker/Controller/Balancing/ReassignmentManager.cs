using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Leaders;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using Akka.Event;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans partition reassignments on the metadata leader, and ensures that each one finishes or is cancelled.</summary>
/// <remarks>After <see cref="MovesStarted"/>, the partition's leader adds the new replica to its Raft group and reports that. After
/// <see cref="MoveFinished"/>, it removes the old replica and reports again. After <see cref="MoveCancelled"/>, it removes the new
/// one. A "move" is one reassignment step: it adds, replaces or removes one replica.</remarks>
internal sealed class ReassignmentManager(IMetadataLeader leadership)
{
    private static readonly TimeSpan PlanInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A node can stay too small for good, so a plan that waits for space or reports is repeated less often.</summary>
    private static readonly TimeSpan ReplanInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, TimeSpan> _started = [];
    private readonly Dictionary<TopicPartition, TimeSpan> _backoffUntil = [];
    private readonly HashSet<long> _ending = [];
    private readonly Dictionary<NodeId, TimeSpan> _offlineSince = [];
    private readonly HashSet<NodeId> _loggedLost = [];
    private TimeSpan _nodesStableSince;
    private TimeSpan _nextPlan;
    private int _finished;
    private string _nodesSeen = "";
    private List<SpaceWait> _planWaits = [];

    /// <summary>When a plan that lacked disk space or reports is repeated, although its inputs are the same.</summary>
    private TimeSpan _idleUntil;

    /// <summary>The inputs of the last plan, if it found nothing to do.</summary>
    private PlanInputs? _lastIdleInputs;
    private ImmutableDictionary<string, TopicImage>? _scannedTopics;
    private (Guid TopicId, PartitionImage Partition, PartitionMove Move)[] _inProgress = [];

    public NodeReports Reports { get; } = new(leadership);

    public LoadBalancer Load => field ??= new LoadBalancer(leadership, Reports, IsInBackoff);

    /// <inheritdoc cref="IClusterMetadata.SpaceWait"/>
    public string? SpaceWait { get; private set; }

    private ReplicaRebuilder Rebuilder => field ??= new ReplicaRebuilder(leadership, NewBudget);

    /// <summary>Stores manual placements. They take priority over automatic reassignments, and last until an operator changes
    /// them.</summary>
    public void Reassign(MovePartitions command, CommandSender sender, Func<ImmutableArray<NodeId>, string?> validateReplicas)
    {
        var refusals = ImmutableArray.CreateBuilder<MoveRefusal?>(command.Targets.Length);
        List<PlacedPartition> placed = [];
        var space = NewBudget();
        foreach (var target in command.Targets)
        {
            refusals.Add(TryAddTarget(target, validateReplicas, space, placed));
        }

        var reply = new MovesPlanned(command.Id, refusals.ToImmutable());
        if (placed.Count == 0)
        {
            leadership.Reply(sender, reply);
            return;
        }

        leadership.Propose([new PartitionsPlaced([.. placed])], reply, isCommitted => leadership.Reply(sender, isCommitted
            ? reply
            : new ControllerRefused(
                command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the reassignment started.")));
        Plan();
    }

    public void OnReady(ReportReassignmentReady ready)
    {
        var move = ready.Move;
        if (Find(move.TopicId, move.Partition) is not { Move: { } inProgress } partition || inProgress.Number != move.Number)
        {
            return;
        }

        // Ignore a report from a stale epoch: the current leader sends its own.
        if (move.Epoch < partition.Epoch.Value || !_ending.Add(move.Number))
        {
            return;
        }

        Reports.OfDisk(inProgress.To)?.ArrivedBytes += new SpaceBudget(Reports).BytesOf(move.TopicId, partition);
        leadership.Propose([move], isCommitted =>
        {
            _ending.Remove(move.Number);
            if (isCommitted && leadership.Committed.Topic(move.TopicId) is { } topic)
            {
                leadership.Log.Debug(
                    "{0}-{1}: {2}, done in epoch {3}", topic.Name, move.Partition, Text(inProgress.From, inProgress.To), move.Epoch);
                _finished++;
                // Plan again as soon as an eighth of the concurrency limit has finished. This staggers the starts, because reassignments
                // that start together contend for the disk.
                if (_finished >= Math.Min(leadership.Settings.Cluster.MovesMax, leadership.Settings.Cluster.MovesPerNodeMax) / 8)
                {
                    Plan();
                }
            }
        });
    }

    public void OnLost(ReportReplicaLost lost) => Rebuilder.OnLost(lost);

    public void OnTick()
    {
        Rebuilder.OnTick();
        CheckReassignments();
        if (leadership.Now >= _nextPlan)
        {
            Plan();
            DescribeSpaceWaits();
            if (_lastIdleInputs is { IsSteady: true })
            {
                Load.OnIdle();
            }
        }
    }

    public void Abandon()
    {
        _started.Clear();
        _ending.Clear();
        _backoffUntil.Clear();
        _offlineSince.Clear();
        _loggedLost.Clear();
        _nodesSeen = "";
    }

    /// <summary>While replicas are being copied, the space is counted generously, and the cluster is not stuck.</summary>
    private void DescribeSpaceWaits()
    {
        var text = InProgress().Length > 0 ? null : Balancing.SpaceWait.Describe([.. _planWaits, .. Rebuilder.Waits]);
        if (text is not null && SpaceWait is null) leadership.Log.Warning("{0}. Free disk space, or add a node", text);
        SpaceWait = text;
    }

    private SpaceBudget NewBudget()
    {
        var space = new SpaceBudget(Reports);
        foreach (var (topicId, partition, move) in InProgress().Where(each => each.Move.HasTarget))
        {
            space.Take(topicId, partition, move.To);
        }

        return space;
    }

    private (Guid TopicId, PartitionImage Partition, PartitionMove Move)[] InProgress()
    {
        if (leadership.ProposedState.Image.Topics is var topics && _scannedTopics != topics)
        {
            _scannedTopics = topics;
            _inProgress = [.. topics.Values.SelectMany(
                topic => topic.Partitions.Where(partition => partition.IsReassigning),
                (topic, partition) => (topic.Id, partition, partition.Move!))];
        }

        return _inProgress;
    }

    private MoveRefusal? TryAddTarget(
        PartitionTarget target, Func<ImmutableArray<NodeId>, string?> validateReplicas, SpaceBudget space, List<PlacedPartition> placed)
    {
        var name = target.Partition;
        if (leadership.ProposedState.Image.Topic(name.Topic) is not { } topic || topic.Partition(name.Partition) is not { } partition)
        {
            return new MoveRefusal(ControllerError.UnknownPartition, $"There is no partition {name}.");
        }

        if (target.Replicas.IsEmpty)
        {
            if (partition is { IsReassigning: false, Placement: PlacementKind.Automatic })
            {
                return new MoveRefusal(ControllerError.NoMoveUnderWay, $"{name} has no reassignment in progress and no manual placement.");
            }

            if (partition.Move is { } move)
            {
                Cancel(topic.Id, partition.Number, move, "an operator requested it");
            }

            placed.Add(new PlacedPartition(topic.Id, partition.Number, -1));
            return null;
        }

        if ((IsCountOnly(target.Replicas) ? ReplicaCountProblem(target.Replicas.Length) : validateReplicas(target.Replicas)) is { } wrong)
        {
            return new MoveRefusal(ControllerError.InvalidAssignment, $"{name}: {wrong}");
        }

        if (FindFullNode(topic.Id, partition, target.Replicas, space) is { } wait)
        {
            return new MoveRefusal(ControllerError.InvalidAssignment, $"{name} {wait}: free disk space there, or choose another node.");
        }

        var replicas = ResizePlacement(partition, target.Replicas);
        if (partition.Move is { } other && !IsPartOf(other, replicas))
        {
            Cancel(topic.Id, partition.Number, other, $"it was reassigned to nodes [{string.Join(", ", replicas)}] instead");
        }

        _backoffUntil.Remove(name);
        placed.Add(new PlacedPartition(topic.Id, partition.Number, replicas[0].Value, [.. replicas.Select(node => node.Value)]));
        return null;
    }

    /// <summary>Each partition is checked alone, because others of the same command may leave the node. A step starts only when it fits.
    /// </summary>
    private static SpaceWait? FindFullNode(Guid topicId, PartitionImage partition, ImmutableArray<NodeId> wanted, SpaceBudget space)
    {
        NodeId[] adding = [.. wanted.Where(node => node != NodeId.None && !partition.Involves(node))];
        return space.FindWait(topicId, partition, adding, copies: adding.Length);
    }

    /// <summary>When the replica count of a manually placed partition changes, its first replicas keep their nodes, with priority for
    /// those in the ISR.</summary>
    private ImmutableArray<NodeId> ResizePlacement(PartitionImage partition, ImmutableArray<NodeId> wanted)
    {
        if (!IsCountOnly(wanted) || partition.PinnedReplicas is not { } placed)
        {
            return wanted;
        }

        var image = leadership.ProposedState.Image;
        var kept = placed.Intersect(placed.OrderByDescending(node => image.IsInSync(partition, node)).Take(wanted.Length));

        // Rotate the other nodes, so that the partitions of a topic do not all get the same additional node.
        var nodes = image.Nodes;
        var others = nodes.Values.Where(node => node.Status == NodeStatus.Online && !placed.Contains(node.Id)).Select(node => node.Id)
            .OrderBy(node => (node.Value + partition.Number) % nodes.Count).ThenBy(node => node.Value);
        ImmutableArray<NodeId> named = [.. kept.Concat(others).Take(wanted.Length)];
        return named.Length == wanted.Length ? named : wanted;
    }

    /// <summary>Whether the target gives only a replica count and no nodes.</summary>
    private static bool IsCountOnly(ImmutableArray<NodeId> replicas) => replicas.All(node => node == NodeId.None);

    private string? ReplicaCountProblem(int replicas) => leadership.ProposedState.Image is var image && replicas > image.PlaceableNodes
        ? $"{replicas} replicas are more than there are nodes that can take one, {image.PlaceableNodes}. "
            + NodeShortage.Remedy(image, replicas)
        : null;

    private static bool IsPartOf(PartitionMove move, ImmutableArray<NodeId> wanted) =>
        !IsCountOnly(wanted) && (!move.HasTarget || wanted.Contains(move.To)) && !wanted.Contains(move.From);

    /// <summary>Starts the next reassignments, up to the concurrency limits.</summary>
    private void Plan()
    {
        _finished = 0;
        _nextPlan = leadership.Now + PlanInterval;
        var image = leadership.ProposedState.Image;
        var settings = leadership.Settings.Cluster;
        var isSteady = IsClusterStable(image);
        var unfit = image.Nodes.Keys.Where(node => !leadership.Settings.Ranks.Of(node).IsFit).ToHashSet();
        var inputs = new PlanInputs(
            image.Topics, image.Nodes, isSteady, _offlineSince.Keys.Count(IsPresumedLost), _backoffUntil.Keys.Count(IsInBackoff),
            UnfitNodes: string.Join(' ', unfit));
        if (inputs == _lastIdleInputs && leadership.Now < _idleUntil)
        {
            return;
        }

        _lastIdleInputs = inputs;
        var (space, defaultReplicas) = (NewBudget(), leadership.Settings.DefaultReplicas.In(image));
        var planner = new ReplicaPlanner(
            image, settings, node => MustLeave(image, node), IsInBackoff, defaultReplicas, isSteady, unfit, space);
        var planned = planner.Plan();
        if (planned.Count == 0 && !planner.HasPartitionsToGrow
            && (isSteady || image.Nodes.Values.Any(node => node is { IsDrained: true, IsOnline: true })))
        {
            planned.AddRange(Balancer.Plan(image, settings.MovesMax, settings.MovesPerNodeMax, unfit, space).Where(MayStart));
            if (planned.Count == 0 && isSteady)
            {
                planned.AddRange(ReplicaBalancer.Plan(image, settings.MovesMax, settings.MovesPerNodeMax, unfit, space).Where(MayStart));
                if (planned.Count == 0)
                {
                    BalanceLeaders(image);
                }
            }
        }

        _planWaits = space.Waits;
        _idleUntil = space.HasRefused ? leadership.Now + ReplanInterval : TimeSpan.MaxValue;
        if (planned.Count == 0)
        {
            return;
        }

        _lastIdleInputs = null;
        var number = leadership.ProposedState.MoveNumbersEnd;
        var moves = planned.Select(move => new StartedMove(
            image.Topics[move.Partition.Topic].Id, move.Partition.Partition, number++, move.From.Value, move.To.Value)).ToArray();
        leadership.Log.Info("Reassigning {0}: {1}", MessageFormat.Count(moves.Length, "partition"), Summary(planned));
        leadership.Propose([new MovesStarted(moves), .. PendingReplicaCounts(image, planned)]);

        bool MayStart(Balancer.PlannedReassignment move) => !IsInBackoff(move.Partition);
    }

    private void BalanceLeaders(ClusterImage image)
    {
        var changes = LeaderBalancer.Plan(image, leadership.Settings.Cluster.MovesPerNodeMax);
        if (changes.Count == 0)
        {
            return;
        }

        _lastIdleInputs = null;
        var summary = string.Join(", ", changes.Select(change => $"{change.Partition} by {change.Replicas[0]}"));
        leadership.Log.Info(
            "Rebalancing leadership of {0} to less loaded nodes: {1}", MessageFormat.Count(changes.Count, "partition"), summary);
        // Reorder the replicas, then clear the placement.
        leadership.Propose([Placed(change => [.. change.Replicas.Select(node => node.Value)]), Placed(_ => null)]);

        PartitionsPlaced Placed(Func<(TopicPartition Partition, ImmutableArray<NodeId> Replicas), int[]?> nodes) =>
            new([.. changes.Select(
                change => new PlacedPartition(image.Topics[change.Partition.Topic].Id, change.Partition.Partition, -1, nodes(change)))]);
    }

    /// <summary>Records the replica count of partitions that shrink because no node can replace a decommissioned one, so that they grow
    /// back later.</summary>
    private static IEnumerable<IMetadataEvent> PendingReplicaCounts(ClusterImage image, List<Balancer.PlannedReassignment> planned)
    {
        PlacedPartition[] awaited = [.. planned
            .Where(
                move => move.To == NodeId.None && image.Nodes.GetValueOrDefault(move.From)?.IsDecommissioned == true
                    && image.Partition(move.Partition)!.Placement == PlacementKind.Automatic)
            .Select(move => new PlacedPartition(
                image.Topics[move.Partition.Topic].Id, move.Partition.Partition, -1,
                [.. image.Partition(move.Partition)!.Replicas.Select(_ => NodeId.None.Value)]))];
        return awaited.Length == 0 ? [] : [new PartitionsPlaced(awaited)];
    }

    /// <summary>Whether the node is drained, decommissioned or presumed lost. A node that only restarts keeps its replicas.</summary>
    private bool MustLeave(ClusterImage image, NodeId node) =>
        image.Nodes[node] is { IsDrained: true } or { IsDecommissioned: true } || IsPresumedLost(node);

    private bool IsPresumedLost(NodeId node) =>
        _offlineSince.TryGetValue(node, out var since) && leadership.Now - since >= leadership.Settings.Cluster.ReplaceDelay;

    /// <summary>Rebalancing waits until all nodes are online and none has changed its status for a while, because a restarting node returns
    /// soon.</summary>
    private bool IsClusterStable(ClusterImage image)
    {
        var nodes = string.Join(' ', image.Nodes.Values.OrderBy(node => node.Id.Value).Select(node => $"{node.Id}{node.Status}"));
        if (nodes != _nodesSeen)
        {
            (_nodesSeen, _nodesStableSince) = (nodes, leadership.Now);
        }

        return leadership.Now - _nodesStableSince >= leadership.Settings.Cluster.BalanceDelay
            && image.Nodes.Values.All(node => node.Status != NodeStatus.Offline);
    }

    private void CheckReassignments()
    {
        var image = leadership.ProposedState.Image;
        CheckNodes(image);
        var (present, timeout) = (new HashSet<long>(), leadership.Settings.Cluster.MoveTimeout);
        foreach (var (topicId, partition, move) in InProgress())
        {
            present.Add(move.Number);
            _started.TryAdd(move.Number, leadership.Now);
            var target = Reports.OfDisk(move.To);
            var progressedAt = target?.CopiedAt > _started[move.Number] ? target.CopiedAt : _started[move.Number];
            if (move.HasTarget && !image.IsOnline(move.To))
            {
                Cancel(topicId, partition.Number, move, $"node {move.To} is offline");
            }
            else if (target is { Load.IsShortForCopies: true })
            {
                Cancel(topicId, partition.Number, move, $"node {move.To} is running short of disk space");
            }
            else if (leadership.Now - progressedAt > timeout)
            {
                var reason = $"it made no progress for {timeout} (broker.cluster.reassignment-timeout)";
                Cancel(topicId, partition.Number, move, reason, LogLevel.WarningLevel);
            }
        }

        foreach (var ended in _started.Keys.Where(number => !present.Contains(number)).ToArray())
        {
            _started.Remove(ended);
        }
    }

    private void CheckNodes(ClusterImage image)
    {
        foreach (var node in image.Nodes.Values)
        {
            if (node.IsOnline)
            {
                _offlineSince.Remove(node.Id);
            }
            else if (!_offlineSince.TryAdd(node.Id, leadership.Now) && IsPresumedLost(node.Id) && _loggedLost.Add(node.Id)
                && !node.IsDecommissioned)
            {
                LogLostNode(image, node.Id);
            }
        }

        _loggedLost.IntersectWith(_offlineSince.Keys);
    }

    /// <summary>Logs that the node's replicas are being reassigned, and which partitions need an operator's decision.</summary>
    private void LogLostNode(ClusterImage image, NodeId node)
    {
        Loss[] waiting =
            [.. UncleanElectionPlan.Of(image, other => !image.IsOnline(other))
                .Where(loss => image.Partition(loss.Partition)!.Involves(node))];
        leadership.Log.Warning(
            "Node {0} has been offline for {1} (broker.cluster.replace-delay): reassigning its replicas{2}", node,
            leadership.Settings.Cluster.ReplaceDelay, waiting.Length == 0 ? ""
            : $" of partitions that have a majority without it. {MessageFormat.Count(waiting.Length, "partition")} cannot form a majority "
                + "without "
                + $"it ({UncleanElectionPlan.Names(waiting)}): start it again. If it does not come back, "
                + $"`actorbroker cluster decommission {node}` says what is lost, and with --accept-loss recovers them");
    }

    private void Cancel(Guid topicId, int partition, PartitionMove move, string reason, LogLevel level = LogLevel.InfoLevel)
    {
        if (!move.HasTarget || !_ending.Add(move.Number))
        {
            return;    // a removal cannot be cancelled
        }

        var topic = leadership.ProposedState.Image.Topic(topicId)!;
        var name = new TopicPartition(topic.Name, partition);
        leadership.Log.Log(level, null, "{0}: its reassignment ({1}) is aborted: {2}", name, Text(move.From, move.To), reason);
        leadership.Settings.Events?.Add(MetadataHistory.Cancelled(name, topic.Partitions[partition], move, reason));
        _backoffUntil[name] = leadership.Now + leadership.Settings.Cluster.MoveRetryDelay;

        leadership.Propose([new MoveCancelled(topicId, partition, move.Number, MustWithdraw: true)], _ => _ending.Remove(move.Number));
    }

    private bool IsInBackoff(TopicPartition partition)
    {
        if (!_backoffUntil.TryGetValue(partition, out var until))
        {
            return false;
        }

        if (leadership.Now < until)
        {
            return true;
        }

        _backoffUntil.Remove(partition);
        return false;
    }

    private PartitionImage? Find(Guid topicId, int partition) =>
        leadership.ProposedState.Image.Topic(topicId)?.Partition(partition);

    private static string Summary(List<Balancer.PlannedReassignment> moves) => string.Join(", ", moves
        .GroupBy(move => (move.From, move.To))
        .Select(group => $"{(group.Count() == 1 ? group.First().Partition : group.Count())} {Text(group.Key.From, group.Key.To)}"));

    private static string Text(NodeId from, NodeId to) =>
        from == NodeId.None ? $"also to node {to}" : to == NodeId.None ? $"no longer on node {from}" : $"from node {from} to {to}";

    /// <summary>The dictionaries compare by reference.</summary>
    private readonly record struct PlanInputs(
        ImmutableDictionary<string, TopicImage> Topics, ImmutableDictionary<NodeId, NodeImage> Nodes, bool IsSteady, int LostNodes,
        int PartitionsInBackoff, string UnfitNodes);
}
