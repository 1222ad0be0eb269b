using System.Text.Json.Nodes;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>A database and a connector of the same name, for one test on a shared server and node.</summary>
internal sealed record CaptureHarness(ConnectHarness Connect, TestDatabase Database, string Name) : IAsyncDisposable
{
    public const string Items = """
        CREATE TABLE items (id int PRIMARY KEY, body text); ALTER TABLE items ALTER body SET STORAGE EXTERNAL;
        INSERT INTO items VALUES (1, 'a');
        """;

    /// <summary>The connector's default slot and publication.</summary>
    public string SlotName => $"actorbroker_{Name}";

    /// <param name="sql"><c>$own</c> stands for <see cref="SlotName"/>.</param>
    public static async Task<CaptureHarness> CreateAsync(PostgresServer server, SharedHarness shared, string sql)
    {
        var database = await server.CreateAsync();
        var capture = new CaptureHarness(shared.Harness, database, await database.RunAsync("SELECT current_database()"));
        await capture.RunAsync(sql);
        return capture;
    }

    /// <summary>The operation and the row of a change, without quotes.</summary>
    public static string Short(JsonNode? change) => change is null ? "tombstone"
        : $"{change["op"]}{(change["after"] ?? change["before"])?.ToJsonString()}"
            .Replace("\"", "", StringComparison.Ordinal).Replace(",_unchanged:null", "", StringComparison.Ordinal);

    public Task<string> RunAsync(string sql) => Database.RunAsync(sql.Replace("$own", SlotName, StringComparison.Ordinal));

    public Task<ConnectorDescription> StartAsync(params string[] settings) =>
        Connect.CreateAsync(Name, "postgres", [$"from={Database.Address}", .. settings]);

    public Task<CliRun> ToolAsync(params string[] words) =>
        CliRun.OfAsync(["connect", .. words, "-b", Connect.Node.Bootstrap, "--timeout", "90"]);

    public Task<CliRun> CreateByToolAsync(params string[] words) =>
        ToolAsync(["postgres", "--name", Name, "--from", Database.Address, .. words]);

    /// <summary>The database's slots, and then its publications with their tables.</summary>
    public Task<string> ResourcesAsync() => RunAsync("""
        SELECT (SELECT string_agg(slot_name, ' ') FROM pg_replication_slots WHERE database = current_database() AND NOT temporary),
               (SELECT string_agg(concat(pubname, ':', prrelid::regclass), ' ' ORDER BY prrelid)
                FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid)
        """);

    /// <summary>Waits until a table's topic has exactly these changes, in the form of <see cref="Short"/>.</summary>
    public async Task ExpectAsync(string table, params string[] expected) =>
        Assert.Equal(expected, (await ValuesAsync(table, expected.Length)).Select(value => Short(JsonNode.Parse(value.Json))));

    /// <summary>The operations of a table's topic so far, such as <c>rrcu</c>.</summary>
    public async Task<string> OperationsAsync(string table) =>
        string.Concat((await ValuesAsync(table, 1)).Select(value => JsonNode.Parse(value.Json)?["op"]));

    /// <summary>Waits until a heartbeat that began after this call has stored what it found, and the status has had time to show it. The
    /// connector stores its position with each heartbeat.</summary>
    public async Task AwaitReviewAsync()
    {
        const int Heartbeats = 6;
        var (connector, positions) = ((await Connect.Catalog.ListAsync())[Name], new HashSet<string?>());
        var since = TimeProvider.System.GetTimestamp();
        await Eventually.GetAsync(
            async () => positions.Add((await Connect.Catalog.ReadPositionsAsync(connector)).GetValueOrDefault("changes")),
            _ => positions.Count > Heartbeats && TimeProvider.System.GetElapsedTime(since) > 3 * Connect.Options.MeasureInterval,
            ConnectHarness.TimeLimit, "heartbeats");
    }

    public Task<List<(string Json, DataType? Type)>> ValuesAsync(string table, int countMin) => Eventually.GetAsync(
        () => DecodedTopic.ReadAsync(Connect.Client, $"{Name}.public.{table}"), values => values.Count >= countMin,
        ConnectHarness.TimeLimit, table, $"{countMin} records");

    /// <summary>Deletes the connector to free its WAL sender, because the shared PostgreSQL server allows only a few.</summary>
    public async ValueTask DisposeAsync()
    {
        if ((await Connect.Catalog.ListAsync()).GetValueOrDefault(Name) is not { } connector) return;
        await Connect.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
    }
}
