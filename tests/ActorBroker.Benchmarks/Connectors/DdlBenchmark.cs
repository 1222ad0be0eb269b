using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using Akka.Actor;
using static ActorBroker.Benchmarks.Connectors.CdcBenchmark;
using static ActorBroker.Benchmarks.Connectors.CdcDatabase;
using static ActorBroker.Benchmarks.Connectors.DatabaseLoad;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>What change data capture costs an application while its large table is migrated.</summary>
internal sealed class DdlBenchmark(CdcDatabase database, DdlStatements statements, BrokerClient client, int rows)
{
    private const string Name = "benchmark", IdleTable = $"{Table}_idle";

    /// <summary>Gives the connector time to react to a migration before the next.</summary>
    private static readonly TimeSpan MigrationPause = TimeSpan.FromSeconds(1);

    /// <summary>More than two heartbeats.</summary>
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(25);

    /// <summary>Reading the statuses more often would take the connector's CPU.</summary>
    private static readonly TimeSpan StatusInterval = TimeSpan.FromSeconds(1);
    private readonly ConnectorCatalog _catalog = new(client);
    private readonly DatabaseLoad _load = new(database.Source, rows);
    private readonly ResultTable _results = new();
    private readonly string _otherTopic = $"{Name}.{database.Schema}.{OtherTable}";
    private long _uncapturedWrites;

    /// <param name="kind"><c>postgres</c> or <c>mysql</c>.</param>
    /// <param name="address">The connection string of a database with the settings that its connector needs.</param>
    public static async Task<int> RunAsync(string kind, string address, string[] args)
    {
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(CancellationToken.None);
        using var system = ActorSystem.Create(
            "bench", $"akka.loglevel = WARNING, actorbroker.client.contact-points = [\"127.0.0.1:{fleet.KafkaPort(fleet.Ids[0])}\"]");
        var (database, statements) = kind == "mysql" ? (MySql(address), DdlStatements.MySql) : (Postgres(address), DdlStatements.Postgres);
        await using var source = database.Source;
        var rows = args is ["--rows", var count] ? int.Parse(count, CultureInfo.InvariantCulture) : 10_000_000;
        var settings = new Dictionary<string, string> { ["from"] = address, ["tables"] = $"{Table},{OtherTable}", ["encoding"] = "avro" };
        var benchmark = new DdlBenchmark(database, statements, BrokerClient.Get(system), rows);
        await benchmark.RunAsync(new(Name, kind, settings) { Lineage = "first" });
        await system.Terminate();
        return 0;
    }

    private static string Milliseconds(TimeSpan time) => $"{time.TotalMilliseconds:N0} ms";

    /// <summary>The migrations and the measurements follow a schedule, whatever the connector does.</summary>
    private static async Task ElapseAsync(TimeSpan time)
    {
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync();
    }

    private async Task RunAsync(ConnectorDescription connector)
    {
        await client.Admin.EnsureTopicAsync(new(_otherTopic, 1));
        await using var session = await database.Source.OpenConnectionAsync();
        await session.ExecuteAsync(database.Create);
        await session.ExecuteAsync($"CREATE TABLE {OtherTable} (id int PRIMARY KEY); CREATE TABLE {IdleTable} (id int PRIMARY KEY)");
        try
        {
            await session.ExecuteAsync(database.Insert(0, rows));
            await session.ExecuteAsync(database.Analyze);
            await session.ExecuteAsync(statements.LockTimeout);
            await MeasureWithoutConnectorAsync(session);
            await _catalog.PutAsync(connector);
            await UntilAsync(async () => await SnapshotRowsAsync() >= rows);
            await MeasureNullableColumnAsync(session);
            await MeasureMigrationsAsync(session);
            await MeasureLongTransactionAsync(session);
            _results.Print();
        }
        finally
        {
            await _catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
            await UntilAsync(async () => (await _catalog.ListAsync()).Count == 0);
            await session.ExecuteAsync($"{database.Drop}; DROP TABLE {OtherTable}, {IdleTable}");
        }
    }

    private async Task MeasureWithoutConnectorAsync(DbConnection session)
    {
        var work = MigrateAndWatchAsync();
        _results.Add("the client's longest wait without the connector", "", Milliseconds(await _load.ReadAndUpdateAsync(work)));
        _results.Add("migrations that fail without the connector", "", $"{await work}");
        await session.ExecuteAsync(statements.Undo);
        _uncapturedWrites = _load.Writes;

        async Task<int> MigrateAndWatchAsync()
        {
            var failures = await MigrateAsync(session);
            await ElapseAsync(WatchTime);
            return failures;
        }
    }

    private async Task MeasureNullableColumnAsync(DbConnection session)
    {
        await session.ExecuteAsync($"ALTER TABLE {Table} ADD nickname text");
        await _load.ReadAndUpdateAsync(ElapseAsync(WatchTime));
        await UntilAsync(async () => await SnapshotRowsAsync() >= rows);
        _results.Add("rows republished after a nullable ADD COLUMN", "none", $"{await SnapshotRowsAsync() - rows:N0}");
    }

    private async Task MeasureMigrationsAsync(DbConnection session)
    {
        var work = MigrateAndAwaitSnapshotAsync();
        var measured = await Task.WhenAll(_load.ReadAndUpdateAsync(work), _load.MeasureLagAsync(client, _otherTopic, work));
        var (failures, snapshotTime) = await work;
        _results.Add("migrations that fail", "none", $"{failures}");
        _results.Add("the client's longest wait", "under 200 ms more", Milliseconds(measured[0]));
        _results.Add("the other table's longest lag", "under 2 s", Milliseconds(measured[1]));
        _results.Add("the snapshot after the last migration", "", $"{rows / snapshotTime.TotalSeconds:N0} rows/s");

        async Task<(int, TimeSpan)> MigrateAndAwaitSnapshotAsync()
        {
            var failures = await MigrateAsync(session);
            var watch = Stopwatch.StartNew();
            await UntilAsync(async () => await SnapshotRowsAsync() >= 2L * rows && await IsCaughtUpAsync());
            return (failures, watch.Elapsed);
        }
    }

    private async Task MeasureLongTransactionAsync(DbConnection session)
    {
        await using var other = await database.Source.OpenConnectionAsync();
        await other.ExecuteAsync($"BEGIN; INSERT INTO {IdleTable} VALUES (1)");
        var before = await SnapshotRowsAsync();
        await session.ExecuteAsync($"ALTER TABLE {Table} ADD region int NOT NULL DEFAULT 0");
        var end = ElapseAsync(WatchTime);

        // Otherwise a connector that waits for the transaction would never deliver the record that the measurement waits for.
        var rollback = RollBackAsync();
        var measured = await Task.WhenAll(_load.ReadAndUpdateAsync(end), _load.MeasureLagAsync(client, _otherTopic, end));
        _results.Add("the other table's longest lag beside a long transaction", "under 2 s", Milliseconds(measured[1]));
        _results.Add("rows of the snapshot meanwhile", "", $"{await rollback - before:N0}");

        async Task<long> RollBackAsync()
        {
            await end;
            var read = await SnapshotRowsAsync();
            await other.ExecuteAsync("ROLLBACK");
            return read;
        }
    }

    /// <returns>The number of failures.</returns>
    private async Task<int> MigrateAsync(DbConnection session)
    {
        var failures = 0;
        foreach (var migration in statements.Migrations)
        {
            await ElapseAsync(MigrationPause);
            try
            {
                await session.ExecuteAsync(migration);
            }
            catch (DbException failure)
            {
                Console.WriteLine($"{migration}: {failure.Message}");
                failures++;
            }
        }

        return failures;
    }

    /// <summary>Whether no snapshot is running: within a few seconds, the topic gains far fewer records than one would add.</summary>
    private async Task<bool> IsCaughtUpAsync()
    {
        const int SnapshotRecordsMin = 5_000;
        var before = await EndAsync();
        await ElapseAsync(TimeSpan.FromSeconds(2));
        return await EndAsync() - before < SnapshotRecordsMin;
    }

    private async Task<long> EndAsync()
    {
        var partition = new Messages.TopicPartition($"{Name}.{database.Schema}.{Table}", 0);
        return (await client.Admin.OffsetsAsync([partition], OffsetSpec.Latest))[partition].Offset.Value;
    }

    /// <summary>The connector's records that no write explains. The status is up to ten seconds old.</summary>
    private async Task<long> SnapshotRowsAsync()
    {
        await ElapseAsync(StatusInterval);
        var status = (await _catalog.ReadStatusesAsync()).GetValueOrDefault(Name);
        if (status?.State == ConnectorState.Failing) throw new InvalidOperationException(status.Error);
        return (status?.Records ?? 0) - (_load.Writes - _uncapturedWrites);
    }
}
