using ActorBroker.Connect.Sql;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>A class of tests that each run against every database of the SQL sink.</summary>
[Collection(nameof(MySqlServers))]
public abstract class SqlTargetTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    public static TheoryData<string> Kinds => ["sqlite", "postgres", MySqlServers.MariaDb, MySqlServers.MySql];

    internal ConnectHarness Harness => shared.Harness;

    /// <summary>Creates an empty database.</summary>
    internal async Task<SqlCopy> CreateAsync(string kind, string? folder = null)
    {
        var name = $"t{Guid.NewGuid():N}"[..9];
        folder ??= Harness.Folder;
        if (kind == "sqlite") return new(name, folder, $"to=sqlite:{name}.db", QueryAsync);
        if (kind == "postgres")
        {
            var database = await postgres.CreateAsync();
            return new(name, Harness.Folder, $"to={database.Address}", database.RunAsync);
        }

        var other = await servers[kind].CreateAsync();
        return new(name, Harness.Folder, $"to={kind}:{other.Address}", other.RunAsync);

        async Task<string> QueryAsync(string sql)
        {
            await using var file = new SqliteTarget($"{folder}/{name}.db");
            return string.Join('\n', (await file.QueryAsync(sql, default)).Select(row => string.Join('|', row)));
        }
    }

    /// <summary>Creates a table whose key <c>id</c> ignores case.</summary>
    internal static Task CreateCaselessAsync(SqlCopy copy, string kind, string table) => copy.RunAsync(kind switch
    {
        "sqlite" => $"CREATE TABLE {table} (id text COLLATE NOCASE PRIMARY KEY)",
        "postgres" => $"CREATE EXTENSION citext; CREATE TABLE {table} (id citext PRIMARY KEY)",
        _ => $"CREATE TABLE {table} (id varchar(20) PRIMARY KEY)",
    });
}

/// <param name="Name">A new name for a connector, a topic and a table.</param>
/// <param name="To">The sink's setting.</param>
internal sealed record SqlCopy(string Name, string Folder, string To, Func<string, Task<string>> RunAsync)
{
    public SinkDriver Driver(params string[] settings) => new(() => new SqlSink(Batches.Context(Folder, [To, .. settings])));
}
