using System.Diagnostics.Metrics;
using ActorBroker.Messages;

namespace ActorBroker.Observability;

/// <summary>All instruments of a node, by OpenTelemetry's conventions. What they mean together: docs/monitoring.md.</summary>
/// <remarks>All except <see cref="Requests"/> are observable, so series disappear with their topics and partitions.</remarks>
internal sealed class BrokerMeter : IDisposable
{
    public const string Name = "ActorBroker";

    private readonly Meter _meter;

    public BrokerMeter(NodeId node)
    {
        _meter = new Meter(new MeterOptions(Name) { Tags = [new("actorbroker.node.id", node.Value)] });
        Requests = new RequestTimes(_meter);
    }

    public RequestTimes Requests { get; }

    /// <summary>Registers the observable instruments. Call it once, after the node has started.</summary>
    public void Register(INodeMetricsSource node)
    {
        RegisterTopics(node);
        RegisterPartitions(node);
        RegisterDelivery(node);
        RegisterGroups(node);
        ShareInstruments.Register(_meter, node);
        ObjectStoreInstruments.Register(_meter, node);
        ClockInstruments.Register(_meter, node);
        ScrubInstruments.Register(_meter, node);
        KeyIndexInstruments.Register(_meter, node);
        _meter.CreateObservableGauge(
            "actorbroker.disk.slow", () => node.HasSlowDisk ? 1 : 0, "{disk}", "1 while this node gives up leaderships for its slow disk.");
        _meter.CreateObservableGauge(
            "actorbroker.upgrade.pending", () => node.IsUpgradePending ? 1 : 0, "{upgrade}", "1 while an upgrade is not finalized.");
        _meter.CreateObservableGauge(
            "actorbroker.trash.alarms", () => node.TrashAlarms, "{entry}", "Data that was set aside, and rollbacks that were noticed.");
        _meter.CreateObservableGauge(
            "actorbroker.unchecked.alarms", () => node.UncheckedAlarms, "{entry}", "Alarms about dead letters that were not validated.");
        RegisterCluster(node);
        RegisterResources(node);
    }

    public void Register(ValidationInstruments validation) => validation.Register(_meter);

    public void Dispose() => _meter.Dispose();

    private void RegisterTopics(INodeMetricsSource node)
    {
        Count(
            "actorbroker.produce.records", "{record}", "Records written to a topic's partitions that this node leads.",
            () => Of(node.Traffic, static traffic => traffic.RecordsIn));
        Count(
            "actorbroker.produce.io", "By",
            "Bytes of record batches written to a topic's partitions that this node leads, with the producer's compression.",
            () => Of(node.Traffic, static traffic => traffic.BytesIn));
        Count(
            "actorbroker.fetch.records", "{record}", "Records read from a topic's partitions that this node leads.",
            () => Of(node.Traffic, static traffic => traffic.RecordsOut));
        Count(
            "actorbroker.fetch.io", "By", "Bytes of record batches read from a topic's partitions that this node leads.",
            () => Of(node.Traffic, static traffic => traffic.BytesOut));
        Gauge(
            "actorbroker.topic.size", "By", "Size of the log segments that this node holds of a topic, as leader and as follower.",
            () => node.Sizes.Select(static each => Of(each.Bytes, each.Topic)));
    }

    private void RegisterPartitions(INodeMetricsSource node)
    {
        Gauge(
            "actorbroker.partition.log_end", "{record}", "Offset that the next record of a partition gets. Reported by its leader.",
            () => Of(node.LeaderPartitions, static metrics => metrics.End));
        Gauge(
            "actorbroker.partition.high_watermark", "{record}",
            "Offset before which a partition's records are committed and can be read. Reported by its leader.",
            () => Of(node.LeaderPartitions, static metrics => metrics.HighWatermark));
        Gauge(
            "actorbroker.partition.replica_lag", "{record}", "Records that a partition's slowest follower lacks. Reported by its leader.",
            () => Of(node.LeaderPartitions.Where(static each => each.Metrics.ReplicaLag >= 0), static metrics => metrics.ReplicaLag));
        Gauge("actorbroker.partition.count", "{partition}", "Partitions that this node holds, by its role.", () =>
        {
            var counts = node.Partitions;
            return [new(counts.Led, new KeyValuePair<string, object?>("role", "leader")),
                new(counts.Followed, new KeyValuePair<string, object?>("role", "follower"))];
        });
        Gauge("actorbroker.partition.passivated", "{partition}", "Idle replicas on this node, which have no actor and no open file.",
            () => Single(node.PassivatedPartitions));
        Gauge(
            "actorbroker.partition.fenced", "{partition}",
            "Partitions of this node that refuse producers, or all clients, after a storage error.", () => Single(node.Partitions.Fenced));
        Gauge(
            "actorbroker.partition.under_replicated", "{partition}",
            "Partitions that this node leads with replicas that are offline or lagging.", () => Single(node.Partitions.UnderReplicated));
        Gauge(
            "actorbroker.partition.under_min_in_sync", "{partition}",
            "Partitions that this node leads with too few replicas in sync for producers with acks=all (min.insync.replicas).",
            () => Single(node.Partitions.UnderMinInSync));
        Count(
            "actorbroker.partition.elections", "{election}", "Elections that made this node the leader of a partition.",
            () => Single(node.Partitions.Elections));
    }

    /// <summary>Registers the metrics of delayed delivery. Most topics have no delayed records, so a series is reported only if its value
    /// is above zero.</summary>
    private void RegisterDelivery(INodeMetricsSource node)
    {
        Gauge(
            "actorbroker.delivery.waiting", "{record}",
            "Delayed records of a partition that are not yet due, where there are any. Reported by its leader.",
            () => Of(node.LeaderPartitions.Where(static each => each.Metrics.Waiting > 0), static metrics => metrics.Waiting));
        Count(
            "actorbroker.delivery.released", "{record}", "Records of a topic that became visible after a delay.",
            () => PerTopic(static traffic => traffic.Released));
        Count(
            "actorbroker.delivery.cancelled", "{record}", "Records of a topic that were due, and had been cancelled.",
            () => PerTopic(static traffic => traffic.Cancelled));
        Count(
            "actorbroker.delivery.dead_letters", "{record}", "Records that went from a retry topic to its dead letters.",
            () => PerTopic(static traffic => traffic.DeadLetters));

        IEnumerable<Measurement<long>> PerTopic(Func<TopicTraffic, long> read) =>
            Of(node.Traffic, read).Where(static measured => measured.Value > 0);
    }

    private void RegisterGroups(INodeMetricsSource node)
    {
        Gauge(
            "actorbroker.consumer_group.offset", "{record}",
            "Offset that a consumer group has committed for a partition. Reported by the group's coordinator.",
            () => node.Positions.Select(Of));
        Gauge(
            "actorbroker.consumer_group.lag", "{record}",
            "Records of a partition that a consumer group has not committed yet. Reported by the group's coordinator.",
            () => node.Lags.Select(Of));
    }

    private void RegisterCluster(INodeMetricsSource node)
    {
        Gauge(
            "actorbroker.metadata.leader", "{node}", "1 at the node that leads the cluster's metadata, 0 at all others.",
            () => Single(node.Cluster is null ? 0 : 1));
        Gauge(
            "actorbroker.partition.offline", "{partition}",
            "Partitions of the cluster that no node leads. Reported by the node that leads the metadata.",
            () => node.Cluster is { } cluster ? Single(cluster.Offline) : []);
        Gauge(
            "actorbroker.node.count", "{node}", "Nodes of the cluster, by state. Reported by the node that leads the metadata.",
            () => node.Cluster is { } cluster
            ? [new(cluster.NodesOnline, new KeyValuePair<string, object?>("state", "online")),
                new(cluster.NodesOffline, new KeyValuePair<string, object?>("state", "offline"))]
            : []);
        Gauge(
            "actorbroker.peer.broken_links", "{link}", "Running nodes that this node cannot reach, by port.",
            () => [new(node.BrokenLinks.Akka, new KeyValuePair<string, object?>("port", "akka")),
                new(node.BrokenLinks.Kafka, new KeyValuePair<string, object?>("port", "kafka"))]);
    }

    private void RegisterResources(INodeMetricsSource node)
    {
        Gauge(
            "actorbroker.connection.count", "{connection}", "Open connections of Kafka clients and of other nodes.",
            () => Single(node.Connections));
        Gauge(
            "actorbroker.certificate.remaining", "s", "Time until the node's TLS certificate or one of its intermediates expires.",
            () => node.CertificateLeft is { } left ? Single((long)left.TotalSeconds) : []);
        _meter.CreateObservableCounter(
            "actorbroker.connection.throttled", () => node.Paused.TotalSeconds, "s",
            "Total time for which quotas have throttled client connections.");
        Gauge(
            "actorbroker.memory.usage", "By",
            "Shared connection memory in use, for requests, responses and replication.",
            () => node.Memory.Select(static each => InPool(each.Limit.Used, each.Pool)));
        Gauge(
            "actorbroker.memory.limit", "By", "Limit of the memory that connections share.",
            () => node.Memory.Select(static each => InPool(each.Max, each.Pool)));
        Gauge(
            "actorbroker.memory.waiting", "{connection}", "Connections, or partitions on their behalf, that wait for memory.",
            () => node.Memory.Select(static each => InPool(each.Limit.Waiting, each.Pool)));
        Gauge(
            "actorbroker.disk.limit", "By", "Size of the disk with the data folder.",
            () => node.Disk is { } disk ? Single(disk.Total) : []);
        Gauge(
            "actorbroker.disk.free", "By", "Bytes that the node can still write to the disk with the data folder.",
            () => node.Disk is { } disk ? Single(disk.Usable) : []);
        Gauge(
            "actorbroker.disk.full", "{disk}",
            "1 while producers are refused because the disk with the data folder is nearly full, else 0.",
            () => Single(node.IsDiskFull ? 1 : 0));
        Gauge("actorbroker.disk.open_files", "{file}", "Open data files. At broker.storage.open-files-max, idle ones are closed.",
            () => node.OpenFiles is { } files ? Single(files) : []);
    }

    private void Count(string name, string unit, string help, Func<IEnumerable<Measurement<long>>> read) =>
        _meter.CreateObservableCounter(name, read, unit, help);

    private void Gauge(string name, string unit, string help, Func<IEnumerable<Measurement<long>>> read) =>
        _meter.CreateObservableGauge(name, read, unit, help);

    private static IEnumerable<Measurement<long>> Single(long value) => [new(value)];

    private static IEnumerable<Measurement<long>> Of(
        IEnumerable<(string Topic, TopicTraffic Traffic)> topics, Func<TopicTraffic, long> read) =>
        topics.Select(each => Of(read(each.Traffic), each.Topic));

    private static IEnumerable<Measurement<long>> Of(
        IEnumerable<(TopicPartition Partition, PartitionMetrics Metrics)> partitions, Func<PartitionMetrics, long> read) =>
        partitions.Select(
            each => new Measurement<long>(
                read(each.Metrics), new("topic", each.Partition.Topic), new("partition", each.Partition.Partition)));

    private static Measurement<long> Of(long value, string topic) => new(value, new KeyValuePair<string, object?>("topic", topic));

    private static Measurement<long> Of(GroupOffsetReading position) => new(
        position.Records, new("group", position.Group), new("topic", position.Partition.Topic),
        new("partition", position.Partition.Partition));

    private static Measurement<long> InPool(long value, string pool) => new(value, new KeyValuePair<string, object?>("pool", pool));
}
