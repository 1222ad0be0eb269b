using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Gateway;
using ActorBroker.Groups;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Scrubbing;
using ActorBroker.Security;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Handlers.Configs;
using ActorBroker.Sessions.Transport;
using ActorBroker.Storage;
using ActorBroker.Topics;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker;

/// <summary>broker.* – documented in reference.conf, where the defaults are. Read once, at the start.</summary>
internal sealed record BrokerSettings(
    NodeId NodeId,
    string DataDir,
    string? Rack,
    KafkaSettings Kafka,
    SecuritySettings Security,
    GatewaySettings Gateway,
    string HttpHost,
    int HttpPort,
    bool HttpUsesTls,
    int HttpConnectionsMax,
    bool HttpHasConsole,
    bool HttpConsoleAllowsRemote,
    bool AutoCreateTopics,
    int DefaultPartitions,
    DefaultReplicationFactor DefaultReplicas,
    int PartitionsMax,
    int PartitionsTotalMax,
    TopicSettings TopicDefaults,
    PartitionSettings Partition,
    GroupSettings Groups,
    TransactionSettings Transactions,
    TimeSpan RetentionCheckInterval,
    int FlushThreads,
    CleanerSettings Cleaning,
    int OpenFilesMax,
    DiskSpaceSettings Space,
    ClusterLimits Cluster)
{
    /// <summary>The values of <see cref="TopicDefaults"/> in reference.conf.</summary>
    public TopicSettings BuiltInTopicDefaults { get; } = TopicSettings.ReadDefaults(new SettingsReader(NodeConfig.Defaults, "broker.log"));

    /// <summary>Whether the node records events and their causes.</summary>
    public bool KeepsEvents { get; init; }

    internal ObjectStoreSettings ObjectStore { get => field ?? ObjectStoreSettings.Default; init; }

    internal ClockSettings Clock { get; init; } = null!;

    internal ScrubSettings Scrub { get; init; } = null!;

    internal ProxySettings Proxy { get; init; } = new([], null, null);

    internal IngestSettings Ingest { get; init; } = null!;

    internal int EventLoops { get; init; }

    /// <summary>0 if the node has no shared log.</summary>
    internal long SharedLogBytes { get; init; }

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static BrokerSettings Read(Config config)
    {
        var at = new SettingsReader(config, "broker");
        var (topics, proxy) = (at.At("topics"), ProxySettings.Read(at.At("http")));
        var partitionsMax = topics.Count("partitions-max", 1, 1_000_000);
        var settings = new BrokerSettings(
            NodeId: new NodeId(at.Count("node-id", 0, int.MaxValue)),
            DataDir: at.Text("data-dir"),
            Rack: at.OptionalText("rack"),
            Kafka: KafkaSettings.Read(at.At("kafka")),
            Security: SecuritySettings.Read(at.At("security"), proxy.Origin),
            Gateway: GatewaySettings.Read(at.At("gateway")),
            HttpHost: at.At("http").Text("host"),
            HttpPort: at.At("http").Count("port", -1, 65535),
            HttpUsesTls: at.At("http").Flag("tls"),
            HttpConnectionsMax: at.At("http").Count("connections-max", 1, 100_000),
            HttpHasConsole: at.At("http").Flag("console"),
            HttpConsoleAllowsRemote: at.At("http").Flag("console-allow-remote"),
            AutoCreateTopics: topics.Flag("auto-create"),
            DefaultPartitions: topics.Count("default-partitions", 1, partitionsMax),
            DefaultReplicas: DefaultReplicationFactor.Read(topics),
            PartitionsMax: partitionsMax,
            PartitionsTotalMax: topics.Count("partitions-total-max", 1, 10_000_000),
            TopicDefaults: TopicSettings.ReadDefaults(at.At("log")),
            Partition: PartitionSettings.Read(at.At("partition")) with { Timing = RaftTiming.Read(at.At("raft")) },
            Groups: GroupSettings.Read(at.At("groups")),
            Transactions: TransactionSettings.Read(at.At("transactions")),
            RetentionCheckInterval: at.At("storage")
                .Duration("retention-check-interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)),
            FlushThreads: at.At("storage").Count("flush-threads", 1, 64),
            Cleaning: CleanerSettings.Read(at.At("storage")),
            OpenFilesMax: ReadOpenFilesMax(at.At("storage")),
            Space: DiskSpaceSettings.Read(at.At("storage")) with { KeepsReserve = at.Text("data-dir").Length > 0 },
            Cluster: ClusterLimits.Read(at.At("cluster")))
        {
            Proxy = proxy,
            Ingest = IngestSettings.Read(at.At("ingest")),
            Clock = ClockSettings.Read(at.At("clock")),
            EventLoops = ReadEventLoops(at.At("kafka")),
            SharedLogBytes = ReadSharedLogBytes(at.At("storage")),
            Scrub = ScrubSettings.Read(at.At("storage")),
            KeepsEvents = at.At("events").Flag("enabled"),
            ObjectStore = ObjectStoreSettings.Read(at.At("object-store")),
        };
        RequireSeeds(config);
        ValidateThreadCounts(config, at);
        ValidateSecurity(settings);
        if (config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false))
        {
            TlsSettings.RequireForAkka(settings.Security.Tls);
        }

        var kafka = settings.Kafka with
        {
            Described = [.. StaticNodeConfigs.Of(settings)],
            Groups = settings.Groups,
            TrashRetention = settings.Cluster.TrashRetention,
            DescriptorsMax = OpenFileLimit.LeftForConnections(
                settings.OpenFilesMax + settings.HttpConnectionsMax + (settings.Ingest.IsOn ? settings.Ingest.ConnectionsMax : 0),
                OpenFileLimit.Allowed ?? int.MaxValue),
        };
        return settings with { Kafka = kafka };
    }

    /// <summary>A dispatcher reads its settings for its first actor, when an error would fail a request instead of the start.</summary>
    private static void ValidateThreadCounts(Config config, SettingsReader at)
    {
        _ = at.At("storage").Count("ack-flush-threads", 1, 256);
        var paths = config.GetValue("broker").GetObject().Items.Keys.Where(name => name.EndsWith("-dispatcher", StringComparison.Ordinal))
            .Select(name => $"{name}.dedicated-thread-pool.thread-count");
        foreach (var path in paths.Where(path => config.HasPath($"broker.{path}")))
        {
            _ = at.Count(path, int.MinValue, int.MaxValue);
        }
    }

    /// <summary>Rejects an incomplete security configuration, which would only look secure.</summary>
    private static void ValidateSecurity(BrokerSettings settings)
    {
        var (listeners, security) = (settings.Kafka.Listeners, settings.Security);
        foreach (var listener in listeners)
        {
            var place = listener.Name.Length == 0 ? "broker.kafka" : $"broker.kafka.listeners.{listener.Name}";
            Require(
                !listener.IsTls || security.Tls is not null, "broker.security.certificate",
                $"is missing, and {place}.protocol requires TLS: name the PEM file with the node's certificate.");
            Require(
                listener.Certificates == ClientCertificates.None || security.Tls?.Authorities is not null,
                "broker.security.authorities",
                $"is missing, and {place}.client-certificates requires client certificates: name the PEM file with the CA that issues "
                    + "them.");
            Require(
                !listener.Mechanisms.Contains(SaslMechanisms.Token) || security.Authentication.Tokens is not null,
                "broker.security.oauth.keys",
                $"is missing, and {place}.mechanisms has {SaslMechanisms.Token}: configure the token issuer.");
        }

        Require(
            !settings.HttpUsesTls || security.Tls is not null, "broker.security.certificate",
            "is missing, and broker.http.tls is on: name the PEM file with the node's certificate.");
        Require(
            !settings.Ingest.UsesTls || security.Tls is not null, "broker.security.certificate",
            "is missing, and broker.ingest.tls is on: name the PEM file with the node's certificate.");
        Require(
            !security.Access.IsOn || listeners.Any(listener => listener.KnowsUsers),
            "broker.security.authorization",
            "is on, and no listener authenticates clients: configure a listener with protocol = sasl_ssl, or client-certificates = "
                + "required.");

        static void Require(bool holds, string key, string what)
        {
            if (!holds)
            {
                throw new SettingsException(key, $"{key} {what}");
            }
        }
    }

    private static int ReadEventLoops(SettingsReader at) =>
        at.Text("event-loops") == "auto" ? InlineCompletions.DefaultLoopCount : at.Count("event-loops", 1, 1024);

    private static int ReadOpenFilesMax(SettingsReader at) =>
        at.Text("open-files-max") == "auto" ? OpenFileLimit.Recommended : at.Count("open-files-max", OpenFileLimit.Minimum, 100_000_000);

    /// <summary>Validates the seeds, because a node that misread them would form a separate cluster.</summary>
    private static void RequireSeeds(Config config)
    {
        const string Seeds = "akka.cluster.seed-nodes";
        var example = $"akka.tcp://{NodeConfig.SystemName}@host:port";
        var seeds = config.GetValue(Seeds);
        if (!seeds.IsArray() && seeds.GetString() is { Length: > 0 } text)    // Akka does not report an empty list as an array
        {
            throw new SettingsException(Seeds, $"{Seeds} = {text} is not a list. Write [\"{example}\"].");
        }

        foreach (var seed in seeds.GetStringList())
        {
            if (!ActorPath.TryParseAddress(seed, out var address) || address.System != NodeConfig.SystemName || address.Host is null
                || address.Port is null)
            {
                throw new SettingsException(Seeds, $"{Seeds}: {seed} is not an address of a node. Write {example}.");
            }
        }
    }

    private static long ReadSharedLogBytes(SettingsReader storage) =>
        storage.Bytes("shared-log-size", 0, ByteSizes.GiB) is var bytes and (0 or >= Log.SharedLogWriter.FileBytesMin)
            ? bytes
            : throw storage.Wrong("shared-log-size", "is too small. Use at least 64k, or 0 for none");
}
