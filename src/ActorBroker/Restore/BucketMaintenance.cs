using ActorBroker.Objects;
using Akka.Event;

namespace ActorBroker.Restore;

/// <summary>A node's recurring work on its object store: it waits for a restore, takes part in one, or writes snapshots.</summary>
/// <remarks>Owner: the current round of <see cref="BucketActor"/>. A round with nothing to do sends no request.</remarks>
internal sealed class BucketMaintenance(BucketContext node, ILoggingAdapter log, CancellationToken ct)
{
    private readonly MetadataUploader _metadata = new(node, ct);
    private readonly OffsetSnapshots _offsets = new(node, ct);
    private readonly SchemaSnapshots _schemas = new(node, ct);
    private readonly ConnectorSnapshots _connectors = new(node, ct);
    private ClusterRestore? _restore;
    private bool _isRestoreRuledOut;
    private long? _completedAt;

    public async Task RunAsync()
    {
        var startedAt = node.Clock.GetTimestamp();
        var isDue = _completedAt is not { } last || node.Clock.GetElapsedTime(last) >= node.Bucket.Settings.SnapshotInterval;
        if (isDue && !await OwnsAndIsRestoredAsync())
        {
            return;
        }

        // Schemas and topics are saved at once, because uploaded records are useless without them.
        await Task.WhenAll(
            _schemas.SaveAsync(),
            _connectors.SaveAsync(withOffsets: isDue),
            node.LeadsMetadata ? _metadata.SaveAsync(isDue) : Task.CompletedTask,
            isDue ? _offsets.SaveAsync() : Task.CompletedTask);
        _completedAt = isDue ? startedAt : _completedAt;
    }

    private async Task<bool> OwnsAndIsRestoredAsync()
    {
        try
        {
            await node.Bucket.Ownership!.RequireAsync(ct);
        }
        catch (ObjectStoreException refused) when (refused.Error == ObjectStoreError.Fenced)
        {
            _isRestoreRuledOut = false;
            if (!node.LeadsMetadata || !await new RestoreAdmission(node, log, ct).TryBeginAsync())
            {
                throw;
            }

            return false;
        }

        // A restore writes an object that names its source cluster before it claims the store's prefix. So if this cluster owns the prefix
        // and finds no such object, no restore is running.
        if (!_isRestoreRuledOut && await node.Store.ReadJsonAsync(node.Names.Source, SnapshotJson.Default.RestoreSource, ct) is { } source
            && await node.Store.StatAsync(node.Names.Report, ct) is null)
        {
            await (_restore ??= new ClusterRestore(node, source, _metadata, _offsets, _schemas, _connectors, log, ct)).AdvanceAsync();
            return false;
        }

        if (!_isRestoreRuledOut && node.LeadsMetadata)
        {
            await DeleteRestoredSnapshotsAsync();
        }

        (_isRestoreRuledOut, _restore) = (true, null);
        return true;
    }

    /// <summary>Deletes the old cluster's snapshots after a restore, because they hold password hashes, which must not outlive their
    /// users.</summary>
    private async Task DeleteRestoredSnapshotsAsync()
    {
        if (await node.Store.ReadJsonAsync(node.Names.Plan, SnapshotJson.Default.RestorePlan, ct) is { } plan)
        {
            await node.Store.DeleteFolderAsync(new ClusterObjects(plan.Report.SourceCluster).Snapshots, ct);
            await node.Store.DeleteAsync([node.Names.Source, node.Names.Plan], ct);
        }
    }
}
