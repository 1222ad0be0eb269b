using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor.Catalog;

/// <summary>The catalogue's checks of topics and their replicas.</summary>
internal static class TopicDefinitions
{
    public static readonly CheckDefinition Offline = new(
        "offline", Problem, "data-is-missing.md",
        "A partition has no leader, so it cannot be read or written. Its records are still on the disks of its replicas.",
        """
        Start the nodes that are down; `actorbroker topics describe TOPIC` names them. If all run, try `actorbroker topics repair
        TOPIC`. The last resort is `actorbroker topics elect TOPIC --accept-loss`, which keeps only what one replica has.
        """)
    { Alerts = ["BrokerPartitionsOffline"] };

    public static readonly CheckDefinition RecordsLost = new(
        "records-lost", Problem, "disaster-recovery.md#most-replicas-have-lost-their-data",
        """
        Most replicas of a partition have lost their data, so the rest may lack acknowledged records. The partition stays offline until
        you decide.
        """,
        """
        If the volumes still exist, mount them and restart their nodes. Otherwise run `actorbroker topics elect TOPIC --accept-loss` to
        continue with the records that are left, and rewind the groups that had read further.
        """);

    public static readonly CheckDefinition UnderReplicated = new(
        "under-replicated", Warning, "replication.md#the-isr",
        """
        A replica is offline or lagging, so new records have fewer copies, and one more fault can take the partition offline. During a
        reassignment this is only advice.
        """,
        """
        If the replica's node is down, start it, and the replica catches up by itself. `actorbroker topics describe TOPIC` shows which one
        is not in the ISR.
        """)
    { Alerts = ["BrokerPartitionsUnderReplicated"] };

    public static readonly CheckDefinition TooFewInSync = new(
        "too-few-in-sync", Problem, "replication.md#the-isr",
        """
        Fewer replicas are in sync than `min.insync.replicas` requires, so producers with `acks=all` are refused. No stored record is
        lost.
        """,
        """
        Start the nodes that are down, and repair any damage. If that takes too long, lower the setting with `actorbroker topics alter
        TOPIC --config min.insync.replicas=N`; new records then have fewer copies.
        """)
    { Alerts = ["BrokerProducersRefused"] };

    public static readonly CheckDefinition MinInSyncUnreachable = new(
        "min-in-sync-unreachable", Problem, "replication.md#the-isr",
        "A topic has fewer replicas than its `min.insync.replicas`, so records get fewer copies than you have asked for.",
        "Raise the replication factor, or lower the setting with `actorbroker topics alter TOPIC --config min.insync.replicas=N`.");

    public static readonly CheckDefinition MinInSyncAll = new(
        "min-in-sync-all", Warning, "replication.md#the-isr",
        "A topic needs all its replicas for a write with `acks=all`, so each restart of a node stops its producers.",
        "Require only a majority: for three replicas, run `actorbroker topics alter TOPIC --config min.insync.replicas=2`.");

    public static readonly CheckDefinition FewReplicas = new(
        "few-replicas", Warning, "cluster-operations.md#change-the-replication-factor",
        """
        A topic has fewer than three replicas, so it is unavailable while one of its nodes is down. With one replica, a lost disk takes
        its records.
        """,
        "Raise the replication factor with `actorbroker topics alter TOPIC --replication-factor 3 --wait`.");

    public static readonly CheckDefinition TooFewNodes = new(
        "too-few-nodes", Warning, "cluster-operations.md#add-a-node",
        "Partitions have fewer replicas than their replication factor, because no further node can take one.",
        "Start another node, or end a drain. The replicas are then added automatically, which `actorbroker cluster describe` shows.");

    public static readonly CheckDefinition LeaderNotPreferred = new(
        "leader-not-preferred", Advice, "replication.md#which-replica-leads",
        "Partitions are not led by their preferred replicas, so the load is uneven. No record is at risk.",
        "Elect the preferred leaders with `actorbroker topics elect TOPIC`.");

    public static readonly CheckDefinition MisplacedKeys = new(
        "misplaced-keys", Problem, "keys.md#keys-in-the-wrong-partition",
        """
        Keys are not in the partitions that the topic's partitioner gives them, so reads by key and conditional appends are refused. The
        records are intact.
        """,
        """
        Turn the index off with `actorbroker topics alter TOPIC --config key.index=false`, and on again as the finding says, which
        detects the partitioner. If none fits, copy the topic with one producer.
        """);

    public static readonly CheckDefinition UncheckedRecords = new(
        AlarmKinds.UncheckedRecords, Warning, "schema-validation.md#dead-letters",
        """
        A topic has stored dead letters without the schema validation that its consumers may rely on. No record is lost.
        """,
        """
        `actorbroker alarms list` names the topic and the setting to change. Change it, check the records that were written meanwhile,
        and run `actorbroker alarms accept ID`.
        """)
    { Alerts = ["BrokerRecordsUnchecked"] };

    public static readonly CheckDefinition SchemaViolations = new(
        "schema-violations", Warning, "schema-validation.md#what-producers-see",
        """
        In the last ten minutes, producers have sent records that fail schema validation. Depending on the topic, they were rejected or
        stored.
        """,
        """
        Correct the producer or the schema, and send the rejected records again. `actorbroker lineage TOPIC` shows the producers and a
        sample of each.
        """)
    { Alerts = ["SchemaViolations"] };

    public static readonly CheckDefinition ValidationUnavailable = new(
        "validation-unavailable", Warning, "schema-validation.md#the-registry",
        "A node cannot validate records. Producers retry, unless the topic only warns: then the records are stored unchecked.",
        """
        Check with `actorbroker doctor` that the topic `__schemas` has a leader, and look in the node's log for a schema that is too
        costly.
        """)
    { Alerts = ["SchemaValidationUnavailable"], IsReportedByDoctor = false };

    public static readonly CheckDefinition[] All =
    [
        Offline, RecordsLost, UnderReplicated, TooFewInSync, MinInSyncUnreachable, MinInSyncAll, FewReplicas, TooFewNodes,
        LeaderNotPreferred, MisplacedKeys, UncheckedRecords, SchemaViolations, ValidationUnavailable,
    ];
}
