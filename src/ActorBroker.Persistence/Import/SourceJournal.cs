using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Import;

/// <summary>Reads the plugins that an import copies. Only the journal has manifests and the highest sequence number, and only the read
/// journal has tags, so each event is read from both.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SourceJournal
{
    private const int TagPageEvents = 1000;
    private const string SerializersRemedy =
        "It also reads the events that Filter excludes, so add their serializers to the program, such as that of cluster sharding.";

    /// <summary>The first version of Akka.Persistence.Sql whose queries return tags.</summary>
    private static readonly Version SqlWithTags = new(1, 5, 27);

    /// <summary>Listing the IDs can scan a whole table.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(10);

    private readonly ActorSystem _system;
    private readonly IMaterializer _materializer;
    private readonly ICurrentEventsByPersistenceIdQuery _queries;
    private readonly string _journalId;
    private readonly IActorRef _journal;
    private readonly IActorRef? _snapshots;

    public SourceJournal(ActorSystem system, ICurrentEventsByPersistenceIdQuery queries, string journalId, string? snapshotStoreId)
    {
        var persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        (_system, _materializer, _queries, _journalId) = (system, system.Materializer(), queries, journalId);
        _journal = persistence.JournalFor(journalId);
        _snapshots = snapshotStoreId is null ? null : persistence.SnapshotStoreFor(snapshotStoreId);
        foreach (var (name, type) in system.Settings.Config.GetConfig($"{journalId}.event-adapters")?.AsEnumerable() ?? [])
        {
            if (typeof(IReadEventAdapter).IsAssignableFrom(Type.GetType(type.GetString())))
            {
                throw new ConfigurationException(
                    $"{journalId} has the event adapter '{name}', so its events would be adapted by the import, and again by each "
                    + "recovery. Configure it without adapters in the program that imports.");
            }
        }
    }

    public bool HasOrder => _queries is ICurrentAllEventsQuery;

    public bool HasTagQuery => _queries is ICurrentEventsByTagQuery;

    /// <summary>Whether an event that the read journal returns without tags is certain to have none.</summary>
    public bool IsKnownToReturnTags => _queries is BrokerReadJournal
        || (_queries.GetType() is { FullName: "Akka.Persistence.Sql.Query.SqlReadJournal" } sql
            && sql.Assembly.GetName().Version >= SqlWithTags);

    public bool HasSnapshots => _snapshots is not null;

    public async Task<IReadOnlyList<string>> IdsAsync(CancellationToken ct) => _queries is ICurrentPersistenceIdsQuery ids
        ? await AllAsync(ids.CurrentPersistenceIds(), ct).ConfigureAwait(false)
        : [];

    public async Task<Replay> ReplayAsync(string persistenceId, long from, long to, int max, CancellationToken ct)
    {
        var done = new TaskCompletionSource<Replay>(TaskCreationOptions.RunContinuationsAsynchronously);
        var receiver = _system.ActorOf(Props.Create<ReplayActor>(done));
        try
        {
            _journal.Tell(new ReplayMessages(from, to, max, persistenceId, receiver), receiver);
            return await WaitAsync(done.Task, ct).ConfigureAwait(false);
        }
        finally
        {
            receiver.Tell(PoisonPill.Instance);
        }
    }

    /// <summary>Replays no event, as a persistent actor with <c>Recovery.None</c> does.</summary>
    public async Task<long> HighestSequenceNrAsync(string persistenceId, CancellationToken ct) =>
        (await ReplayAsync(persistenceId, from: 1, to: 0, max: 0, ct).ConfigureAwait(false)).HighestSequenceNr;

    public Task<List<EventEnvelope>> QueryAsync(string persistenceId, long from, long to, CancellationToken ct) =>
        AllAsync(_queries.CurrentEventsByPersistenceId(persistenceId, from, to), ct);

    /// <summary>The newest snapshot up to a sequence number, or null.</summary>
    public async Task<SelectedSnapshot?> LoadAsync(string persistenceId, long to, CancellationToken ct)
    {
        if (_snapshots is null || to < 0)
        {
            return null;
        }

        var request = new LoadSnapshot(persistenceId, new SnapshotSelectionCriteria(to), to);
        var response = await WaitAsync(_snapshots.Ask<object>(request, Timeout.InfiniteTimeSpan, ct), ct).ConfigureAwait(false);
        return response is LoadSnapshotFailed failed ? throw failed.Cause : ((LoadSnapshotResult)response).Snapshot;
    }

    /// <summary>False also for an entity that cannot be read, which the pass will report.</summary>
    public async Task<bool> ReturnsTaggedEventAsync(string persistenceId, CancellationToken ct)
    {
        var tagged = _queries.CurrentEventsByPersistenceId(persistenceId, 1, long.MaxValue).Where(each => each.Tags is [_, ..]).Take(1);
        try
        {
            return await AllAsync(tagged, ct).ConfigureAwait(false) is [_];
        }
        catch (Exception e) when (!ImportPass.IsEndedBy(e))
        {
            return false;
        }
    }

    /// <summary>The events of all entities in the source's order. Requires <see cref="HasOrder"/>.</summary>
    public IAsyncEnumerable<EventEnvelope[]> InOrderAsync(int pageEvents, CancellationToken ct) => PagesAsync(
        ((ICurrentAllEventsQuery)_queries).CurrentAllEvents(Offset.NoOffset()), pageEvents, "all events",
        $"{SerializersRemedy} An import into several partitions does not use this query.", ct);

    /// <summary>Requires <see cref="HasTagQuery"/>.</summary>
    public IAsyncEnumerable<EventEnvelope[]> WithTagAsync(string tag, CancellationToken ct) => PagesAsync(
        ((ICurrentEventsByTagQuery)_queries).CurrentEventsByTag(tag, Offset.NoOffset()), TagPageEvents, $"the tag '{tag}'",
        SerializersRemedy, ct);

    /// <summary>Runs a query across entities.</summary>
    private async IAsyncEnumerable<EventEnvelope[]> PagesAsync(
        Source<EventEnvelope, NotUsed> events, int pageEvents, string subject, string remedy, [EnumeratorCancellation] CancellationToken ct)
    {
        var (query, pages) = events
            .ViaMaterialized(KillSwitches.Single<EventEnvelope>(), Keep.Right)
            .Grouped(pageEvents)
            .ToMaterialized(Sink.Queue<IEnumerable<EventEnvelope>>().AddAttributes(Attributes.CreateInputBuffer(1, 1)), Keep.Both)
            .Run(_materializer);
        try
        {
            while (await NextAsync().ConfigureAwait(false) is { } page)
            {
                yield return page;
            }
        }
        finally
        {
            query.Shutdown();
        }

        async Task<EventEnvelope[]?> NextAsync()
        {
            try
            {
                return await WaitAsync(pages.PullAsync(), ct).ConfigureAwait(false) is { HasValue: true } page ? [.. page.Value] : null;
            }
            catch (Exception e) when (!ImportPass.IsEndedBy(e))
            {
                throw new InvalidDataException($"The source's query for {subject} failed: {e.Message.TrimEnd('.')}. {remedy}", e);
            }
        }
    }

    private async Task<List<T>> AllAsync<T>(Source<T, NotUsed> query, CancellationToken ct)
    {
        List<T> all = [];
        await WaitAsync(query.RunWith(Sink.ForEach<T>(all.Add), _materializer), ct).ConfigureAwait(false);
        return all;
    }

    private async Task<T> WaitAsync<T>(Task<T> request, CancellationToken ct)
    {
        try
        {
            return await request.WaitAsync(RequestTimeout, ct).ConfigureAwait(false);
        }
        catch (TimeoutException e) when (!request.IsFaulted)
        {
            throw new TimeoutException(
                $"{_journalId}, its read journal or its snapshot store did not respond within {RequestTimeout.TotalMinutes} minutes. "
                + "Look for the cause in Akka's log, and run the import again.", e);
        }
    }
}
