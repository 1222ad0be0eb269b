namespace ActorBroker.Client;

/// <summary>How many replicas must have a record before it counts as written.</summary>
public enum ProducerAcks : sbyte
{
    /// <summary>acks=all: on ActorBroker, a majority of the replicas and at least min.insync.replicas.</summary>
    All = -1,

    /// <summary>acks=0: a record counts as written once it is sent.</summary>
    None = 0,

    /// <summary>acks=1: only the leader, so a failover can lose the record.</summary>
    Leader = 1,
}
