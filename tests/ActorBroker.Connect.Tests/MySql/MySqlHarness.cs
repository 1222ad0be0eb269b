using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Tests.Postgres;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>A database and a connector of the same name, for one test on a shared server and node.</summary>
internal sealed record MySqlHarness(ConnectHarness Connect, MySqlServer Server, MySqlTestDatabase Database) : IAsyncDisposable
{
    public const string Items = "CREATE TABLE items (id int PRIMARY KEY, body text); INSERT INTO items VALUES (1, 'a');";

    public string Name { get; init; } = Database.Name;

    public ConnectorDescription Connector { get; private set; } = null!;

    public RemedyDriver User => new(Connect, Name);

    public static async Task<MySqlHarness> CreateAsync(MySqlServer server, ConnectHarness connect, string sql) =>
        new(connect, server, await server.CreateAsync(sql));

    public Task<string> RunAsync(string sql) => Database.RunAsync(sql);

    /// <summary>Runs the statements that the status has in parentheses.</summary>
    public async Task FollowSqlAsync(string beginning) => await RunAsync((await User.ExpectAsync(beginning)).Split(')')[0]);

    public async Task<BinlogPlace> EndAsync()
    {
        await using var session = Database.Open();
        return (await ServerInfo.FileEndsAsync(session, default))[^1];
    }

    public string TopicOf(string table) => $"{Name}.{Database.Name}.{table}";

    /// <summary>Creates the connector, or restarts it with other settings.</summary>
    public async Task PutAsync(params string[] settings)
    {
        var all = Connector?.Settings.ToDictionary() ?? ConnectHarness.Settings($"from={Database.Address}", "tables=*", "heartbeat=300ms");
        foreach (var (name, value) in ConnectHarness.Settings(settings)) all[name] = value;
        Connector = await Connect.Catalog.PutAsync(
            (Connector ?? new(Name, "mysql", all)) with { Settings = all, Goal = ConnectorGoal.Run });
    }

    /// <summary>The same, and waits until it runs and has no snapshot to make.</summary>
    public async Task StartAsync(params string[] settings)
    {
        await PutAsync(settings);
        await Connect.StatusAsync(Connector, status => status.State == ConnectorState.Running);
        await Eventually.TrueAsync(async () => (await Connect.Catalog.ReadStateAsync(Connector)).EntriesOf(SnapshotPosition.All)
            .All(each => each.Value is not { IsDone: false, Id: > 0 }));
    }

    public async Task PauseAsync() => Connector = await Connect.PauseAsync(Connector);

    /// <summary>Keeps the connector from seeing the server, as if no worker were running. A paused connector still watches it.</summary>
    public async Task DisconnectAsync()
    {
        await PutAsync("from=nothing");
        await ExpectErrorAsync("connection string");
    }

    public Task ReconnectAsync() => PutAsync($"from={Database.Address}");

    /// <summary>The server keeps a file while a replica or its own crash recovery needs it.</summary>
    public async Task PurgeAsync()
    {
        var last = (await RunAsync("FLUSH BINARY LOGS; SHOW BINARY LOGS")).Split('\n')[^1].Split('|')[0];
        await Eventually.GetAsync(
            () => RunAsync($"FLUSH NO_WRITE_TO_BINLOG ENGINE LOGS; PURGE BINARY LOGS TO '{last}'; SHOW BINARY LOGS"),
            files => files.StartsWith(last, StringComparison.Ordinal));
    }

    /// <summary>Expects a loss that survives a restart, and follows its remedy.</summary>
    public async Task RepairAsync(string cause, long rows)
    {
        await ExpectAlarmAsync(cause);
        await StartAsync();
        await ExpectAlarmAsync(cause);
        await ExpectAlarmAsync($"connect snapshot {Name}");
        await StartAsync($"snapshot-request.*={Connector.Revision}");
        await ExpectHealthyAsync(rows);
    }

    /// <summary>Waits until the connector has read a table again by itself.</summary>
    public async Task ExpectRepairedAsync(string table, long rows)
    {
        await Eventually.TrueAsync(async () => (await ChangesAsync(table, 1)).Exists(change => $"{change?["op"]}" == "t"));
        await Eventually.TrueAsync(async () => (await User.VerifyAsync()).TrueForAll(result => result.Different == 0));
        await ExpectHealthyAsync(rows);
    }

    /// <summary>Checks that every topic equals its table, without an alarm. The status can be older than the offsets.</summary>
    public async Task ExpectHealthyAsync(long rows)
    {
        await ExpectAlarmAsync(null);
        await VerifyAsync(rows);
        Assert.DoesNotContain("may differ", string.Join("; ", (await Connect.Catalog.ReadPositionsAsync(Connector)).Values));
    }

    /// <summary>Waits until the connector has stored when a table was last altered, if it hides columns.</summary>
    public async Task AwaitStampAsync(string table)
    {
        var stamp = "\"stamp\":\"altered " + await RunAsync(
            $"SELECT UNIX_TIMESTAMP(CREATE_TIME) FROM information_schema.TABLES WHERE TABLE_SCHEMA = SCHEMA() AND TABLE_NAME = '{table}'");
        var connector = (await Connect.Catalog.ListAsync())[Name];
        await Eventually.GetAsync(
            () => Connect.Catalog.ReadPositionsAsync(connector, waitsForTransactions: true),
            all => all.GetValueOrDefault($"lasting columns {Database.Name}.{table}", stamp).Contains(stamp, StringComparison.Ordinal));
    }

    public Task ResetAsync()
    {
        Connector = Connector with { Lineage = "" };
        return StartAsync();
    }

    public Task ExpectErrorAsync(string part) =>
        Connect.StatusAsync(Connector, status => status.Error?.Contains(part, StringComparison.Ordinal) == true);

    /// <param name="part">Null to wait until there is no alarm.</param>
    public Task ExpectAlarmAsync(string? part) => Connect.StatusAsync(Connector, status =>
        status.Lag is { } lag && (part is null ? lag.Alarm is null : lag.Alarm?.Contains(part, StringComparison.Ordinal) == true));

    public async Task<List<JsonNode?>> ChangesAsync(string table, int countMin) =>
        (await Connect.ReadAsync(TopicOf(table), countMin)).ConvertAll(record => JsonNode.Parse(record.Value ?? "null"));

    /// <summary>Waits until a table's topic has exactly these changes, in the form of <see cref="CaptureHarness.Short"/>.</summary>
    public async Task ExpectAsync(string table, params string[] expected) =>
        Assert.Equal(expected, (await ChangesAsync(table, expected.Length)).Select(CaptureHarness.Short));

    /// <summary>Checks that every topic equals its table.</summary>
    /// <param name="rows">In all tables together.</param>
    public async Task VerifyAsync(long rows)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var results = await Connect.VerifyAsync(Name, limit.Token);
        Assert.True(
            results.TrueForAll(result => result is { Different: 0, Changing: 0, Error: null })
            && results.Sum(result => result.Equal) == rows,
            string.Join('\n', results.Select(result => $"{result} {string.Join(", ", result.Keys)}")));
    }

    public async ValueTask DisposeAsync()
    {
        if (Connector is not null) await Connect.Catalog.PutAsync(Connector with { Goal = ConnectorGoal.Delete });
    }
}

/// <summary>A class of tests that each run against MariaDB and MySQL.</summary>
[Collection(nameof(MySqlServers))]
public abstract class MySqlTests(MySqlServers servers, SharedHarness shared) : IClassFixture<SharedHarness>
{
    public static TheoryData<string> Kinds => MySqlServers.Kinds;

    internal Task<MySqlHarness> CreateAsync(string kind, string sql) => MySqlHarness.CreateAsync(servers[kind], shared.Harness, sql);

    internal async Task<MySqlHarness> StartAsync(string kind, string sql, params string[] settings)
    {
        var capture = await CreateAsync(kind, sql);
        await capture.StartAsync(settings);
        return capture;
    }
}
