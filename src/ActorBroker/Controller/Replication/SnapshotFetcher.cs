using System.Buffers;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Controller.Replication;

/// <summary>Fetches the metadata snapshot from the leader, part by part.</summary>
/// <remarks>Owner: the controller.</remarks>
/// <param name="done">Called after each fetch with the requested end offset and the snapshot; null if the fetch failed.</param>
internal sealed class SnapshotFetcher(Action<ReplicaId, FetchSnapshotPart> send, Func<TimeSpan> now, Action<long, MetadataSnapshot?> done)
{
    public const int PartBytes = ByteSizes.MiB;
    private const int BytesMax = 512 * ByteSizes.MiB;
    private const int TriesMax = 10;
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly ArrayBufferWriter<byte> _received = new();
    private Guid _clusterId;
    private ReplicaId _leader;
    private long _endOffset = -1;
    private TimeSpan _requestedAt;
    private int _tries;

    public bool IsFetching => _endOffset >= 0;

    public void Begin(Guid clusterId, ReplicaId leader, long endOffset)
    {
        (_clusterId, _leader, _endOffset, _tries) = (clusterId, leader, endOffset, 0);
        _received.ResetWrittenCount();
        RequestPart();
    }

    /// <summary>Retries a request that got no response.</summary>
    public void OnTick()
    {
        if (!IsFetching || now() - _requestedAt < RetryAfter)
        {
            return;
        }

        if (_tries++ < TriesMax)
        {
            RequestPart();
        }
        else
        {
            End(null);
        }
    }

    public void OnPart(SnapshotPart part)
    {
        if (part.EndOffset != _endOffset || part.Position != _received.WrittenCount)
        {
            return;
        }

        if (part.Total is <= 0 or > BytesMax || part.Bytes.Length == 0 || part.Position + part.Bytes.Length > part.Total)
        {
            End(null);
            return;
        }

        _received.Write(part.Bytes);
        if (_received.WrittenCount < part.Total)
        {
            _tries = 0;
            RequestPart();
        }
        else
        {
            End(Received());
        }
    }

    private MetadataSnapshot? Received()
    {
        try
        {
            var snapshot = MetadataSnapshot.Read(_received.WrittenSpan, "the leader's snapshot");
            return snapshot.EndOffset == _endOffset ? snapshot : null;
        }
        catch (LogCorruptException)
        {
            return null;
        }
    }

    private void End(MetadataSnapshot? snapshot)
    {
        var wanted = _endOffset;
        _endOffset = -1;
        _received.ResetWrittenCount();
        done(wanted, snapshot);
    }

    private void RequestPart()
    {
        _requestedAt = now();
        send(_leader, new FetchSnapshotPart(_clusterId, _endOffset, _received.WrittenCount));
    }
}
