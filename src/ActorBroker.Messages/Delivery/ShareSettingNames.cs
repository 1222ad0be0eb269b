namespace ActorBroker.Messages.Delivery;

/// <summary>Names of a share group's settings. They are stored on the cluster, under the config resource type GROUP.</summary>
public static class ShareSettingNames
{
    /// <summary>Where the group starts in a topic: <c>latest</c>, <c>earliest</c> or <c>by_duration:PT1H</c>. By default, the topic's first
    /// member decides: the .NET consumer starts at the earliest record, and Kafka's clients at the end.</summary>
    public const string OffsetReset = "share.auto.offset.reset";

    /// <summary><c>read_committed</c> (default) or <c>read_uncommitted</c>.</summary>
    public const string IsolationLevel = "share.isolation.level";

    /// <summary>How long a member holds a record without acknowledging or renewing it: 1,000 to 3,600,000 ms.</summary>
    public const string LockDuration = "share.record.lock.duration.ms";

    /// <summary>Deliveries after which a record is dead-lettered: 2 to 25.</summary>
    public const string DeliveryLimit = "share.delivery.count.limit";

    /// <summary>The lock window of a partition, in offsets from its first unfinished record: 100 to 10,000.</summary>
    public const string LocksMax = "share.partition.max.record.locks";

    /// <summary>Whether members may renew their locks. Default: true.</summary>
    public const string RenewEnabled = "share.renew.acknowledge.enable";

    /// <summary>A member without a heartbeat for this long is removed: 1,000 to 1,800,000 ms.</summary>
    public const string SessionTimeout = "share.session.timeout.ms";

    /// <summary>Time between heartbeats: 100 to 15,000 ms.</summary>
    public const string HeartbeatInterval = "share.heartbeat.interval.ms";

    /// <summary>Shortest time between two assignments: 0 to 15,000 ms.</summary>
    public const string AssignmentInterval = "share.assignment.interval.ms";

    /// <summary>
    /// The wait before a record's second delivery, doubled for each later one: 0 to 86,400,000 ms. With the default, −1, a record
    /// that fails in the .NET consumer waits one second and then four times as long each time, and one that fails in Kafka's clients does
    /// not wait. Not in Kafka.
    /// </summary>
    public const string Backoff = "share.redelivery.backoff.ms";

    /// <summary>The upper limit of the growing <c>Backoff</c>: 0 to 86,400,000 ms. Not in Kafka.</summary>
    public const string BackoffMax = "share.redelivery.backoff.max.ms";

    /// <summary>
    /// <c>none</c> (default), or <c>key</c>: a record waits until the earlier ones with its key are finished. Not in Kafka.
    /// </summary>
    public const string Ordering = "share.ordering";

    /// <summary>The topic for rejected and exhausted records. If unset or empty, <c>dlq.GROUP</c>. The broker creates it.</summary>
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary>Whether a dead letter contains the record (default), or only refers to it.</summary>
    public const string DeadLetterCopy = "errors.deadletterqueue.copy.record.enable";

    /// <summary>A setting of the dead-letter topic, not of the group. Share groups write only to topics where it is true.
    /// Such a topic keeps its records unless it has a retention of its own.</summary>
    public const string AcceptsDeadLetters = "errors.deadletterqueue.group.enable";
}
