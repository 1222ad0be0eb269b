using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>What a <see cref="ReplicatedLog"/> needs of the actor that owns it.</summary>
internal interface IReplicatedLogHost
{
    /// <summary>Whether elections and membership changes take no offsets. Every replica of the group must support that.</summary>
    bool StoresControlInHardState => false;

    /// <summary>Makes the state durable, then calls <see cref="ReplicatedLog.Persisted"/>; until then tells the log nothing else.</summary>
    void Persist(HardState state);

    /// <param name="records">Batches of an <see cref="AppendRequest"/>, null with everything else. The host disposes them.</param>
    void Send(RaftMessage message, BatchLease? records);

    /// <summary>How many bytes of records a follower may get now, a single larger batch excepted. 0: none, until the next heartbeat.</summary>
    int LimitRecords(ReplicaId to, int bytes) => bytes;

    /// <summary>Runs the flush off the actor's thread, then calls <see cref="ReplicatedLog.Flushed"/>.</summary>
    void Flush(FlushTicket ticket);

    /// <summary>Everything before here is committed.</summary>
    void Committed(long end);

    void RoleChanged(RaftRole role, int epoch, ReplicaId? leader);

    /// <summary>Fetches what stands for the records before an offset, if anything does, has the <see cref="PartitionLog"/> begin anew there, and calls
    /// <see cref="ReplicatedLog.StartedOver"/>; or <see cref="ReplicatedLog.StartOverFailed"/>, with the old log as it was.</summary>
    /// <param name="epochBefore">Of the record before the offset.</param>
    void StartOver(ReplicaId leader, long startOffset, int epochBefore);

    void SafetyViolated(string what);

    /// <summary>It was quiet, and needs ticks again.</summary>
    void Woke()
    {
    }
}
