using System.Diagnostics;
using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Hosting;
using ActorBroker.Persistence;
using ActorBroker.Persistence.Import;
using Akka.Actor;
using Akka.Hosting;

namespace ActorBroker.Benchmarks.Persistence;

/// <summary>An import from Akka.Persistence.Sql on PostgreSQL, beside two ways of only reading that source: everything that the import
/// keeps, and just the read journal's events, which lack manifests, highest sequence numbers and snapshots.</summary>
internal static class ImportBenchmark
{
    private const int EventsPerEntity = 100;

    public static async Task<int> RunAsync(string[] args)
    {
        var options = args.Chunk(2).Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]);
        var entities = int.Parse(options.GetValueOrDefault("--events", "1000000"), CultureInfo.InvariantCulture) / EventsPerEntity;
        var partitions = $"akka.persistence.journal.actorbroker.partitions = {options.GetValueOrDefault("--partitions", "8")}";
        using var end = new Interruption();
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(end.Token);
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();
        await InSystemAsync("warm-up", async system =>
        {
            // The plugins create their tables. The read journal must not start before its view exists.
            var plugins = new SourceJournal(system, queries: null!, SqlPlugins.Journal, SqlPlugins.SnapshotStore);
            await Task.WhenAll(plugins.ReplayAsync("none", 1, 1, 1, end.Token), plugins.LoadAsync("none", 1, end.Token));
            Fill(postgres, entities, system.Serialization.FindSerializerForType(typeof(Counted)).Identifier);
            return (await ImportOf(system).CopyAsync(end.Token)).Events;
        });
        await InSystemAsync("import", system => MeasureAsync(system, entities * EventsPerEntity, end.Token));
        return 0;

        Task InSystemAsync(string name, Func<ActorSystem, Task<double>> run) => PersistenceBenchmark.InSystemAsync(
            akka => akka.AddHocon($"{partitions}\n{SqlPlugins.TagViewSettings}", HoconAddMode.Prepend).WithSql(postgres.Address)
                .WithActorBrokerPersistence(name, $"127.0.0.1:{fleet.KafkaPort(1)}"),
            run);
    }

    private static SourceJournal SourceOf(ActorSystem system) =>
        new(system, SqlPlugins.QueriesOf(system), SqlPlugins.Journal, SqlPlugins.SnapshotStore);

    private static JournalImport ImportOf(ActorSystem system, Action<ImportReport>? progress = null) =>
        new(system, SqlPlugins.QueriesOf(system), SqlPlugins.Journal, SqlPlugins.SnapshotStore) { UnlistedIds = [], Progress = progress };

    /// <summary>The entities' events are interleaved. Every tenth event has a tag, and every tenth entity a snapshot.</summary>
    private static void Fill(PostgresServer postgres, int entities, int serializer) => postgres.Run($$"""
        INSERT INTO journal (deleted, persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid)
        SELECT false, 'counter-' || id, n, 638000000000000000 + n,
            convert_to('{"Number":' || n || ',"Note":"{{Counted.Of(0).Note}}"}', 'UTF8'), 'Counted', {{serializer}}, '{{Guid.Empty}}'
        FROM generate_series(1, {{EventsPerEntity}}) n, generate_series(1, {{entities}}) id ORDER BY n, id;
        INSERT INTO tags (ordering_id, tag, sequence_nr, persistence_id)
        SELECT ordering, 'tenth', sequence_number, persistence_id FROM journal WHERE sequence_number % 10 = 0;
        INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
        SELECT persistence_id, sequence_number, created, message, manifest, identifier
        FROM journal WHERE sequence_number = 50 AND persistence_id LIKE '%0';
        {{SqlPlugins.TagView}}
        ANALYZE;
        """);

    private static async Task<double> MeasureAsync(ActorSystem system, long events, CancellationToken end)
    {
        var (source, resident) = (SourceOf(system), new long[4]);
        var import = ImportOf(system, report => resident[report.Events * 4 / (events + 1)] = Environment.WorkingSet >> 20);
        var queried = await RateAsync("the read journal's events alone", events, () => ReadAsync(
            async id => (await source.QueryAsync(id, 1, long.MaxValue, end)).Count));
        var read = await RateAsync("reading all that is imported", events, () => ReadAsync(async id =>
        {
            var entity = await SourceEntity.OpenAsync(source, SourceTags.WithTheirEvents, id, readsAll: true, end);
            var count = 0;
            await foreach (var snapshot in entity.SnapshotsAsync(end)) GC.KeepAlive(snapshot);
            await foreach (var page in entity.EventsAfterAsync(0, end)) count += page.Count;
            return count;
        }));
        var copied = await RateAsync("copy", events, async () => (await import.CopyAsync(end)).Events);
        Console.WriteLine($"resident after each quarter of the copy: {string.Join(", ", resident)} MiB");
        await RateAsync("catch-up without changes", 0, async () => (await import.CopyAsync(end)).Events);
        await RateAsync("comparison", events, async () => await import.CompareAsync(end) is { ProblemCount: 0 } equal ? equal.Events : -1);
        Console.WriteLine($"ratio of the copy to reading all: {copied / read:0.00}; to the read journal alone: {copied / queried:0.00}");
        return copied / read;

        async Task<long> ReadAsync(Func<string, Task<int>> countAsync)
        {
            var total = 0L;
            await Parallel.ForEachAsync(
                await source.IdsAsync(end), new ParallelOptions { MaxDegreeOfParallelism = import.Parallelism },
                async (id, _) => Interlocked.Add(ref total, await countAsync(id)));
            return total;
        }

        async Task<double> RateAsync(string name, long expected, Func<Task<long>> run)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var (count, seconds) = (await run(), Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
            if (count != expected) throw new InvalidOperationException($"{name}: {count} events instead of {expected}.");
            Console.WriteLine($"{name}: {seconds:0.0} s, {events / seconds:N0} events/s");
            return events / seconds;
        }
    }
}
