using ActorBroker.Cluster;

namespace ActorBroker.Controller.Replication;

/// <summary>Serves the metadata snapshot in parts to the <see cref="SnapshotFetcher"/> of a node whose log is too far behind.</summary>
/// <remarks>Owner: the controller.</remarks>
internal sealed class SnapshotServer
{
    private MetadataSnapshot? _snapshot;
    private byte[] _bytes = [];

    /// <param name="snapshot">The latest snapshot; null if none exists or the requester is from another cluster.</param>
    public SnapshotPart PartOf(MetadataSnapshot? snapshot, FetchSnapshotPart request)
    {
        if (snapshot is null || snapshot.EndOffset != request.EndOffset)
        {
            return new SnapshotPart(request.EndOffset, request.Position, 0);
        }

        if (!ReferenceEquals(snapshot, _snapshot))
        {
            (_snapshot, _bytes) = (snapshot, snapshot.ToBytes());
        }

        var from = Math.Clamp(request.Position, 0, _bytes.Length);
        var part = _bytes.AsSpan(from, Math.Min(SnapshotFetcher.PartBytes, _bytes.Length - from)).ToArray();
        return new SnapshotPart(request.EndOffset, request.Position, _bytes.Length) { Bytes = part };
    }
}
