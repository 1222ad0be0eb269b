namespace ActorBroker.Client;

/// <summary>The partition assignment strategy, compatible with Kafka's. A group uses the one that most members prefer; in a classic group,
/// all must support it.</summary>
public enum GroupAssignor
{
    /// <summary>The broker's default: uniform and sticky. In a classic group, <see cref="Range"/>.</summary>
    Automatic,

    /// <summary>Gives each member a range of each topic's partitions. Topics with equal partition counts are co-partitioned.</summary>
    Range,

    /// <summary>Assigns partitions in turn. If all members have the same subscription, their partition counts differ by at most
    /// one.</summary>
    RoundRobin,
}
