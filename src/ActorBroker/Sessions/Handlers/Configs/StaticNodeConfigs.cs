using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>A node's startup settings under Kafka's names. Each one's documentation names the setting that it comes from.</summary>
internal static class StaticNodeConfigs
{
    private const string NotConfigurable = "Not configurable.";

    public static IEnumerable<NodeSetting> Of(BrokerSettings settings) =>
    [
        .. Network(settings.Kafka),
        Int("num.network.threads", settings.EventLoops, "broker.kafka.event-loops"),
        .. Coordinators(settings),
        Text("authorizer.class.name", settings.Security.Access.IsOn ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer" : "",
            "The authorizer whose semantics apply; empty while broker.security.authorization is off."),
        Text("super.users", string.Join(';', settings.Security.Access.SuperUsers.Order(StringComparer.Ordinal)),
            "broker.security.super-users and broker.security.administrators"),
        Text("delete.topic.enable", "true", NotConfigurable) with { Type = TopicSettingType.Boolean },
        Text("log.cleaner.enable", "true", NotConfigurable) with { Type = TopicSettingType.Boolean },
        List("process.roles", ["broker", "controller"], NotConfigurable),
        Long("log.retention.check.interval.ms", settings.RetentionCheckInterval, "broker.storage.retention-check-interval"),
        Int("producer.id.expiration.ms", settings.TopicDefaults.ProducerExpiry, "broker.log.producer-expiry"),
    ];

    /// <summary>An entry of <c>listeners</c> or <c>advertised.listeners</c>.</summary>
    public static string Endpoint(ListenerSettings? listener, string host, int port) =>
        $"{NameOf(listener)}://{new ListenerAddress("", host == "*" ? "" : host, port)}";

    public static NodeSetting Int(string name, double value, string source) =>
        Text(name, int.CreateSaturating(value).ToString(CultureInfo.InvariantCulture), source) with { Type = TopicSettingType.Int };

    private static IEnumerable<NodeSetting> Network(KafkaSettings kafka) =>
    [
        Text("listeners", string.Join(',', kafka.Listeners.Select(each => Endpoint(each, each.Host, each.Port))),
            "broker.kafka.host, port and listeners"),
        Text("listener.security.protocol.map", string.Join(',', kafka.Listeners.Select(each => $"{NameOf(each)}:{ProtocolOf(each)}")),
            "broker.kafka.protocol"),
        List("sasl.enabled.mechanisms", kafka.Listeners.SelectMany(each => each.Mechanisms).Distinct(), "broker.kafka.mechanisms"),
        Long("connections.max.idle.ms", kafka.IdleTimeout, "broker.kafka.idle-timeout"),
        Long("connections.max.reauth.ms", TimeSpan.Zero, "Only OAUTHBEARER sessions expire, with their tokens."),
        Int("max.connections", kafka.ConnectionsMax, "broker.kafka.connections-max"),
        Int("max.connections.per.ip", kafka.ConnectionsPerAddressMax ?? int.MaxValue, "broker.kafka.connections-per-address-max"),
        Int("socket.request.max.bytes", kafka.RequestBytesMax, "broker.kafka.request-bytes-max"),
        Int("fetch.max.bytes", kafka.FetchBytesMax, "broker.kafka.fetch-bytes-max"),
        Int("max.incremental.fetch.session.cache.slots", kafka.FetchSessionsMax, "broker.kafka.fetch-sessions-max"),
    ];

    private static IEnumerable<NodeSetting> Coordinators(BrokerSettings settings) =>
    [
        Int("offsets.topic.num.partitions", settings.Groups.OffsetsPartitions, "broker.groups.offsets-partitions"),
        new(UpgradeNames.AutoFinalize, settings.Cluster.AutoFinalize ? "true" : "false", ConfigSource.StaticNode, TopicSettingType.Boolean,
            "broker.cluster.auto-finalize"),
        Int("offsets.retention.minutes", settings.Groups.OffsetsRetention.TotalMinutes, "broker.groups.offsets-retention"),
        Int("offset.metadata.max.bytes", settings.Groups.OffsetMetadataBytesMax, "broker.groups.offset-metadata-bytes-max"),
        Int("group.initial.rebalance.delay.ms", settings.Groups.InitialRebalanceDelay, "broker.groups.initial-rebalance-delay"),
        Int("group.min.session.timeout.ms", settings.Groups.SessionTimeoutMin, "broker.groups.session-timeout-min"),
        Int("group.max.session.timeout.ms", settings.Groups.SessionTimeoutMax, "broker.groups.session-timeout-max"),
        Int("group.max.size", settings.Groups.MembersMax, "broker.groups.members-max"),
        Int("group.consumer.assignment.interval.ms", 0, "Only groups can change it, with consumer.assignment.interval.ms."),
        Int("group.consumer.session.timeout.ms", settings.Groups.Consumers.SessionTimeout, "broker.groups.consumer.session-timeout"),
        List("group.consumer.assignors", settings.Groups.Consumers.Assignors, "broker.groups.consumer.assignors"),
        List("group.coordinator.rebalance.protocols", ["classic", "consumer"], NotConfigurable),
        Int("transaction.max.timeout.ms", settings.Transactions.TimeoutMax, "broker.transactions.timeout-max"),
        Int("transaction.state.log.num.partitions", settings.Transactions.StatePartitions, "broker.transactions.state-partitions"),
        Int("transactional.id.expiration.ms", settings.Transactions.IdExpiry, "broker.transactions.id-expiry"),
    ];

    private static string NameOf(ListenerSettings? listener) =>
        listener is { Name.Length: > 0 } ? listener.Name.ToUpperInvariant() : ProtocolOf(listener);

    private static string ProtocolOf(ListenerSettings? listener) => (listener?.Protocol ?? ListenerProtocol.Plaintext) switch
    {
        ListenerProtocol.Plaintext => "PLAINTEXT",
        ListenerProtocol.Ssl => "SSL",
        ListenerProtocol.SaslPlaintext => "SASL_PLAINTEXT",
        ListenerProtocol.SaslSsl => "SASL_SSL",
    };

    private static NodeSetting Int(string name, TimeSpan value, string source) => Int(name, value.TotalMilliseconds, source);

    private static NodeSetting Long(string name, TimeSpan value, string source) =>
        Text(name, ((long)value.TotalMilliseconds).ToString(CultureInfo.InvariantCulture), source) with { Type = TopicSettingType.Long };

    private static NodeSetting List(string name, IEnumerable<string> items, string source) =>
        Text(name, string.Join(',', items), source) with { Type = TopicSettingType.List };

    private static NodeSetting Text(string name, string value, string source) =>
        new(name, value, ConfigSource.StaticNode, TopicSettingType.Text, source);
}
