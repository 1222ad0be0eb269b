using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>The steps to start now, at most one per partition.</summary>
/// <param name="Unfinished">The load whose steps the concurrency limits have cut short.</param>
/// <param name="Note">Why there are no steps, or no more.</param>
internal sealed record LoadPlan(LoadStep[] Steps, PlannedNode[] Nodes, LoadKind? Unfinished, string? Note);

/// <summary>Plans steps that even out the nodes' traffic and disk use. It moves leaderships first, because that copies nothing. Pure.
/// </summary>
/// <remarks>Repeated planning terminates. A step lowers its source, leaves every node that it raises below where the source began, and
/// takes no node over the limit of the other kind of load.</remarks>
internal sealed class LoadPlanner
{
    /// <summary>These bound the search: the lightest nodes that may get a copy, and the partitions to make room for.</summary>
    private const int TargetsMax = 8, DisplacementsMax = 24;

    private readonly NodeLoad[] _nodes;
    private readonly ClusterLimits _limits;
    private readonly LoadScale _traffic;
    private readonly LoadScale _disk;
    private readonly List<(Step Step, string Reason)> _steps = [];
    private int _copies;
    private bool _isThrottled;

    /// <param name="image">It has no reassignment in progress.</param>
    /// <param name="reports">One from each node of the image.</param>
    public LoadPlanner(
        ClusterImage image, IReadOnlyCollection<ReportLoad> reports, ClusterLimits limits, Predicate<TopicPartition> isInBackoff)
    {
        (_nodes, _limits) = (new ClusterLoad(image, reports).Nodes, limits);
        _traffic = new LoadScale(LoadKind.Traffic, _nodes, limits.Load.TrafficMin);
        _disk = new LoadScale(LoadKind.Disk, _nodes, limits.Load.DiskMin);
        foreach (var partition in _nodes.SelectMany(node => node.Held))
        {
            partition.IsMovable &= !isInBackoff(partition.Name);
        }
    }

    /// <summary>Call it once.</summary>
    /// <param name="mustBeSustained">False if an operator asks: an overload counts however short it has been.</param>
    /// <param name="unfinished">From the previous plan. That load goes on to its goal, even if no node is over the limit any more.</param>
    public LoadPlan Plan(bool mustBeSustained, LoadKind? unfinished = null)
    {
        var before = Array.ConvertAll(_nodes, node => new PlannedNode(node.Id.Value, node.Traffic, _traffic.ShareOf(node), node.DiskBytes));
        LoadKind? cutShort = null;
        foreach (var scale in (LoadScale[])[_traffic, _disk])
        {
            var count = _steps.Count;
            _isThrottled = false;
            Balance(scale, mustBeSustained, scale.Kind == unfinished);
            cutShort ??= _isThrottled && _steps.Count > count ? scale.Kind : null;
        }

        return new LoadPlan(
            [.. _steps.Select(each => each.Step.Describe(each.Reason))],
            [.. before.Zip(_nodes, (was, node) => was with { PlannedLoad = _traffic.ShareOf(node), PlannedDiskBytes = node.DiskBytes })],
            cutShort,
            Note(cutShort is not null));
    }

    private void Balance(LoadScale scale, bool mustBeSustained, bool isUnfinished)
    {
        var count = _steps.Count;
        NodeLoad[] overloaded = [.. scale.Nodes
            .Where(node => scale.IsOverloaded(node) && (!mustBeSustained || scale.IsSustained(node))).OrderByDescending(scale.Of)];
        Array.ForEach(overloaded, node => Relieve(scale, node));

        // Bring the other nodes to the goal too. One that stayed just under the limit would cross it later.
        for (var goesOn = isUnfinished || _steps.Count > count; goesOn; goesOn = _steps.Count > count)
        {
            count = _steps.Count;
            foreach (var node in scale.Nodes.OrderByDescending(scale.Of))
            {
                Relieve(scale, node);
            }
        }
    }

    private void Relieve(LoadScale scale, NodeLoad source)
    {
        while (scale.Of(source) > scale.GoalOf(source))
        {
            if (_steps.Count - _copies >= _limits.MovesPerNodeMax)
            {
                _isThrottled = true;
                return;
            }

            var mayCopy = scale == _disk || scale.Of(source) > (scale.Goal + scale.Limit) / 2;
            if (!TryRelieve(scale, source, mayCopy: false) && !(mayCopy && TryRelieve(scale, source, mayCopy: true)))
            {
                return;
            }
        }
    }

    private bool TryRelieve(LoadScale scale, NodeLoad source, bool mayCopy)
    {
        var ceiling = scale.Of(source) - scale.GainMin;
        return TryStep(scale, source, ceiling, mayCopy, "") || TryDisplace(scale, source, ceiling, mayCopy);
    }

    /// <summary>Takes the step that leaves both nodes lowest. If several reach the goal, takes the one that copies least.</summary>
    /// <param name="ceiling">The target must end at or below it.</param>
    private bool TryStep(LoadScale scale, NodeLoad source, double ceiling, bool mayCopy, string purpose)
    {
        var best = Candidates(scale, source, mayCopy)
            .Where(step => scale.Of(step.To) + scale.Of(step.Partition) <= ceiling && FitsLimits(step))
            .MinBy(step => (
                Math.Max(scale.Goal, Math.Max(scale.Of(source) - scale.Of(step.Partition), scale.Of(step.To) + scale.Of(step.Partition))),
                step.CopiedBytes, scale.Of(step.To)));
        if (best is not null)
        {
            Take(best, purpose + scale.Explain(best.Partition, source, best.To));
        }

        return best is not null;
    }

    /// <summary>Moves a partition that fits nowhere to a node that passes lighter ones on. Two hot partitions would otherwise stay
    /// together when all other nodes are near the mean.</summary>
    private bool TryDisplace(LoadScale scale, NodeLoad source, double ceiling, bool mayCopy)
    {
        Step[] candidates = [.. Candidates(scale, source, mayCopy).Where(step => scale.Of(step.Partition) <= ceiling)
            .OrderBy(step => Math.Max(scale.Of(source) - scale.Of(step.Partition), Math.Max(scale.Goal, scale.Of(step.Partition))))
            .ThenBy(step => scale.Of(step.To) + scale.Of(step.Partition)).Take(DisplacementsMax)];
        foreach (var step in candidates.Where(FitsLimits))
        {
            var count = _steps.Count;
            Take(step, scale.Explain(step.Partition, source, step.To));
            while (scale.Of(step.To) > ceiling && TryStep(scale, step.To, ceiling, mayCopy, "after receiving a heavier partition, "))
            {
            }

            if (scale.Of(step.To) <= ceiling)
            {
                return true;
            }

            while (_steps.Count > count)
            {
                UndoLast();
            }
        }

        return false;
    }

    private IEnumerable<Step> Candidates(LoadScale scale, NodeLoad source, bool mayCopy)
    {
        NodeLoad[] lightest = mayCopy ? [.. _nodes.Where(node => node.MayReceive).OrderBy(scale.Of).Take(TargetsMax)] : [];
        foreach (var partition in scale.PartitionsOf(source).Where(each => each.IsMovable && scale.Of(each) >= scale.PartitionMin))
        {
            var leads = partition.Preferred == source;
            if (scale == _traffic && !leads)
            {
                continue;
            }

            foreach (var target in scale == _traffic ? partition.Replicas.Where(node => node != source && node.MayReceive) : [])
            {
                yield return new Step(partition, source, null, target);
            }

            foreach (var target in lightest.Where(node => !partition.Replicas.Contains(node) && HasRoom(scale, partition, node, leads)))
            {
                // For traffic any replica can give way, preferably a follower, so that the leadership changes only once.
                var from = partition.Replicas
                    .Where(node => node.IsInService && (scale == _traffic || node == source) && KeepsRacks(partition, node, target))
                    .MaxBy(node => (node != source, node.DiskBytes));
                if (from is not null)
                {
                    yield return new Step(partition, leads ? partition.Leader : null, from, target);
                }
            }
        }
    }

    /// <summary>A copy may use half of the target's room, and must not overload it with the other kind of load.</summary>
    private bool HasRoom(LoadScale scale, PartitionLoad partition, NodeLoad target, bool leads)
    {
        var other = scale == _traffic ? _disk : _traffic;
        var added = other == _disk || leads ? other.Of(partition) : 0;
        return target.IncomingBytes + ReplicaSpace.Of(partition.DiskBytes) <= target.RoomBytes / 2
            && (added == 0 || other.Of(target) + added <= other.Limit);
    }

    private static bool KeepsRacks(PartitionLoad partition, NodeLoad from, NodeLoad to) =>
        from.Rack == to.Rack || Array.TrueForAll(partition.Replicas, node => node.Rack != to.Rack);

    private bool FitsLimits(Step step)
    {
        var fits = step.ReplicaFrom is not { } from
            || (_copies < _limits.MovesMax && Math.Max(from.Reassignments, step.To.Reassignments) < _limits.MovesPerNodeMax);
        _isThrottled |= !fits;
        return fits;
    }

    private void Take(Step step, string reason)
    {
        _steps.Add((step, reason));
        _copies += step.ReplicaFrom is null ? 0 : 1;
        step.Apply();
    }

    private void UndoLast()
    {
        var step = _steps[^1].Step;
        _steps.RemoveAt(_steps.Count - 1);
        _copies -= step.ReplicaFrom is null ? 0 : 1;
        step.Undo();
    }

    private string? Note(bool isCutShort)
    {
        if (isCutShort)
        {
            return "more steps may follow, because broker.cluster.reassignments-max and reassignments-per-node-max limit each plan";
        }

        foreach (var scale in (LoadScale[])[_traffic, _disk])
        {
            if (scale.Nodes.MaxBy(scale.Of) is { } node && scale.Of(node) > scale.Limit)
            {
                return $"node {node.Id} stays at {scale.Times(node)} times the mean {(scale == _traffic ? "load" : "disk use")}: its "
                    + "partitions are too heavy for any other node, or are manually assigned, internal or under-replicated";
            }
        }

        return _steps.Count > 0 ? null
            : $"no node is above the mean by more than {LoadScale.Tolerance * 100:0}% and by more than "
                + $"{MessageFormat.Size(_limits.Load.TrafficMin)}/s of load (broker.cluster.balance-traffic-min) or "
                + $"{MessageFormat.Size(_limits.Load.DiskMin)} of disk (balance-disk-min)";
    }

    /// <summary>See <see cref="LoadStep"/>.</summary>
    private sealed record Step(PartitionLoad Partition, NodeLoad? LeaderFrom, NodeLoad? ReplicaFrom, NodeLoad To)
    {
        public long CopiedBytes => ReplicaFrom is null ? 0 : Partition.DiskBytes;

        public void Apply() => Shift(LeaderFrom, To, 1);

        public void Undo() => Shift(To, LeaderFrom, -1);

        public LoadStep Describe(string reason) =>
            new(Partition.Name, LeaderFrom?.Id.Value ?? -1, ReplicaFrom?.Id.Value ?? -1, To.Id.Value, reason);

        private void Shift(NodeLoad? leader, NodeLoad? successor, int direction)
        {
            Partition.IsMovable = direction < 0;
            if (leader is not null && successor is not null)
            {
                leader.Traffic -= Partition.Traffic;
                successor.Traffic += Partition.Traffic;
                Partition.Leader = successor;
            }

            if (ReplicaFrom is { } from)
            {
                var bytes = direction * Partition.DiskBytes;
                (from.DiskBytes, To.DiskBytes, To.IncomingBytes) = (from.DiskBytes - bytes, To.DiskBytes + bytes, To.IncomingBytes + bytes);
                (from.Reassignments, To.Reassignments) = (from.Reassignments + direction, To.Reassignments + direction);
                (direction > 0 ? from : To).Held.Remove(Partition);
                (direction > 0 ? To : from).Held.Add(Partition);
            }
        }
    }
}
