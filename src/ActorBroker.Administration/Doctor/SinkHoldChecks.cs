using System.Globalization;
using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Administration.Doctor;

/// <summary>Finds the sinks whose unread records have outlasted their retention, and fill a disk.</summary>
/// <remarks>Nodes report only the size of a whole replica, so the held part is estimated from offsets.</remarks>
/// <param name="configs">The settings by topic, as far as they could be read.</param>
internal sealed class SinkHoldChecks(
    BrokerAdmin admin, ClusterSample sample, IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs, CancellationToken ct)
{
    private readonly List<(NodeId Node, long Bytes, Finding Finding)> _found = [];
    private readonly Dictionary<string, IReadOnlyDictionary<TopicPartition, long>> _expiredEnds = [];

    /// <summary>The finding of the sink that holds the most on a node, after <see cref="FindAsync"/>.</summary>
    public Finding? LargestOn(NodeId node) =>
        _found.Where(each => each.Node == node).OrderByDescending(each => each.Bytes).Select(each => each.Finding).FirstOrDefault();

    /// <param name="client">Called only if some node's topics are large enough for a finding.</param>
    public async Task<IEnumerable<Finding>> FindAsync(Func<Task<BrokerClient>> client)
    {
        var awaitsFinalization = sample.State.RollbackRelease is not null && sample.State.Cluster.Nodes.Length > 1;
        var nodes = sample.Metrics.Where(node => node.Value.Disk is { } disk
            && node.Value.Topics.Sum(topic => topic.Replicas.Sum(replica => replica.Bytes)) >= HeldBytesMax(disk)).ToDictionary();
        if (awaitsFinalization || nodes.Count == 0) return [];
        foreach (var group in ConnectorReports.WorkerGroups(sample.State.Topics.Select(topic => topic.Name)))
        {
            var catalog = new ConnectorCatalog(await client(), group);
            if (sample.State.Offline.Any(each => each.Topic.Name.StartsWith($"{catalog.GroupId}.", StringComparison.Ordinal)))
            {
                throw new AdministrationException($"a topic of worker group {group} has no leader");
            }

            var (connectors, statuses) = (await catalog.ListAsync(ct: ct), await catalog.ReadStatusesAsync(ct));
            foreach (var connector in connectors.Values.OrderBy(each => each.Name, StringComparer.Ordinal))
            {
                if (connector.Goal != ConnectorGoal.Delete && SinkPatterns.Of(connector.Kind, connector.Settings) is { } topics
                    && SinkHold.Of(connector.Name, connector.Kind, topics, await catalog.ReadStateAsync(connector, ct: ct)) is { } hold)
                {
                    var status = ConnectorReports.CurrentStatus(connector, statuses, admin.Options.Clock);
                    await CheckAsync(new(group, connector, hold, status), nodes);
                }
            }
        }

        return _found.OrderByDescending(each => each.Bytes).Select(each => each.Finding)
            .DistinctBy(finding => string.Join(' ', finding.Command));
    }

    /// <summary>A hold is the purpose of a pause, so it is reported only once it matters to the disk.</summary>
    private static long HeldBytesMax(DiskMetrics disk) =>
        Math.Max(Math.Max(1, disk.Bytes / 100), DiskChecks.IsFilling(disk) ? 0 : disk.FreeBytes / 2);

    private static Finding FindingOf(Sink sink, NodeId node, DiskMetrics disk, long bytes, string topic)
    {
        var (name, isPaused) = (sink.Connector.Name, sink.Connector.Goal == ConnectorGoal.Pause);
        string[] group = sink.Group == ConnectorCatalog.DefaultGroup ? [] : ["--group", sink.Group];
        return new(
            ConnectorDefinitions.SinkFillsDisk, name,
            $"{sink.Connector} {(isPaused ? "is paused" : "is behind")}, so about {MessageFormat.Size(bytes)} wait for it beyond their "
                + $"retention on node {node}, most in topic {topic}; {MessageFormat.Size(disk.FreeBytes)} are free there",
            $"give up its copy with `{PrintedCommands.Join(["actorbroker", "connect", "delete", name, .. group])}`; or let it catch up",
            ["connect", isPaused ? "resume" : "status", name, .. group]);
    }

    private async Task CheckAsync(Sink sink, Dictionary<NodeId, NodeMetrics> nodes)
    {
        // A running sink is catching up. If it has not found a topic, its worker's user may not see it, and the nodes do not wait.
        var isRunning = sink.Status is { State: ConnectorState.Running };
        var topics = sample.State.Topics.Where(topic => sink.Hold.Holds(topic.Name) && (!isRunning || sink.Hold.HasFound(topic.Name)))
            .ToDictionary(topic => topic.Name);
        var isCatchingUp = isRunning && sink.Status!.Lag?.Alarm is null;
        foreach (var (node, metrics) in nodes.Where(each => !isCatchingUp || DiskChecks.IsFilling(each.Value.Disk)))
        {
            Dictionary<string, long> held = [];
            foreach (var stored in metrics.Topics.Where(each => topics.ContainsKey(each.Name)))
            {
                held[stored.Name] = await HeldBytesAsync(sink.Hold, topics[stored.Name], stored);
            }

            if (held.Values.Sum() is var bytes && bytes >= HeldBytesMax(metrics.Disk!))
            {
                _found.Add((node, bytes, FindingOf(sink, node, metrics.Disk!, bytes, held.MaxBy(each => each.Value).Key)));
            }
        }
    }

    private async Task<long> HeldBytesAsync(SinkHold hold, TopicDescription topic, TopicMetrics stored)
    {
        // The local retention of a tiered topic waits for no sink.
        if (ValueOf(topic, "remote.storage.enable") == "true") return 0;
        var total = 0L;
        foreach (var replica in stored.Replicas)
        {
            var partition = new TopicPartition(topic.Name, replica.Partition);
            var (start, end) = (sample.Starts.GetValueOrDefault(partition), sample.Ends.GetValueOrDefault(partition));
            var next = Math.Max(start, hold.FirstUnread(partition, topic.Id));
            if (next >= end) continue;

            // Compaction leaves gaps in the offsets before the hold, so the recent records tell the size of one better.
            var recordBytes = Math.Max((double)replica.Bytes / (end - start), HasPolicy(topic, "compact") ? RecordBytesOf(topic) : 0);
            var expiredEnd = (await ExpiredEndsAsync(topic)).GetValueOrDefault(partition);
            var beyondAge = (Math.Min(expiredEnd, end) - next) * recordBytes;
            var beyondSize = ((end - next) * recordBytes) - LimitOf(topic, "delete", "retention.bytes") ?? 0;
            total += (long)Math.Clamp(Math.Max(beyondAge, beyondSize), 0, replica.Bytes);
        }

        return total;
    }

    private double RecordBytesOf(TopicDescription topic)
    {
        var traffic = sample.Metrics.Values.SelectMany(node => node.Topics).Where(each => each.Name == topic.Name).ToList();
        return (double)traffic.Sum(each => each.BytesIn) / Math.Max(1, traffic.Sum(each => each.RecordsIn));
    }

    /// <summary>The offsets before which records are old enough to be deleted or compacted.</summary>
    private async Task<IReadOnlyDictionary<TopicPartition, long>> ExpiredEndsAsync(TopicDescription topic)
    {
        if (_expiredEnds.TryGetValue(topic.Name, out var known)) return known;
        long?[] ages = [LimitOf(topic, "delete", "retention.ms"), LimitOf(topic, "compact", "min.compaction.lag.ms")];
        var expiredAtMs = admin.Options.Clock.GetUtcNow().ToUnixTimeMilliseconds() - ages.Min();
        TopicPartition[] partitions = [.. sample.Reachable().Where(each => each.Topic == topic.Name)];
        if (expiredAtMs is not > 0 || partitions is []) return _expiredEnds[topic.Name] = new Dictionary<TopicPartition, long>();
        var time = OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(expiredAtMs.Value));
        return _expiredEnds[topic.Name] = (await admin.OffsetsAsync(partitions, time, ClusterSample.TimeoutOf(admin), ct))
            .ToDictionary(each => each.Key, each => each.Value.Offset.Value is >= 0 and var found ? found : long.MaxValue);
    }

    /// <returns>Null if there is no limit, or the topic lacks the cleanup policy that applies it.</returns>
    private long? LimitOf(TopicDescription topic, string policy, string setting) =>
        HasPolicy(topic, policy) && long.TryParse(ValueOf(topic, setting), CultureInfo.InvariantCulture, out var limit) && limit >= 0
            ? limit
            : null;

    private bool HasPolicy(TopicDescription topic, string policy) =>
        ValueOf(topic, "cleanup.policy")?.Contains(policy, StringComparison.Ordinal) == true;

    private string? ValueOf(TopicDescription topic, string setting) =>
        configs.GetValueOrDefault(topic.Name)?.FirstOrDefault(entry => entry.Name == setting)?.Value;

    /// <param name="Status">Null if no worker has recently reported.</param>
    private sealed record Sink(string Group, ConnectorDescription Connector, SinkHold Hold, ConnectorStatus? Status);
}
