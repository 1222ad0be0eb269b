using ActorBroker.Cluster;
using ActorBroker.Gateway;
using ActorBroker.Groups;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Sessions;
using ActorBroker.Storage.Disposal;
using ActorBroker.Versions;
using Akka.Actor;

namespace ActorBroker;

/// <summary>Reads a node's metrics from its published state.</summary>
/// <param name="remote">Supplies the end offsets of partitions on other nodes, if available.</param>
internal sealed class NodeMetricsSource(
    NodeServices node, PublishedImage published, PartitionDirectory directory, CommittedOffsetCache committedOffsets,
    (RemoteEndOffsets Ends, IActorRef Actor)? remote) : INodeMetricsSource
{
    private CachedCounts? _cachedCounts;

    public IEnumerable<(string Topic, TopicTraffic Traffic)> Traffic
    {
        get
        {
            foreach (var topic in published.ForClients.Topics.Values)
            {
                if (directory.Traffic.Find(topic.Id) is { } traffic)
                {
                    yield return (topic.Name, traffic);
                }
            }
        }
    }

    public IEnumerable<(string Topic, long Bytes)> Sizes => directory.Routes
        .GroupBy(route => route.Key.Topic, (topic, routes) => (topic, routes.Sum(route => route.Value.Metrics?.Bytes ?? 0)));

    public IEnumerable<(TopicPartition Partition, PartitionMetrics Metrics)> LeaderPartitions
    {
        get
        {
            foreach (var (partition, route) in directory.Routes)
            {
                if (IsLed(route) && route.Metrics is { } metrics)
                {
                    yield return (partition, metrics);
                }
            }
        }
    }

    public IEnumerable<(TopicPartition Partition, long Records)> KeyIndexLags => directory.Routes
        .Select(static route => (route.Key, Records: route.Value.Metrics?.KeyIndexLag ?? 0)).Where(static each => each.Records > 0);

    /// <summary>Not cached with <see cref="Partitions"/>, because passivation leaves the routes unchanged.</summary>
    public int PassivatedPartitions => directory.Routes.Count(static route => route.Value.Actor is PartitionRef { IsPassivated: true });

    /// <summary>Cached until the routes or the image change, because several instruments read it.</summary>
    public PartitionCounts Partitions
    {
        get
        {
            var (routes, image, counted) = (directory.Routes, published.ForClients, Volatile.Read(ref _cachedCounts));
            if (counted is null || counted.Routes != routes || counted.Image != image)
            {
                counted = new CachedCounts(routes, image, Count(routes, image));
                Volatile.Write(ref _cachedCounts, counted);
            }

            return counted.Counts with { Elections = directory.Elections };
        }
    }

    public ClusterCounts? Cluster
    {
        get
        {
            if (published.Leader != node.Node)
            {
                return null;
            }

            var image = published.ForClients;
            var online = image.Nodes.Values.Count(each => each.IsOnline);
            var leaderless = image.Topics.Values.Sum(topic => topic.Partitions.Count(each => image.LeaderOf(each) == NodeId.None));
            return new ClusterCounts(online, image.Nodes.Count - online, leaderless);
        }
    }

    public IEnumerable<GroupOffsetReading> Positions
    {
        get
        {
            // After a restart, a group without consumers is not loaded, although its lag grows. Load all groups for the next scrape.
            node.Groups.Tell(new StartAllCoordinators(), ActorRefs.NoSender);
            return Committed.Select(each => new GroupOffsetReading(each.Group, each.Partition, each.Offset.Offset.Value));
        }
    }

    public IEnumerable<GroupOffsetReading> Lags => LagsOf(Committed);

    public IEnumerable<GroupOffsetReading> ShareLags => LagsOf(committedOffsets.OfShareGroups(published.ForClients));

    public IEnumerable<KeyValuePair<(string Group, TopicPartition Partition), ShareCounters>> Shares => committedOffsets.ShareCounters;

    public IEnumerable<(string Pool, SharedLimit Limit, long Max)> Memory =>
    [
        ("requests", node.Limits.Requests, node.Limits.Requests.Max),
        ("replies", node.Limits.Replies, node.Limits.Replies.Max),
        ("peers", node.Limits.Peers, node.Settings.InFlightBytesTotalMax),
    ];

    public int Connections => node.Limits.Connections;

    public TimeSpan Paused => node.Limits.Paused;

    public (long Total, long Usable)? Disk
    {
        get
        {
            try
            {
                return node.Storage.Files.MeasureDisk(node.Storage.DataFolder);
            }
            catch (LogIOException)
            {
                return null;    // omit the metric; partitions report the error when they write
            }
        }
    }

    public bool IsDiskFull => node.Storage.Space.Shortage is not null;

    public ObjectStoreReadings ObjectStore => node.Storage.Bucket.Readings();

    public (int Akka, int Kafka) BrokenLinks => node.Peers?.Links?.BrokenLinks is { } links
        ? (links.Count(link => link.IsAkkaPort), links.Count(link => !link.IsAkkaPort))
        : default;

    public ClockReadings Clock => Storage.ClusterClock.ReadingsOf(node.Clock);

    public TimeSpan? CertificateLeft => node.Security.ReadExpiry?.Invoke().Left;

    public DamageReadings Damage => new(
        node.Storage.Damage.Found, node.Storage.Damage.Repaired, OpenDamage, node.Scrubs.Bytes,
        TimeSpan.FromMilliseconds(Math.Max(0, Log.RetentionTime.Of(node.Clock).NowMs - node.Scrubs.DueMs)));

    public bool HasSlowDisk => node.Storage.Speed.Problem is not null;

    public bool IsUpgradePending => published.ForClients.ClusterVersion < BrokerRelease.Current.Version;

    public int TrashAlarms => Alarms.NodeAlarms.Of(node.Metadata, node.Node, node.Storage)
        .Count(each => each.Kind is not (AlarmKinds.LostTail or AlarmKinds.UncheckedRecords));

    public int UncheckedAlarms => node.Storage.Disposal.SetAside.Entries.Count(each => each.Kind == SetAsideKind.Unchecked);

    public int? OpenFiles => (node.Storage.Files as DiskFiles)?.OpenFileCount;

    private IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> Committed
    {
        get
        {
            var image = published.ForClients;
            return committedOffsets.All.Where(each => each.Offset.BelongsTo(image.Topic(each.Partition.Topic)));
        }
    }

    private IEnumerable<GroupOffsetReading> LagsOf(IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> offsets)
    {
        foreach (var (group, partition, offset) in offsets)
        {
            if ((EndOf(partition, offset.TopicId) ?? remote?.Ends.Find(offset.TopicId, partition.Partition)) is { } end)
            {
                yield return new GroupOffsetReading(group, partition, Math.Max(0, end - offset.Offset.Value));
            }
        }

        // Request the end offsets for the next scrape. The request covers both consumer and share groups, because the actor forgets every
        // partition that it does not name.
        Dictionary<(Guid TopicId, int Partition), TopicPartition> elsewhere = [];
        foreach (var (_, partition, offset) in Committed.Concat(committedOffsets.OfShareGroups(published.ForClients)))
        {
            if (EndOf(partition, offset.TopicId) is null)
            {
                elsewhere[(offset.TopicId, partition.Partition)] = partition;
            }
        }

        remote?.Actor.Tell(new FindEnds(elsewhere), ActorRefs.NoSender);
    }

    /// <summary>Null if this node has no replica.</summary>
    private long? EndOf(TopicPartition partition, Guid topicId) =>
        directory.Find(partition) is { Metrics: { } metrics } route && route.TopicId == topicId ? metrics.HighWatermark : null;

    /// <summary>Deleting a damaged topic ends its alert.</summary>
    private int OpenDamage => node.Storage.Damage.Open.Count(each => !published.Current.IsHidden(each.TopicId));

    /// <summary>Whether this node leads the partition.</summary>
    private static bool IsLed(PartitionRoute route) => route is { Role: PartitionRole.Leader, IsOffline: false };

    private static PartitionCounts Count(IReadOnlyDictionary<TopicPartition, PartitionRoute> routes, ClusterImage image)
    {
        var counts = default(PartitionCounts);
        foreach (var (name, route) in routes)
        {
            if (route.IsOffline)
            {
                counts = counts with { Fenced = counts.Fenced + 1 };
            }
            else if (!IsLed(route))
            {
                counts = counts with { Followed = counts.Followed + 1 };
            }
            else
            {
                var partition = image.Topic(route.TopicId)?.Partition(name.Partition);
                var missing = partition is { Replicas.Length: > 1 }
                    ? partition.Replicas.Count(replica => !image.IsInSync(partition, replica))
                    : 0;
                var inSync = (partition?.Replicas.Length ?? 1) - missing;
                counts = counts with
                {
                    Led = counts.Led + 1,
                    UnderReplicated = counts.UnderReplicated + (missing > 0 ? 1 : 0),
                    UnderMinInSync = counts.UnderMinInSync + (missing > 0 && inSync < route.Settings.InSyncMin ? 1 : 0),
                };
            }
        }

        return counts;
    }

    private sealed record CachedCounts(
        IReadOnlyDictionary<TopicPartition, PartitionRoute> Routes, ClusterImage Image, PartitionCounts Counts);
}
