using ActorBroker.Messages.Configuration;
using ActorBroker.Topics;

namespace ActorBroker;

/// <summary>Recognises Kafka's broker settings, and names their equivalents.</summary>
internal static class ServerProperties
{
    public const string NotNeeded = "not needed";

    /// <summary>Kafka's keys and our settings, each separated by ", ". <see cref="TopicSetting"/> has the other topic defaults.</summary>
    public static (string Kafka, string Equivalent)[] Equivalents =>
    [
        ("node.id, broker.id", "broker.node-id"),
        ("broker.rack", "broker.rack"),
        ("log.dirs, log.dir, metadata.log.dir", "broker.data-dir"),
        ("controller.quorum.voters, controller.quorum.bootstrap.servers, zookeeper.connect", "akka.cluster.seed-nodes"),
        ("listeners", "broker.kafka.host, broker.kafka.port, broker.kafka.listeners"),
        ("advertised.listeners", "broker.kafka.advertised-host, broker.kafka.advertised-port"),
        ("listener.security.protocol.map", "broker.kafka.protocol"),
        ("inter.broker.listener.name", "broker.kafka.listeners.peers"),
        ("max.connections", "broker.kafka.connections-max"),
        ("max.connections.per.ip", "broker.kafka.connections-per-address-max"),
        ("connections.max.idle.ms", "broker.kafka.idle-timeout"),
        ("socket.request.max.bytes", "broker.kafka.request-bytes-max"),
        ("queued.max.request.bytes", "broker.kafka.in-flight-bytes-total-max"),
        ("fetch.max.bytes", "broker.kafka.fetch-bytes-max"),
        ("max.incremental.fetch.session.cache.slots", "broker.kafka.fetch-sessions-max"),
        ("ssl.keystore.location", "broker.security.certificate, broker.security.certificate-key"),
        ("ssl.truststore.location", "broker.security.authorities"),
        ("ssl.client.auth", "broker.kafka.client-certificates"),
        ("ssl.principal.mapping.rules", "broker.security.certificate-user, broker.security.certificate-user-rules"),
        ("sasl.enabled.mechanisms", "broker.kafka.mechanisms"),
        ("sasl.oauthbearer.jwks.endpoint.url", "broker.security.oauth.keys"),
        ("sasl.oauthbearer.expected.issuer", "broker.security.oauth.issuer"),
        ("sasl.oauthbearer.expected.audience", "broker.security.oauth.audience"),
        ("sasl.oauthbearer.sub.claim.name", "broker.security.oauth.user-claim"),
        ("authorizer.class.name", "broker.security.authorization"),
        ("super.users", "broker.security.super-users"),
        ("auto.create.topics.enable", "broker.topics.auto-create"),
        ("num.partitions", "broker.topics.default-partitions"),
        ("default.replication.factor", "broker.topics.default-replication-factor"),
        ("min.insync.replicas", "broker.log.defaults.min.insync.replicas"),
        ("log.cleanup.policy", "broker.log.defaults.cleanup.policy"),
        ("message.max.bytes", "broker.log.batch-bytes-max"),
        ("log.retention.hours, log.retention.minutes, log.retention.ms", "broker.log.retention-age"),
        ("log.retention.bytes", "broker.log.retention-bytes"),
        ("log.segment.bytes", "broker.log.segment-bytes"),
        ("log.roll.hours, log.roll.ms", "broker.log.segment-age"),
        ("producer.id.expiration.ms", "broker.log.producer-expiry"),
        ("log.retention.check.interval.ms", "broker.storage.retention-check-interval"),
        ("log.cleaner.io.max.bytes.per.second", "broker.storage.compaction-rate"),
        ("log.cleaner.dedupe.buffer.size", "broker.storage.compaction-memory"),
        ("offsets.topic.num.partitions", "broker.groups.offsets-partitions"),
        ("offsets.retention.minutes", "broker.groups.offsets-retention"),
        ("offsets.retention.check.interval.ms", "broker.groups.offsets-retention-check-interval"),
        ("offset.metadata.max.bytes", "broker.groups.offset-metadata-bytes-max"),
        ("group.initial.rebalance.delay.ms", "broker.groups.initial-rebalance-delay"),
        ("group.min.session.timeout.ms", "broker.groups.session-timeout-min"),
        ("group.max.session.timeout.ms", "broker.groups.session-timeout-max"),
        ("group.max.size", "broker.groups.members-max"),
        ("group.consumer.session.timeout.ms", "broker.groups.consumer.session-timeout"),
        ("group.consumer.heartbeat.interval.ms", "broker.groups.consumer.heartbeat-interval-max"),
        ("group.consumer.assignors", "broker.groups.consumer.assignors"),
        ("group.share.record.lock.duration.ms", "broker.groups.share.record-lock-duration"),
        ("group.share.delivery.count.limit", "broker.groups.share.delivery-count-limit"),
        ("group.share.partition.max.record.locks", "broker.groups.share.record-locks-max"),
        ("group.share.session.timeout.ms", "broker.groups.share.session-timeout"),
        ("group.share.heartbeat.interval.ms", "broker.groups.share.heartbeat-interval"),
        ("group.share.assignment.interval.ms", "broker.groups.share.assignment-interval"),
        ("group.share.max.size", "broker.groups.share.members-max"),
        ("group.share.max.share.sessions", "broker.groups.share.sessions-max"),
        ("errors.deadletterqueue.topic.name.prefix", "broker.groups.share.dead-letter-prefix"),
        ("errors.deadletterqueue.auto.create.topics.enable", NotNeeded),
        ("transaction.state.log.num.partitions", "broker.transactions.state-partitions"),
        ("transaction.max.timeout.ms", "broker.transactions.timeout-max"),
        ("transactional.id.expiration.ms", "broker.transactions.id-expiry"),
        ("process.roles, controller.listener.names, inter.broker.protocol.version, replica.selector.class", NotNeeded),
        ("num.network.threads, num.io.threads, num.replica.fetchers, num.recovery.threads.per.data.dir", NotNeeded),
        ("offsets.topic.replication.factor, transaction.state.log.replication.factor, transaction.state.log.min.isr", NotNeeded),
    ];

    /// <returns>Null if the key has no equivalent, or is not one of Kafka's.</returns>
    public static string? EquivalentOf(string key) => Equivalents.FirstOrDefault(row => row.Kafka.Split(", ").Contains(key)).Equivalent
        ?? TopicSetting.All.Values.Where(setting => setting.BrokerName == key && !setting.IsIdle)
            .Select(setting => $"broker.log.defaults.{setting.Name}").FirstOrDefault();

    /// <summary>Describes a file that is not usable as HOCON. It never prints a value, because values include passwords.</summary>
    /// <returns>Null if the file is no <c>server.properties</c>.</returns>
    public static string? Explain(HoconSource file)
    {
        var keys = file.Text.Replace("\\\n", "", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(line => line[0] is not ('#' or '!'))
            .Select(line => line.Split(['=', ':'], 2) is [var key, var value] && !value.TrimStart().StartsWith('{') ? key.Trim() : "")
            .Distinct().ToArray();
        if (!keys.All(IsPropertyName) || !keys.Any(key => EquivalentOf(key) is { } ours && ours != key))
        {
            return null;
        }

        var width = keys.Max(key => key.Length);
        var rows = keys.Select(key => $"\n  {key.PadRight(width)}  {EquivalentOf(key) ?? Fallback(key)}");
        return $"{file.Name} looks like Kafka's server.properties, but a node reads HOCON. "
            + $"Use these settings instead (see docs/coming-from-kafka.md):{string.Concat(rows)}";
    }

    private static string Fallback(string key) => NodeConfig.Defaults.HasPath(key) ? key : "no known equivalent";

    private static bool IsPropertyName(string key) =>
        key.Split('.')
            .All(name => name.Length > 0 && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_'));
}
