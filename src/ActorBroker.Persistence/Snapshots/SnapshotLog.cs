using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

namespace ActorBroker.Persistence.Snapshots;

/// <summary>The stored snapshots. In a compacted topic, each snapshot has the key <c>SEQUENCE-NR/ID</c>, and <c>list/ID</c> lists
/// those of an entity in ascending order. Compaction thus frees the space of deleted snapshots, and keeps all others.</summary>
/// <remarks>A snapshot is listed once it is written, and deleted before it is unlisted. A load skips a listed one that is gone.</remarks>
internal sealed class SnapshotLog
{
    private const int SnapshotsLimit = 10_000;

    private readonly bool _erasesDeleted;

    public SnapshotLog(ExtendedActorSystem system, Config config)
    {
        Source = new TopicSource(BrokerClient.Get(system), config, "snapshots", isCompacted: true);
        Payloads = new PayloadCodec(system, config.GetString("serializer", null));
        _erasesDeleted = config.GetBoolean("erase-deleted");
        SnapshotsMax = config.GetInt("max-snapshots");
        if (SnapshotsMax is < 1 or > SnapshotsLimit)
        {
            throw new ConfigurationException($"max-snapshots is {SnapshotsMax}. Use 1 to {SnapshotsLimit}.");
        }
    }

    public TopicSource Source { get; }

    public PayloadCodec Payloads { get; }

    public int SnapshotsMax { get; }

    /// <summary>The persistence ID in a key of the topic.</summary>
    public static string IdOf(string key) => key[(key.IndexOf('/', StringComparison.Ordinal) + 1)..];

    public async Task<List<SnapshotMetadata>> ListAsync(string persistenceId, CancellationToken ct)
    {
        var topic = await Source.OpenAsync().ConfigureAwait(false);
        var list = await topic.Keys.GetAsync(ListKey(persistenceId), ct).ConfigureAwait(false);
        return SnapshotList.Parse(persistenceId, (list?.Value).GetValueOrDefault().Span);
    }

    /// <returns>Null or a tombstone if the snapshot is gone.</returns>
    public async Task<KeyRecord?> ReadAsync(SnapshotMetadata snapshot, CancellationToken ct) =>
        await (await Source.OpenAsync().ConfigureAwait(false)).Keys.GetAsync(KeyOf(snapshot), ct).ConfigureAwait(false);

    public async Task<SelectedSnapshot?> LoadNewestAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken ct)
    {
        var topic = await Source.OpenAsync().ConfigureAwait(false);
        var (versionSeen, gone) = (0L, 0);
        while (await topic.Keys.GetAsync(ListKey(persistenceId), ct).ConfigureAwait(false) is { Value: { } value } list)
        {
            // A snapshot that is gone may have been replaced by another incarnation, so the list is read again before an older one is used.
            (versionSeen, gone) = (list.Version, list.Version == versionSeen ? gone + 1 : 0);
            var matching = SnapshotList.Parse(persistenceId, value.Span).FindAll(each => Matches(criteria, each));
            if (gone >= matching.Count)
            {
                break;
            }

            var snapshot = matching[^(gone + 1)];
            if (await ReadAsync(snapshot, ct).ConfigureAwait(false) is { Value: { } bytes } record)
            {
                return new SelectedSnapshot(snapshot, Payloads.Deserialize(bytes, record.Headers));
            }
        }

        return null;
    }

    public async Task StoreAsync(SnapshotMetadata metadata, KeyValue record, CancellationToken ct)
    {
        var (topic, key) = (await Source.OpenAsync().ConfigureAwait(false), KeyOf(metadata));
        if (IndexedTopic.SizeOf(key, record) is var bytes && bytes > topic.AppendBytesMax)
        {
            throw new NotSupportedException($"Snapshot {metadata.SequenceNr} of '{metadata.PersistenceId}' {topic.TooLarge(bytes)}");
        }

        if (_erasesDeleted)
        {
            // No deletion would find a snapshot that a crash has left unlisted.
            await ChangeListAsync(metadata.PersistenceId, metadata, _ => [], ct).ConfigureAwait(false);
        }

        await topic.Keys.AppendAsync(key, KeyStore.AnyVersion, [record], ct).ConfigureAwait(false);
        await ChangeListAsync(metadata.PersistenceId, metadata, _ => [], ct).ConfigureAwait(false);
        await ChangeListAsync(metadata.PersistenceId, null, listed => [.. listed.SkipLast(SnapshotsMax)], ct).ConfigureAwait(false);
    }

    public Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken ct) =>
        ChangeListAsync(persistenceId, null, listed => listed.FindAll(each => Matches(criteria, each)), ct);

    private static byte[] ListKey(string persistenceId) => IndexedTopic.KeyOf($"list/{persistenceId}");

    private static byte[] KeyOf(SnapshotMetadata snapshot) =>
        IndexedTopic.KeyOf(string.Create(CultureInfo.InvariantCulture, $"{snapshot.SequenceNr}/{snapshot.PersistenceId}"));

    private static bool Matches(SnapshotSelectionCriteria criteria, SnapshotMetadata snapshot) =>
        snapshot.SequenceNr >= criteria.MinSequenceNr && snapshot.SequenceNr <= criteria.MaxSequenceNr
        && snapshot.Timestamp >= criteria.MinTimestamp.GetValueOrDefault() && snapshot.Timestamp <= criteria.MaxTimeStamp;

    /// <summary>The tombstone is not erased, because it also reaches copies of the topic.</summary>
    private async Task RemoveAsync(IndexedTopic topic, byte[] key, CancellationToken ct)
    {
        if (_erasesDeleted && await topic.Keys.GetVersionAsync(key, ct).ConfigureAwait(false) is > 0 and var version)
        {
            await topic.Keys.EraseAsync(key, version, ct).ConfigureAwait(false);
        }

        await topic.Keys.AppendAsync(key, KeyStore.AnyVersion, [new(null)], ct).ConfigureAwait(false);
    }

    /// <param name="added">Replaces a listed snapshot with the same sequence number.</param>
    /// <param name="obsolete">Selects the snapshots to delete.</param>
    private async Task ChangeListAsync(
        string persistenceId, SnapshotMetadata? added, Func<List<SnapshotMetadata>, List<SnapshotMetadata>> obsolete, CancellationToken ct)
    {
        var topic = await Source.OpenAsync().ConfigureAwait(false);
        await topic.UpdateAsync(ListKey(persistenceId), ChangeAsync, ct).ConfigureAwait(false);

        async Task<byte[]?> ChangeAsync(ReadOnlyMemory<byte> current)
        {
            var listed = SnapshotList.Parse(persistenceId, current.Span);
            var deleted = obsolete(listed);
            await Task.WhenAll(deleted.Select(each => RemoveAsync(topic, KeyOf(each), ct))).ConfigureAwait(false);
            var kept = listed.Except(deleted).Where(each => each.SequenceNr != added?.SequenceNr).Concat(added is null ? [] : [added]);
            return added is null && deleted.Count == 0 ? null : SnapshotList.Format([.. kept.OrderBy(each => each.SequenceNr)]);
        }
    }
}
