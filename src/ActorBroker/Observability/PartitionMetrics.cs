using ActorBroker.Log;

namespace ActorBroker.Observability;

/// <summary>A partition's metrics, readable without messaging its actor, which may be passivated.</summary>
/// <remarks>Written by the partition's actor, or by its host while it is passivated. Read from any thread; the values are not an atomic
/// snapshot.</remarks>
internal sealed class PartitionMetrics(TopicTraffic traffic)
{
    private long _end;
    private long _highWatermark;
    private long _bytes;
    private long _waiting;
    private long _remoteBytes;
    private long _keyIndexLag;
    private long _replicaLag = -1;

    public TopicTraffic Traffic => traffic;

    /// <summary>The log start offset, which includes the records in the object store; −1 until it is known.</summary>
    public long Start
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = -1;

    public long End => Volatile.Read(ref _end);

    public long HighWatermark => Volatile.Read(ref _highWatermark);

    /// <summary>The size of the log segments.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The slowest follower's lag in records, as the leader sees it; −1 without followers.</summary>
    public long ReplicaLag
    {
        get => Volatile.Read(ref _replicaLag);
        set => Volatile.Write(ref _replicaLag, value);
    }

    /// <summary>Delayed records that are not due yet.</summary>
    public long Waiting
    {
        get => Volatile.Read(ref _waiting);
        set => Volatile.Write(ref _waiting, value);
    }

    /// <summary>The size of the batches in the object store.</summary>
    public long RemoteBytes
    {
        get => Volatile.Read(ref _remoteBytes);
        set => Volatile.Write(ref _remoteBytes, value);
    }

    /// <summary>The committed offsets that the replica's key index has yet to cover.</summary>
    public long KeyIndexLag
    {
        get => Volatile.Read(ref _keyIndexLag);
        set => Volatile.Write(ref _keyIndexLag, value);
    }

    /// <summary>False for a linked topic, whose transactions are ended by its source's coordinators.</summary>
    public bool HasOpenTransaction
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Update(PartitionLog log) => Update(log.Offsets.End, log.Offsets.HighWatermark, log.SizeInBytes);

    public void Update(Offset end, Offset highWatermark, long bytes)
    {
        Volatile.Write(ref _end, end.Value);
        Volatile.Write(ref _highWatermark, highWatermark.Value);
        Volatile.Write(ref _bytes, bytes);
    }
}
