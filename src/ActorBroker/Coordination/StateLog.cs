using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordination;

/// <summary>Writes a coordinator's records to its partition, and runs a callback when each write completes.</summary>
/// <remarks>Owner: the coordinator, which passes in the partition's replies. Writes only in one leader epoch.</remarks>
/// <param name="leader">The local partition actor, and that epoch.</param>
internal sealed class StateLog(
    TopicPartition partition, PartitionRoute leader, PartitionDirectory directory, TimeProvider clock, IActorRef coordinator)
{
    private readonly Dictionary<long, Action<StateWritten>> _writes = [];
    private readonly HashSet<long> _abandoned = [];
    private long _nextWrite;
    private bool _isSuspended;

    /// <summary>False if the partition is offline after a storage error, or the leader epoch has ended.</summary>
    public bool IsOpen => directory.FindLeader(partition) is { IsOffline: false } route && route.IsSameTerm(leader);

    public LeaderEpoch Epoch => leader.Epoch;

    /// <summary>Writes that were reported as failed are still in flight, and may yet be committed.</summary>
    public bool HasAbandonedWrites => _abandoned.Count > 0;

    private long Now => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void Tell(object message) => leader.Actor.Tell(message, coordinator);

    /// <param name="records">A null value deletes the key.</param>
    /// <param name="then">Receives whether the records were committed.</param>
    public void Write(IEnumerable<(byte[] Key, byte[]? Value)> records, Action<bool> then) =>
        Write(records, null, written => then(written.IsStored));

    /// <param name="transaction">The records' transaction, or null.</param>
    public void Write(IEnumerable<(byte[] Key, byte[]? Value)> records, BatchTransaction? transaction, Action<StateWritten> then)
    {
        var batch = new BatchWriter();
        if (transaction is not null)
        {
            (batch.IsTransactional, batch.ProducerId, batch.ProducerEpoch) = (true, transaction.ProducerId, transaction.ProducerEpoch);
        }

        foreach (var (key, value) in records)
        {
            batch.Add(Now, key, value);
        }

        Send(id => new Append(id, batch.ToLease(), Acks.All) { CurrentEpoch = leader.Epoch, Transaction = transaction }, then);
    }

    /// <summary>Ends a producer's transaction in the partition.</summary>
    public void End(long producerId, ReadOnlyMemory<byte> marker, Action<StateWritten> then) =>
        Send(id => new EndTransaction(id, producerId, marker, leader.Epoch), then);

    /// <summary>Completes a write.</summary>
    public void OnWritten(long id, StateWritten written)
    {
        _abandoned.Remove(id);
        if (_writes.Remove(id, out var then))
        {
            then(written);
        }
    }

    /// <summary>Fails the writes in flight, which may still reach the log, and all further ones until <see cref="Resume"/>.</summary>
    public void Abandon()
    {
        _isSuspended = true;
        foreach (var id in _writes.Keys.ToArray())
        {
            OnWritten(id, new StateWritten(Offset.None));
            _abandoned.Add(id);
        }
    }

    public void Resume()
    {
        _isSuspended = false;
        _abandoned.Clear();
    }

    private void Send(Func<RequestId, object> command, Action<StateWritten> then)
    {
        if (_isSuspended || !IsOpen)
        {
            then(new StateWritten(Offset.None));
            return;
        }

        var id = _nextWrite++;
        Tell(command(new RequestId(id, 0)));
        _writes[id] = then;
    }
}
