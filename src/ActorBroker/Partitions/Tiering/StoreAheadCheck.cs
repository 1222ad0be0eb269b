using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions.Replicas;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Before a leader's first manifest, verifies that the object store holds no record that its log lacks. Only committed records
/// are uploaded, so otherwise the log has gone back in time, and that manifest would turn their only copy into garbage.</summary>
/// <remarks>Created at the election. Used by one background job at a time.</remarks>
internal sealed class StoreAheadCheck(PartitionContext context, Replica replica, bool hasPeers)
{
    private readonly long _logStart = replica.Log.Offsets.Start.Value;
    private readonly long _logEnd = replica.Log.Offsets.End.Value;
    private readonly (LeaderEpoch Epoch, Offset Start)[] _logEpochs = [.. replica.Log.Epochs];
    private readonly int _epoch = replica.Raft.Epoch;
    private readonly RemoteObjects _objects = replica.Tier.Objects;

    private bool _hasPassed = replica.Assignment.IsSoleSurvivor;

    /// <exception cref="ObjectStoreException">The store is ahead, or cannot be read.</exception>
    public async Task RunAsync(RemoteRoot root, CancellationToken cancel)
    {
        var disposal = context.Storage.Disposal;
        if (!_hasPassed && await FindLaterAsync(root, cancel) is var (name, manifest)
            && manifest.Summary.End > root.End.Value && FindDifference(manifest) is { } difference
            && !await IsGivenUpAsync(name, cancel))
        {
            var finding = $"the object store is ahead of {context.Name}: it has the records up to offset {manifest.Summary.End}, and the "
                + $"log on node {context.Node} {difference}. To get them, run `actorbroker cluster restore` on an empty cluster";
            if (!hasPeers || name.Id.Epoch <= _epoch)    // otherwise this leader may merely be deposed
            {
                disposal.Suspend(finding);
            }

            throw new ObjectStoreException(ObjectStoreError.Fenced, finding);
        }

        _hasPassed = true;
    }

    /// <summary>The length alone proves nothing, because the log may have grown again under an earlier leader. As in Raft, two logs with
    /// the same epoch at an offset are equal up to it.</summary>
    private string? FindDifference(RemoteManifest manifest)
    {
        var last = new Offset(manifest.Summary.End - 1);
        var isInBoth = last.Value >= Math.Max(_logStart, manifest.Summary.Start);
        return last.Value >= _logEnd ? $"ended at {_logEnd}"
            : isInBoth && Array.FindLast(_logEpochs, each => each.Start <= last).Epoch != manifest.EpochAt(last)
                ? $"has another record at offset {last}"
            : null;
    }

    private async Task<bool> IsGivenUpAsync(ManifestRef name, CancellationToken cancel) =>
        await _objects.Store.StatAsync(_objects.ManifestName(name.Id), cancel) is { } stored && context.Storage.Disposal.HasGivenUp(stored);

    private async Task<(ManifestRef Name, RemoteManifest Manifest)?> FindLaterAsync(RemoteRoot root, CancellationToken cancel)
    {
        try
        {
            return await RemoteObjects.NewestAsync(_objects.Store, _objects.Folder, cancel, after: root.Manifest.Id);
        }
        catch (ObjectStoreException cause) when (cause.Error == ObjectStoreError.Damaged)
        {
            return null;    // it is no evidence, and blocks any restore until a new manifest replaces it
        }
    }
}
