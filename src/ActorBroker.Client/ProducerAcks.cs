namespace ActorBroker.Client;

/// <summary>How many replicas must have a record before it counts as written.</summary>
public enum ProducerAcks : sbyte
{
    /// <summary>All in-sync ones: what is acknowledged survives as long as one of them does.</summary>
    All = -1,

    /// <summary>None, and nobody answers: a record counts when it is sent.</summary>
    None = 0,

    /// <summary>The leader's log has it.</summary>
    Leader = 1,
}
