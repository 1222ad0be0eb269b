using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of nodes. Pure. <c>NodeMetrics</c> and <c>DiskMetrics</c> are the metrics that a node reports. <c>IsFenced</c> means
/// that a node is offline, or that a replica has stopped after a storage error.</summary>
internal static class NodeChecks
{
    private static readonly TimeSpan UploadLagMax = TimeSpan.FromMinutes(5);

    /// <param name="trash">The entries of the nodes whose disks are filling, with their sizes.</param>
    /// <param name="sinks">See <see cref="SinkHoldChecks.LargestOn"/>.</param>
    public static IEnumerable<Finding> Of(
        ClusterSample sample, ClientSecurity security, ILookup<NodeId, TrashEntryData>? trash = null, Func<NodeId, Finding?>? sinks = null)
    {
        var cluster = sample.State.Cluster;
        if (cluster.Controller == NodeId.None)
        {
            yield return new(
                NodeDefinitions.NoMetadataLeader, "", "no metadata leader: topics cannot be changed, and partitions cannot be reassigned",
                sample.Absent.ToArray() is [_, ..] absent
                    ? $"start {MessageFormat.Nodes(absent)} (if most are gone for good or have lost their data, see "
                        + "`actorbroker-node force-new-quorum`), and check again"
                : "all nodes respond: check again in a moment, and then see their logs",
                "doctor");
        }

        if (sample.State.RollbackRelease is { } previous)
        {
            yield return NodeDefinitions.UpgradePending.FindingOf(
                "", $"the upgrade is not finalized: new features wait, and nodes can return to {previous}",
                "cluster", "upgrade", "finalize");
        }

        if (cluster.Nodes.Length == 2)
        {
            yield return NodeDefinitions.TwoNodes.FindingOf("", "two nodes have no majority when one is down", "cluster", "nodes");
        }

        if (security is { UsesTls: false, Mechanism: null }
            && cluster.Nodes.FirstOrDefault(node => !TransportSecurity.IsLoopback(node.Host)) is { } open)
        {
            yield return NodeDefinitions.Unsecured.FindingOf(
                "", $"{open.Host}:{open.Port} accepts any client, without authentication or encryption",
                ["security", "init", "closed", .. cluster.Nodes.SelectMany(node => new[] { "--node", node.Host })]);
        }

        foreach (var finding in cluster.Nodes.SelectMany(node => OfNode(sample, node, trash?[node.Id] ?? [], sinks?.Invoke(node.Id))))
        {
            yield return finding;
        }
    }

    private static IEnumerable<Finding> OfNode(ClusterSample sample, NodeDescription node, IEnumerable<TrashEntryData> trash, Finding? sink)
    {
        var (id, name) = ($"{node.Id}", $"node {node.Id} ({node.Host}:{node.Port})");
        if (node.IsFenced)
        {
            yield return NodeDefinitions.NodeAway.FindingOf(id, $"{name} is offline", "cluster", "decommission", id, "--wait");
        }
        else if (sample.Unresponsive.TryGetValue(node.Id, out var failure))
        {
            yield return NodeDefinitions.NodeSilent.FindingOf(
                id, $"{name} is in the cluster, but does not respond to this client: {failure.TrimEnd('.')}", "cluster", "nodes");
        }
        else if (sample.State.Draining.Contains(node.Id))
        {
            yield return OfDrain(sample.State, node.Id, name);
        }

        if (!sample.Metrics.TryGetValue(node.Id, out var metrics)) yield break;
        if (DiskChecks.Of(sample, node.Id, name, trash, sink) is { } disk)
        {
            yield return disk;
        }

        if (OfUploads(id, name, metrics) is { } uploads)
        {
            yield return uploads;
        }

        if (metrics.SlowDisk is { } slowDisk)
        {
            var (remedy, command) = DiskChecks.FixOrDrain(sample, node.Id, "check the disk with its data directory");
            yield return new(StorageDefinitions.SlowDisk, id, $"{slowDisk}, so other nodes lead its partitions", remedy, command);
        }

        if (metrics.ClockProblem is { } clock)
        {
            yield return NodeDefinitions.WrongClock.FindingOf(id, clock);
        }

        foreach (var finding in OfLostObjects(metrics).Concat(DamageChecks.Of(sample, node.Id))
            .Concat(LinkChecks.Of(node.Id, metrics.BrokenLinks)))
        {
            yield return finding;
        }

        if (metrics.Disk?.IsFull != true
            && metrics.Topics.Sum(topic => topic.Replicas.Count(replica => replica.IsFenced)) is > 0 and var failed)
        {
            var (remedy, command) = DiskChecks.FixOrDrain(sample, node.Id, "fix the error that its log names, and they recover");
            yield return new(
                StorageDefinitions.StorageError, id,
                $"{name} has taken {MessageFormat.Count(failed, "partition")} offline after a storage error", remedy, command);
        }
    }

    private static Finding OfDrain(ClusterState state, NodeId node, string name)
    {
        var held = state.Partitions.Select(each => each.Partition.Replicas).Where(replicas => replicas.Contains(node)).ToArray();
        var count = MessageFormat.Count(held.Length, "replica");
        var id = $"{node}";
        if (held.Length == 0)
        {
            return NodeDefinitions.NodeDrained.FindingOf(id, $"{name} is drained, and holds nothing", "cluster", "drain", id, "--undo");
        }

        var isMoving = state.Reassignments.Any(move => move.From.Contains(node));
        return isMoving || held.Any(replicas => state.UsableNodes.Except(replicas).Any())
            ? new(
                NodeDefinitions.NodeDraining, id, $"{name} is being drained, and still holds {count}", "wait for the reassignments",
                "cluster", "drain", id, "--wait")
            : new(
                NodeDefinitions.NodeDraining, id, $"{name} is drained, but keeps {count} that no other node can take",
                "start another node, or return this one to service", "cluster", "drain", id, "--undo");
    }

    private static IEnumerable<Finding> OfLostObjects(NodeMetrics metrics) =>
        from topic in metrics.Topics
        from replica in topic.Replicas
        where replica.LostObject is not null
        select StorageDefinitions.ObjectLost.FindingOf(
            topic.Name, $"{topic.Name}-{replica.Partition} has records that cannot be read: {replica.LostObject}");

    private static Finding? OfUploads(string id, string name, NodeMetrics metrics)
    {
        var replicas = metrics.Topics.SelectMany(topic => topic.Replicas).DefaultIfEmpty().ToArray();
        var (lag, pending) = (replicas.Max(replica => replica.UploadLag), replicas.Sum(replica => replica.UploadPendingBytes));
        var backlog = $"{MessageFormat.Size(pending)} not uploaded, {lag.TotalSeconds:0} s overdue";
        return metrics.Alarms.Any(alarm => alarm.Kind == AlarmKinds.Rollback) ? null    // that finding has the remedy
            : metrics.ObjectStoreProblem is { } problem
            ? StorageDefinitions.ObjectStoreFailing.FindingOf(id, $"{name} cannot update the object store ({backlog}): {problem}")
            : lag <= UploadLagMax ? null
            : StorageDefinitions.UploadLag.FindingOf(id, $"{name} lags behind with its uploads: {backlog}", "top");
    }
}
