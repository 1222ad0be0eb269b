using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Storage;

namespace ActorBroker.Restore;

/// <summary>Keeps a cluster that has gone back in time from changing its object store, which may hold the only copy of the newer data.
/// </summary>
/// <remarks>Any thread. Only a restart can take a node back in time, so one successful comparison is enough.</remarks>
internal sealed class BucketHistoryCheck(NodeStorage storage, PublishedImage published, NodeId self)
{
    private volatile bool _hasPassed;

    /// <exception cref="ObjectStoreException">This node must not write or delete now.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        if (!_hasPassed && !storage.Disposal.IsSuspended)
        {
            Compare(await ReadMarkAsync(ct).ConfigureAwait(false));
        }

        if (storage.Disposal.IsSuspended)
        {
            throw new ObjectStoreException(
                ObjectStoreError.Fenced,
                $"node {self} changes nothing in the store, because it has gone back in time: see `actorbroker doctor`");
        }
    }

    private void Compare(HistoryMark? mark)
    {
        var (history, location) = (published.History!, storage.Bucket.Unfenced.Location);
        if (mark is null || history.Contains(mark))
        {
            _hasPassed = true;
            return;
        }

        var end = history.End;
        var mayLag = mark.Version > end.Version && history.State.Image.Nodes.Count > 1
            && (mark.Epoch > end.Epoch || (mark.Epoch == end.Epoch && published.Leader != self));
        var finding = $"the object store {location} is ahead of this cluster: it has seen metadata offset {mark.Version} of epoch "
            + $"{mark.Epoch}, which node {self} lacks";
        if (mayLag)
        {
            throw new ObjectStoreException(ObjectStoreError.Unavailable, $"{finding}. If that lasts, see docs/data-is-missing.md");
        }

        storage.Disposal.Suspend($"{finding}. To get the newer records, run `actorbroker cluster restore` on an empty cluster");
    }

    /// <returns>Null if the store has none, or if an operator has given up that history.</returns>
    private async Task<HistoryMark?> ReadMarkAsync(CancellationToken ct)
    {
        var (store, name) = (storage.Bucket.Unfenced, new ClusterObjects(published.Current.ClusterIdText).Heartbeat);
        return await store.StatAsync(name, ct).ConfigureAwait(false) is not { } stored || storage.Disposal.HasGivenUp(stored)
            ? null
            : HistoryMark.Decode(await store.ReadAllAsync(name, ByteSizes.MiB, ct).ConfigureAwait(false));
    }
}
