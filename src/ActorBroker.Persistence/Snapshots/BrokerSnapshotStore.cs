using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace ActorBroker.Persistence.Snapshots;

/// <summary>The snapshot store plugin.</summary>
internal sealed class BrokerSnapshotStore : SnapshotStore
{
    private readonly SnapshotLog _log;
    private readonly EntityQueue _queue;

    public BrokerSnapshotStore(Config config)
    {
        _log = new SnapshotLog((ExtendedActorSystem)Context.System, config);
        _queue = new EntityQueue(new CallDeadline(BrokerClient.Get(Context.System), config, _log.Source));
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        StoreHealth.CheckAsync([_log.Source], cancellationToken);

    protected override Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _queue.RunAsync(persistenceId, () => _log.LoadNewestAsync(persistenceId, criteria, cancellationToken));

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        List<KeyHeader> headers = [];
        var record = new KeyValue(_log.Payloads.Serialize(snapshot, headers), headers);
        await _queue.RunAsync(metadata.PersistenceId, () => _log.StoreAsync(metadata, record, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>As in Akka's SQL stores, a timestamp protects a later snapshot with the same sequence number.</summary>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => DeleteAsync(
        metadata.PersistenceId,
        new SnapshotSelectionCriteria(
            metadata.SequenceNr, metadata.Timestamp == default ? DateTime.MaxValue : metadata.Timestamp, metadata.SequenceNr),
        cancellationToken);

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _queue.RunAsync(persistenceId, () => _log.DeleteAsync(persistenceId, criteria, cancellationToken));
}
