using ActorBroker.Log;

namespace ActorBroker.Observability;

/// <summary>A partition of this node in numbers, for whoever wants to see them without asking its actor, which may sleep.</summary>
/// <remarks>Written by the partition's actor, or by its host while there is none; read from any thread. The numbers are those of one moment or the next.</remarks>
internal sealed class PartitionFigures(TopicTraffic traffic)
{
    private long _end;
    private long _highWatermark;
    private long _bytes;
    private long _waiting;
    private long _remoteBytes;
    private long _replicaLag = -1;

    public TopicTraffic Traffic => traffic;

    public long End => Volatile.Read(ref _end);

    public long HighWatermark => Volatile.Read(ref _highWatermark);

    /// <summary>Of the log's segments.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Records that the follower lacks which is most behind, as the leader sees it; −1 where there is none.</summary>
    public long ReplicaLag
    {
        get => Volatile.Read(ref _replicaLag);
        set => Volatile.Write(ref _replicaLag, value);
    }

    /// <summary>Records whose time has not come.</summary>
    public long Waiting
    {
        get => Volatile.Read(ref _waiting);
        set => Volatile.Write(ref _waiting, value);
    }

    /// <summary>Of the batches in the object store.</summary>
    public long RemoteBytes
    {
        get => Volatile.Read(ref _remoteBytes);
        set => Volatile.Write(ref _remoteBytes, value);
    }

    public void Show(PartitionLog log) => Show(log.Offsets.End, log.Offsets.HighWatermark, log.SizeInBytes);

    public void Show(Offset end, Offset highWatermark, long bytes)
    {
        Volatile.Write(ref _end, end.Value);
        Volatile.Write(ref _highWatermark, highWatermark.Value);
        Volatile.Write(ref _bytes, bytes);
    }
}
