using ActorBroker.Persistence.Import;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Snapshots;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence;

/// <summary>Copies another journal and snapshot store into the broker, with their sequence numbers, timestamps, tags, manifests and
/// deletions. It only reads the source, and keeps its progress in the topics: run it again to resume or to catch up.</summary>
/// <param name="system">Has both sets of plugins and the application's serializers, but no event adapters for the source.</param>
/// <param name="readJournal">The source's read journal.</param>
/// <param name="journalId">The source's plugin ID, such as <c>akka.persistence.journal.sql</c>.</param>
/// <param name="snapshotStoreId">The same for its snapshot store; null if the application has no snapshots.</param>
public sealed class JournalImport(
    ActorSystem system, ICurrentEventsByPersistenceIdQuery readJournal, string journalId, string? snapshotStoreId)
{
    /// <summary>The persistence IDs that the read journal may not list: those with only a snapshot, or whose events are all deleted. Akka
    /// has no query for them, so take them from the database. It is enumerated once, when it is set, and may repeat listed IDs.</summary>
    public required IEnumerable<string> UnlistedIds { get; init => field = [.. value]; }

    /// <summary>All tags of the source, for a read journal that returns none with an entity's events. The import then finds their events
    /// with <c>CurrentEventsByTag</c>. An empty list declares that the source has no tags. With null, the import refuses a read journal
    /// that may be hiding them. It is enumerated once, when it is set.</summary>
    public IEnumerable<string>? Tags { get; init => field = value is null ? null : [.. value]; }

    /// <summary>Selects the persistence IDs to import.</summary>
    public Func<string, bool> Filter { get; init; } = _ => true;

    /// <summary>Called on any thread, about once a second and at the end of each pass.</summary>
    public Action<ImportReport>? Progress { get; init; }

    /// <summary>The number of entities that are read at a time.</summary>
    public int Parallelism
    {
        get;
        init => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, "Parallelism must be positive.");
    } = 32;

    /// <summary>Copies, and then compares. Stop the application first.</summary>
    /// <returns>The report of the comparison.</returns>
    /// <exception cref="InvalidDataException">An entity could not be copied, or differs, or <see cref="Tags"/> must be set or corrected.
    /// The message lists the problems.</exception>
    public async Task<ImportReport> RunAsync(CancellationToken ct = default)
    {
        Checked(await CopyAsync(ct).ConfigureAwait(false));
        return Checked(await CompareAsync(ct).ConfigureAwait(false));

        static ImportReport Checked(ImportReport report) => report.ProblemCount == 0
            ? report
            : throw new InvalidDataException(
                $"The import is incomplete, so do not switch to the broker. {report}\n{string.Join('\n', report.Problems)}");
    }

    /// <summary>Copies what the broker lacks. The application may be running on the source.</summary>
    /// <exception cref="InvalidDataException"><see cref="Tags"/> must be set or corrected, or a query across entities failed.</exception>
    public async Task<ImportReport> CopyAsync(CancellationToken ct = default)
    {
        var (source, tags, log, snapshots, pass) = await BeginAsync("Copied", ct).ConfigureAwait(false);
        var isOrdered = source.HasOrder && (await log.Events.OpenAsync().ConfigureAwait(false)).Partitions == 1;
        if (isOrdered)
        {
            await new OrderedCopy(source, tags, log, pass).RunAsync(Filter, ct).ConfigureAwait(false);
        }

        return await pass.RunAsync(new EntityCopy(source, tags, log, snapshots, pass, isOrdered).RunAsync, ct).ConfigureAwait(false);
    }

    /// <summary>Reads every event and snapshot from both sides, and reports the entities that differ.</summary>
    /// <exception cref="InvalidDataException"><see cref="Tags"/> must be set or corrected, or a query by tag failed.</exception>
    public async Task<ImportReport> CompareAsync(CancellationToken ct = default)
    {
        var (source, tags, log, snapshots, pass) = await BeginAsync("Compared", ct).ConfigureAwait(false);
        return await pass.RunAsync(new EntityComparison(source, tags, log, snapshots, pass).RunAsync, ct).ConfigureAwait(false);
    }

    /// <summary>The offset after the events that the broker has now. Before the switch, that is where a projection continues which has
    /// processed the whole source.</summary>
    public async Task<Offset> GetEndOffsetAsync(CancellationToken ct = default)
    {
        var log = new EventLog((ExtendedActorSystem)system, SettingsOf("journal", journalId));
        var topic = await log.Events.OpenAsync().WaitAsync(ct).ConfigureAwait(false);
        return TopicOffset.Of(await topic.EndsAsync(ct).ConfigureAwait(false), topic.Id);
    }

    private async Task<(SourceJournal, SourceTags, EventLog, SnapshotLog, ImportPass)> BeginAsync(string verb, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(readJournal);
        ArgumentNullException.ThrowIfNull(journalId);
        var log = new EventLog((ExtendedActorSystem)system, SettingsOf("journal", journalId));
        var snapshots = new SnapshotLog((ExtendedActorSystem)system, SettingsOf("snapshot-store", snapshotStoreId));
        var source = new SourceJournal(system, readJournal, journalId, snapshotStoreId);
        var topics = await Task.WhenAll(log.Events.OpenAsync(), snapshots.Source.OpenAsync(), log.Deletions.Source.OpenAsync())
            .WaitAsync(ct).ConfigureAwait(false);

        // The source stops listing an entity that has deleted everything since the last run.
        var ids = await topics[0].ScanKeysAsync(isLive: false, ct)
            .Concat(topics[1].ScanKeysAsync(isLive: false, ct).Select(SnapshotLog.IdOf))
            .ToHashSetAsync(StringComparer.Ordinal, ct).ConfigureAwait(false);
        ids.UnionWith(await source.IdsAsync(ct).ConfigureAwait(false));
        ids.UnionWith(UnlistedIds);
        var pass = new ImportPass(verb, [.. ids.Where(Filter)], Parallelism, Progress);
        return (source, await SourceTags.ReadAsync(source, Tags, pass, ct).ConfigureAwait(false), log, snapshots, pass);
    }

    private Config SettingsOf(string kind, string? sourceId)
    {
        // Starting the extension adds Akka's fallbacks to the configuration.
        Akka.Persistence.Persistence.Instance.Apply(system);
        var (all, id) = (system.Settings.Config, $"akka.persistence.{kind}.actorbroker");
        if (sourceId is not null && (sourceId.Length == 0 || sourceId == id || !all.HasPath($"{sourceId}.class")))
        {
            throw new ConfigurationException(
                $"'{sourceId}' is no {kind} to import from. Configure the source, and pass its ID, such as akka.persistence.{kind}.sql.");
        }

        return all.HasPath($"{id}.class")
            ? all.GetConfig(id).WithFallback(all.GetConfig($"akka.persistence.{kind}-plugin-fallback"))
            : throw new ConfigurationException($"The actor system has no plugin {id} to import into. Call WithActorBrokerPersistence.");
    }
}
