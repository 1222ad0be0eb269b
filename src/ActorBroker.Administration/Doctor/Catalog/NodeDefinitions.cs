using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor.Catalog;

/// <summary>The catalogue's checks of nodes and the links between them.</summary>
internal static class NodeDefinitions
{
    private const string RepairLink =
        """
        Repair the network or the firewall between the two nodes, at the address that `actorbroker doctor` names. They then reconnect by
        themselves.
        """;

    private const string RenewCertificate =
        "Replace the files that `broker.security.certificate` and `broker.security.certificate-key` name. The running node reloads them.";

    public static readonly CheckDefinition NoMetadataLeader = new(
        "no-metadata-leader", Problem, "disaster-recovery.md#most-nodes-are-lost",
        """
        No record is lost, and partitions that have a leader keep working. Topics cannot be changed, and replicas cannot be reassigned.
        """,
        """
        Start the nodes that are down, until a majority runs. Only if their disks are gone for good, run `actorbroker-node
        force-new-quorum` on the node that is left.
        """)
    { Alerts = ["BrokerMetadataWithoutLeader"] };

    public static readonly CheckDefinition NodeAway = new(
        "node-away", Problem, "cluster-operations.md#decommission-a-lost-node",
        """
        A node is offline. Replicated partitions keep their records and have failed over, but one more fault can take them offline.
        Partitions whose only replica is there are unavailable.
        """,
        """
        Start the node with its data directory. In Kubernetes, look for a pod that is pending or gone. If the node will not return, run
        `actorbroker cluster decommission NODE --wait`, which refuses if that would lose records.
        """)
    { Alerts = ["BrokerNodeDown", "BrokerNodeMissing"] };

    public static readonly CheckDefinition NodeSilent = new(
        "node-silent", Problem, "deployment.md#advertised-addresses",
        """
        The cluster counts a node as online, but this client cannot reach it. No record is lost, but clients on the same network cannot
        use the partitions that it leads.
        """,
        """
        If the node has just stopped, start it. Otherwise compare the address in `actorbroker cluster nodes` with the one that clients
        can reach, and correct `broker.kafka.advertised-host` and `broker.kafka.advertised-port`.
        """);

    public static readonly CheckDefinition ClusterMissing = new(
        "cluster-missing", Problem, "monitoring.md#endpoints",
        "Prometheus finds no node of a cluster, so no other alert can fire. This says nothing about the records.",
        """
        Run `actorbroker doctor`. If it connects, repair the service discovery; otherwise start the nodes. If you have removed the
        cluster on purpose, silence the alert for a day.
        """)
    { Alerts = ["BrokerClusterMissing"], IsReportedByDoctor = false };

    public static readonly CheckDefinition NodeDraining = new(
        "node-draining", Advice, "cluster-operations.md#drain-a-running-node",
        "A node is handing its replicas to other nodes. It keeps those that no other node can take.",
        """
        Wait with `actorbroker cluster drain NODE --wait`. If no other node can take the replicas, start one, or end the drain with
        `--undo`.
        """);

    public static readonly CheckDefinition NodeDrained = new(
        "node-drained", Advice, "cluster-operations.md#drain-a-running-node",
        "A drained node holds no replicas, and gets no new ones.",
        "Stop and decommission it, or return it to service with `actorbroker cluster drain NODE --undo`.");

    public static readonly CheckDefinition TwoNodes = new(
        "two-nodes", Advice, "sizing.md#nodes",
        "Two nodes have no majority when one is down, so each restart makes replicated partitions unavailable. No record is lost.",
        "Start a third node with the same seeds, and see it join with `actorbroker cluster nodes`.");

    public static readonly CheckDefinition UpgradePending = new(
        "upgrade-pending", Advice, "upgrading.md#finalize",
        "The nodes still write the format of the earlier release, so you can roll back. New features stay off.",
        """
        When all nodes run the new release and you no longer need a rollback, run `actorbroker cluster upgrade finalize`. This cannot be
        undone.
        """)
    { Alerts = ["BrokerUpgradeNotFinalized"] };

    public static readonly CheckDefinition KafkaLinkBroken = new(
        "kafka-link-broken", Warning, "cluster-operations.md#broken-links",
        """
        A running node cannot reach the Kafka port of another. No record is lost. A third node relays the traffic; if none can,
        replication between the two stalls, and this is a problem.
        """,
        RepairLink)
    { Alerts = ["BrokerLinkBroken"] };

    public static readonly CheckDefinition AkkaLinkBroken = new(
        "akka-link-broken", Warning, "cluster-operations.md#broken-links",
        "A running node cannot reach the Akka port of another. No record is lost, and the other nodes pass on its membership gossip.",
        RepairLink);

    public static readonly CheckDefinition WrongClock = new(
        "clock", Warning, "clocks.md#finding-a-wrong-clock",
        """
        A node's clock is skewed or has jumped. No record is lost, because deletions by age wait for a time that the node trusts.
        Delayed records may come late.
        """,
        """
        Repair the machine's time synchronization (NTP). If the new time is right, wait: a single node accepts a jump after
        `broker.clock.jump-delay`.
        """)
    { Alerts = ["BrokerClockSuspect"] };

    public static readonly CheckDefinition SettingsDiffer = new(
        TrashNames.SettingsDiffer, Warning, "data-is-missing.md#settings-that-delete",
        """
        Nodes disagree on a setting that deletes records. The value that keeps more applies on all of them, so nothing is lost, but
        disks may fill.
        """,
        "Put the same value into the file of every node, and restart those that you have changed, one at a time.");

    public static readonly CheckDefinition Unsecured = new(
        "open-to-strangers", Warning, "security.md#secure-a-new-cluster",
        "Any client on the network can read, write and delete all records, without authentication or encryption.",
        """
        For a cluster that is in use, follow "Secure a running cluster" in `docs/security.md`. Otherwise generate certificates and settings
        with `actorbroker security init closed --node HOST`, and restart the nodes with them.
        """);

    public static readonly CheckDefinition CertificateExpiring = new(
        CertificateNotices.Expiring, Warning, "security.md#renew-or-add-a-certificate",
        "A node's TLS certificate expires within three weeks. After that, clients and nodes cannot connect to it. No record is lost.",
        RenewCertificate)
    { Alerts = ["BrokerCertificateExpiring"] };

    public static readonly CheckDefinition CertificateExpired = new(
        CertificateNotices.Expired, Problem, "security.md#renew-or-add-a-certificate",
        "A node's TLS certificate has expired, so new connections to it fail. No record is lost.",
        RenewCertificate);

    public static readonly CheckDefinition MemoryWait = new(
        "memory-wait", Warning, "sizing.md#memory",
        "Requests have waited for buffer memory for five minutes, so clients are slowed down. No record is lost.",
        """
        Raise `broker.kafka.in-flight-bytes-total-max` for requests or `broker.kafka.reply-bytes-total-max` for responses, or add a
        node.
        """)
    { Alerts = ["BrokerClientsWaitForMemory"], IsReportedByDoctor = false };

    public static readonly CheckDefinition SlowProduce = new(
        "slow-produce", Warning, "monitoring.md#metrics",
        "More than one in a hundred produce requests takes over a second. No acknowledged record is lost, but producers may time out.",
        "Run `actorbroker doctor` to find a slow disk or a lagging replica, and `actorbroker top` to find an overloaded node.")
    { Alerts = ["BrokerProduceSlow"], IsReportedByDoctor = false };

    public static readonly CheckDefinition NotChecked = new(
        Diagnosis.NotChecked, Advice, "troubleshooting.md#doctor",
        "A check could not run, so its faults may be present without being reported.",
        "Fix the cause that the finding names, usually a node that is down or a missing permission.");

    public static readonly CheckDefinition[] All =
    [
        NoMetadataLeader, NodeAway, NodeSilent, ClusterMissing, NodeDraining, NodeDrained, TwoNodes, UpgradePending, KafkaLinkBroken,
        AkkaLinkBroken, WrongClock, SettingsDiffer, Unsecured, CertificateExpiring, CertificateExpired, MemoryWait, SlowProduce, NotChecked,
    ];
}
