using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>Starts the steps of <see cref="LoadPlanner"/> on the metadata leader.</summary>
/// <remarks>Owner: <see cref="ReassignmentManager"/>, for one term.</remarks>
/// <param name="isInBackoff">Whether a partition must not start a reassignment now.</param>
internal sealed class LoadBalancer(IMetadataLeader leadership, NodeReports reports, Predicate<TopicPartition> isInBackoff)
{
    /// <summary>A previous leader may just have moved partitions, so the first plan waits like any later one.</summary>
    private TimeSpan _nextPlan = leadership.Now + leadership.Settings.Cluster.Load.Window;
    private LoadKind? _unfinished;
    private ImmutableDictionary<string, TopicImage>? _scannedTopics;
    private int _moving;

    private LoadSettings Settings => leadership.Settings.Cluster.Load;

    private ClusterImage Image => leadership.ProposedState.Image;

    private ReportLoad[] Reports => [.. Image.Nodes.Keys.Select(node => reports.Of(node)!.Load)];

    /// <summary>Call it while automatic balancing is allowed and the other planners have nothing to do.</summary>
    public void OnIdle()
    {
        if (leadership.Now < _nextPlan)
        {
            return;
        }

        _nextPlan = leadership.Now + Settings.Interval;
        if (FindObstacle() is null && Array.TrueForAll(Reports, report => report.IsComplete))
        {
            Start(NewPlanner().Plan(mustBeSustained: true, _unfinished), "", done: null);
        }
    }

    public void Execute(RebalanceCluster command, CommandSender sender)
    {
        if (FindObstacle() is { } obstacle)
        {
            leadership.Reply(sender, new RebalancePlanned(command.Id, obstacle, null, [], []));
            return;
        }

        var plan = NewPlanner().Plan(mustBeSustained: false, _unfinished);
        var reply = new RebalancePlanned(command.Id, null, plan.Note, plan.Nodes, plan.Steps);
        if (command.IsDryRun || plan.Steps.Length == 0)
        {
            leadership.Reply(sender, reply);
            return;
        }

        Start(plan, "an operator requested a rebalance; ", isCommitted => leadership.Reply(sender, isCommitted
            ? reply
            : new ControllerRefused(
                command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the rebalance started.")));
    }

    /// <summary>The events that start the steps.</summary>
    /// <param name="number">The next reassignment number.</param>
    public static IMetadataEvent[] EventsOf(IEnumerable<LoadStep> steps, ClusterImage image, long number)
    {
        List<StartedMove> moves = [];
        List<BalancedPartition> balanced = [];
        foreach (var step in steps)
        {
            var (topicId, partition) = (image.Topics[step.Partition.Topic].Id, image.Partition(step.Partition)!);
            if (step.ReplicaFrom >= 0)
            {
                moves.Add(new StartedMove(topicId, partition.Number, number++, step.ReplicaFrom, step.To));
            }

            // A new replica takes the position of the one that it replaces.
            var first = step.LeaderFrom < 0 ? -1 : step.ReplicaFrom >= 0 ? step.ReplicaFrom : step.To;
            int[] countedOn = [.. (partition.CountedOn ?? [.. partition.Replicas]).Select(node => node.Value)];
            balanced.Add(new BalancedPartition(topicId, partition.Number, countedOn, first) { Reason = step.Reason });
        }

        var placed = new PartitionsBalanced([.. balanced]);
        return moves.Count == 0 ? [placed] : [new MovesStarted([.. moves]), placed];
    }

    private LoadPlanner NewPlanner() => new(Image, Reports, leadership.Settings.Cluster, isInBackoff);

    private void Start(LoadPlan plan, string trigger, Action<bool>? done)
    {
        _unfinished = plan.Unfinished;
        if (plan.Steps.Length == 0)
        {
            return;
        }

        // The nodes' windows are not aligned, so a moved partition's traffic is inexact until one node has measured all of it.
        _nextPlan = leadership.Now + (plan.Unfinished is null ? Settings.Window : Settings.Interval);
        leadership.Log.Info(
            "Balancing {0} by load: {1}", MessageFormat.Count(plan.Steps.Length, "partition"),
            string.Join(", ", plan.Steps.Select(step => $"{step.Partition} to node {step.To}")));
        var steps = plan.Steps.Select(step => step with { Reason = trigger + step.Reason });
        leadership.Propose(EventsOf(steps, Image, leadership.ProposedState.MoveNumbersEnd), done);
    }

    private string? FindObstacle()
    {
        NodeId[] nodes = [.. Image.Nodes.Keys.OrderBy(node => node.Value)];
        if (nodes.Length < 2)
        {
            return "the cluster has only one node";
        }

        if (Array.FindAll(nodes, node => !Image.IsOnline(node)) is [_, ..] offline)
        {
            return $"{MessageFormat.Nodes(offline)} must be online, or be decommissioned";
        }

        // A node that has just died is marked offline only seconds later.
        if (Array.FindAll(nodes, node => !leadership.IsResponsive(node)) is [_, ..] unresponsive)
        {
            return $"the metadata leader gets no response from {MessageFormat.Nodes(unresponsive)}; try again when all nodes run";
        }

        if (Array.FindAll(nodes, node => !HasFreshReport(node)) is [_, ..] silent)
        {
            return $"there are no current measurements from {MessageFormat.Nodes(silent)} yet; "
                + $"nodes report every {Settings.Interval.TotalSeconds:0.#} s, so try again then";
        }

        if (_scannedTopics != Image.Topics)
        {
            _scannedTopics = Image.Topics;
            _moving = Image.Topics.Values.Sum(topic => topic.Partitions.Count(partition => partition.IsReassigning));
        }

        return _moving == 0 ? null
            : $"{MessageFormat.Count(_moving, "reassignment")} must finish first: see `actorbroker cluster describe`";
    }

    private bool HasFreshReport(NodeId node) =>
        reports.Of(node) is { } latest && leadership.Now - latest.At <= (Settings with { Window = latest.Load.Window }).ReportAgeMax;
}
