namespace ActorBroker.Client;

/// <summary>The partition assignment strategy, compatible with Kafka's. A group uses the one that most members prefer; in a classic group,
/// all must support it.</summary>
public enum GroupAssignor
{
    /// <summary>The broker's default: uniform and sticky. In a classic group, <see cref="Range"/>.</summary>
    Automatic,

    /// <summary>Of each topic, each member gets a range of partitions. Partitions of the same number in topics of the same size meet in
    /// one member.</summary>
    Range,

    /// <summary>Partitions are dealt one by one: members have numbers of partitions that differ by at most one, if they all subscribe to the
    /// same topics.</summary>
    RoundRobin,
}
