using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor.Catalog;

/// <summary>The catalogue's checks of groups, transactions and dead letters.</summary>
internal static class ConsumerDefinitions
{
    public static readonly CheckDefinition RecordsMissed = new(
        "records-missed", Warning, "cli.md#groups-and-transactions",
        "A topic has deleted records before a group had read them. The group continues as its `auto.offset.reset` says.",
        """
        If a shortened retention removed them, `actorbroker trash restore TOPIC --as NEW` brings them back. Keep records longer, or read
        sooner. The finding ends when the group commits again, or with the reset that `actorbroker doctor` prints for a stopped group.
        """);

    public static readonly CheckDefinition OffsetPastEnd = new(
        "offset-past-end", Warning, "data-is-missing.md#offsets-that-are-used-again",
        "A group's committed offset is past the end of a partition, so it will skip the records that are written up to there.",
        """
        Stop its consumers, and move it back to the first lost offset with the `actorbroker groups reset-offsets` command that
        `actorbroker doctor` prints. Do this before you accept the alarm about the loss, which has that offset.
        """);

    public static readonly CheckDefinition NoConsumers = new(
        "nobody-reads", Advice, "cli.md#lag",
        """
        A group has unread records, but no members; the alert also fires if its members commit nothing. Retention may delete the records
        before they are read.
        """,
        """
        Start or repair its consumers; `actorbroker why group GROUP` shows their history. If you no longer need the group, run
        `actorbroker groups delete GROUP`.
        """)
    { Alerts = ["ConsumerGroupStands"] };

    public static readonly CheckDefinition IdleMembers = new(
        "idle-members", Advice, "cli.md#groups-and-transactions",
        "A group has more members than partitions, so some of them read nothing. No record is at risk.",
        """
        Unless they are standbys, run `actorbroker topics add-partitions TOPIC --total N`. This changes the partition of existing keys.
        """);

    public static readonly CheckDefinition RetriesUnread = new(
        "retries-unread", Warning, "delays-and-dead-letters.md#retry-topics",
        "No member of a group reads its retry topic, so its failed records wait there, and are not retried.",
        "Subscribe the consumers to `GROUP.retry` beside their other topics. `actorbroker groups describe GROUP` shows them.");

    public static readonly CheckDefinition NoDeadLetterTopic = new(
        "no-dead-letter-topic", Problem, "delays-and-dead-letters.md#retry-topics",
        "A group's dead-letter topic is missing, so its records cannot be retried.",
        """
        If it was deleted by mistake, run `actorbroker trash restore TOPIC`. Otherwise run `actorbroker topics create TOPIC --config
        retention.ms=-1`.
        """);

    public static readonly CheckDefinition DeadLetters = new(
        "dead-letters", Warning, "delays-and-dead-letters.md#dead-letters",
        """
        Records have failed in a consumer, a stream or a connector, and wait in a dead-letter topic. They are not lost, but their work
        is not done.
        """,
        """
        `actorbroker dead-letters list TOPIC --by-reason` shows why. Fix that, and run `actorbroker dead-letters replay TOPIC --all`.
        Unless the records are a consumer group's, name their source topic with `--to`.
        Do not replay the changes of a database, which would undo later ones: read their table again with `actorbroker connect snapshot
        NAME TABLE`, and delete the dead-letter topic. Give a file or HTTP source the corrected input instead.
        """);

    public static readonly CheckDefinition LongTransaction = new(
        "long-transaction", Warning, "cli.md#groups-and-transactions",
        "A transaction has been open for more than five minutes, and `read_committed` consumers cannot read past it.",
        """
        If its producer is stuck, run `actorbroker transactions abort ID`. That discards the records of the transaction, which were
        never committed.
        """);

    public static readonly CheckDefinition HangingTransaction = new(
        "hanging-transaction", Problem, "repair.md#transaction-markers",
        "A transaction is open in a partition, and no coordinator will end it. `read_committed` consumers cannot read past it.",
        """
        First start every replica that is down, because it may have the missing marker: see `docs/repair.md`. Otherwise run `actorbroker
        transactions hanging TOPIC --abort`, which discards the records of the transaction, even if it was committed.
        """);

    public static readonly CheckDefinition ShareWindowFull = new(
        "share-window-full", Warning, "share-groups.md#operating",
        "A share group waits for one unfinished record, and soon cannot take new ones from that partition. No record is lost.",
        """
        `actorbroker why group GROUP` shows its history. Have its consumer acknowledge, release or reject the record, or raise the lock
        window that the finding names.
        """);

    public static readonly CheckDefinition ShareDeadLetterTopic = new(
        "share-dead-letter-topic", Warning, "share-groups.md#dead-letters",
        """
        A share group's dead-letter topic cannot take its records. Failed records wait for it, and are not lost, but they fill the lock
        window.
        """,
        """
        If the topic has another purpose, name a different one in the group's `errors.deadletterqueue.topic.name`. Otherwise alter it with
        the command that `actorbroker doctor` prints.
        """);

    public static readonly CheckDefinition[] All =
    [
        RecordsMissed, OffsetPastEnd, NoConsumers, IdleMembers, RetriesUnread, NoDeadLetterTopic, DeadLetters, LongTransaction,
        HangingTransaction, ShareWindowFull, ShareDeadLetterTopic,
    ];
}
