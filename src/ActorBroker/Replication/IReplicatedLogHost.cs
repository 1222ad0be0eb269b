using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Replication;

/// <summary>What a <see cref="ReplicatedLog"/> needs of the actor that owns it.</summary>
internal interface IReplicatedLogHost
{
    /// <summary>Whether elections and membership changes take no offsets.</summary>
    bool StoresControlInHardState => false;

    /// <summary>Makes the state durable, then calls <see cref="ReplicatedLog.Persisted"/>. The log must get no other input until
    /// then.</summary>
    void Persist(HardState state);

    /// <param name="records">The batches of an <see cref="AppendRequest"/>, otherwise null. The host disposes them.</param>
    void Send(RaftMessage message, BatchLease? records);

    /// <summary>How many bytes of records a follower may get now, a single larger batch excepted. 0: none, until the next
    /// heartbeat.</summary>
    int LimitRecords(ReplicaId to, int bytes) => bytes;

    /// <summary>Whether a read for a follower is put off because it would wait for the disk. The follower's next response repeats
    /// it.</summary>
    bool DefersRead(ReplicaId to, long from, int bytes) => false;

    /// <summary>Runs the flush off the actor's thread, then calls <see cref="ReplicatedLog.Flushed(FlushTicket)"/>.</summary>
    void Flush(FlushTicket ticket);

    /// <summary>The same in the shared log. It is called only for a log that was opened with one.</summary>
    void Flush(SharedFlush flush) => throw new NotSupportedException();

    /// <summary>The commit offset has advanced.</summary>
    void Committed(long end);

    /// <summary>The leader has sent a control batch that is no transaction marker.</summary>
    void ControlReceived(BatchView batch)
    {
    }

    void RoleChanged(RaftRole role, int epoch, ReplicaId? leader);

    /// <summary>Fetches the snapshot, if the log has one, resets the <see cref="PartitionLog"/> to the offset, and calls
    /// <see cref="ReplicatedLog.WasReset"/>. On failure it keeps the old log and calls
    /// <see cref="ReplicatedLog.ResetFailed"/>.</summary>
    /// <param name="epochBefore">The epoch of the record before the offset.</param>
    void ResetLog(ReplicaId leader, long startOffset, int epochBefore);

    /// <summary>Removes the records from an offset on, because the leader lacks them.</summary>
    void Truncate(PartitionLog log, Offset end, Removal reason);

    void SafetyViolated(string what);

    /// <summary>The group is no longer quiesced, and needs ticks again.</summary>
    void Unquiesced()
    {
    }
}
