using System.Data.Common;
using System.Globalization;
using ActorBroker.Clients.Acceptance.Programs;
using FirebirdSql.Data.FirebirdClient;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Oracle.ManagedDataAccess.Client;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>A database as its application sees it.</summary>
/// <param name="from">The connector's setting.</param>
internal sealed class ScanDatabase(string engine, string from) : IAsyncDisposable
{
    public const string Postgres = "postgres", MariaDb = "mariadb", MySql = "mysql", Sqlite = "sqlite", Firebird = "firebird";
    public const string Oracle = "oracle", SqlServer = "sqlserver";

    /// <summary>Names a database of the user's, as the setting <c>from</c> does. The suite creates and drops tables in it.</summary>
    public const string OwnVariable = "ACTORBROKER_SCAN_FROM";

    private static readonly FbTransactionOptions WaitsForLocks = new()
    {
        TransactionBehavior = FbTransactionBehavior.ReadCommitted | FbTransactionBehavior.RecVersion | FbTransactionBehavior.Wait,
        WaitTimeout = TimeSpan.FromSeconds(20),
    };

    private Func<Task> _remove = () => Task.CompletedTask;

    public string Engine => engine;

    public string From => from;

    /// <summary>Null for SQLite, and for the user's own server.</summary>
    public IDatabaseServer? Server { get; private init; }

    /// <summary>Whether only a worker from the template has its driver.</summary>
    public bool NeedsTemplate => engine is Firebird or Oracle or SqlServer;

    private string Address => engine == Postgres ? from : from[(from.IndexOf(':', StringComparison.Ordinal) + 1)..];

    public static ScanDatabase Of(string from) => new(
        from.Split(':')[0] switch
        {
            (MariaDb or MySql or Sqlite or Firebird or Oracle or SqlServer) and var prefix => prefix,
            _ => Postgres,
        },
        from);

    /// <summary>Starts a server with an empty database.</summary>
    /// <param name="folder">For a SQLite file.</param>
    public static async Task<ScanDatabase> CreateAsync(string engine, string folder)
    {
        var (postgres, mySql, firebird) = (new PostgresServer(), new MySqlServer(engine), new FirebirdServer());
        try
        {
            if (engine == Firebird) await firebird.CreateAsync();
            var (from, server) = engine switch
            {
                Postgres => ((await postgres.CreateAsync()).Address, postgres),
                MariaDb or MySql => ($"{engine}:{(await mySql.CreateAsync()).Address}", mySql),
                Firebird => ($"firebird:{firebird.Address}", firebird),
                _ => ($"sqlite:{folder}/{Guid.NewGuid():N}.db", (IDatabaseServer?)null),
            };
            return new(engine, from) { Server = server, _remove = RemoveAsync };
        }
        catch
        {
            await RemoveAsync();
            throw;
        }

        async Task RemoveAsync()
        {
            await postgres.DisposeAsync();
            await mySql.DisposeAsync();
            await firebird.DisposeAsync();
        }
    }

    public async Task<DbConnection> OpenAsync()
    {
        DbConnection connection = engine switch
        {
            Postgres => new NpgsqlConnection($"{Address};Pooling=false;GSS Encryption Mode=Disable"),
            MariaDb or MySql => new MySqlConnection($"{Address};Pooling=false"),
            Sqlite => new SqliteConnection($"Data Source={Address};Pooling=false"),
            Firebird => new FbConnection(Address),
            Oracle => new OracleConnection(Address),
            _ => new SqlConnection(Address),
        };
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Runs each statement in a transaction of its own.</summary>
    public async Task RunAsync(params IEnumerable<string> statements)
    {
        await using var connection = await OpenAsync();
        foreach (var statement in statements)
        {
            // By default, Firebird's driver refuses to wait for any lock, even for one of the server's garbage collector.
            await using var waiting = connection is FbConnection firebird ? await firebird.BeginTransactionAsync(WaitsForLocks) : null;
            await RunAsync(connection, waiting, statement);
            if (waiting is not null) await waiting.CommitAsync();
        }
    }

    public static async Task RunAsync(DbConnection connection, DbTransaction? transaction, string statement)
    {
        await using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (statement, transaction);
        await command.ExecuteNonQueryAsync();
    }

    /// <returns>Each row as <see cref="TextOf"/> writes it, sorted.</returns>
    public async Task<List<string>> RowsAsync(string query)
    {
        await using var connection = await OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = query;
        await using var reader = await command.ExecuteReaderAsync();
        List<string> rows = [];
        while (await reader.ReadAsync())
        {
            rows.Add(TextOf(Enumerable.Range(0, reader.FieldCount).Select(place =>
                (reader.GetName(place), reader.IsDBNull(place) ? null : Convert.ToString(reader[place], CultureInfo.InvariantCulture)))));
        }

        return [.. rows.Order(StringComparer.Ordinal)];
    }

    /// <summary>Leaves out NULLs, and the case and the order of the columns.</summary>
    public static string TextOf(IEnumerable<(string Name, string? Value)> row) => string.Join(' ',
        row.Where(cell => cell.Value is not null).Select(cell => $"{cell.Name.ToLowerInvariant()}={cell.Value}")
            .Order(StringComparer.Ordinal));

    /// <summary>Gives new sessions of PostgreSQL, MariaDB or MySQL the zone of Berlin. The last two learn its rules for 2026, and
    /// forget the setting when they restart.</summary>
    public Task MoveToBerlinAsync() => engine == Postgres
        ? RunAsync("DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET TimeZone = %L', current_database(), 'Europe/Berlin'); END $$")
        : RunAsync(
            "REPLACE INTO mysql.time_zone VALUES (1, 'N')", "REPLACE INTO mysql.time_zone_name VALUES ('Berlin', 1)",
            "REPLACE INTO mysql.time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST')",
            "REPLACE INTO mysql.time_zone_transition VALUES (1, 1774746000, 1), (1, 1792890000, 0)", "SET GLOBAL time_zone = 'Berlin'");

    /// <summary>Copies the database's files.</summary>
    /// <returns>A function that puts the copy in their place; null for the user's own server.</returns>
    public async Task<Func<Task>?> BackUpAsync(string copy)
    {
        if (engine == Sqlite)
        {
            await RunAsync($"VACUUM INTO '{copy}'");
            return () => Task.Run(() => File.Move(copy, Address, overwrite: true));
        }

        if (Server is null) return null;
        await Server.ShutDownAsync();
        await ShellAsync($"cp -a '{Server.DataFolder}' '{copy}'");
        await Server.StartAsync();
        return async () =>
        {
            await Server.KillAsync();
            await ShellAsync($"rm -r '{Server.DataFolder}' && mv '{copy}' '{Server.DataFolder}'");
            await Server.StartAsync();
        };
    }

    public async ValueTask DisposeAsync() => await _remove();

    private static async Task ShellAsync(string command)
    {
        var (exitCode, output) = await ChildProcess.RunAsync("sh", ["-c", command], ConnectHarness.TimeLimit);
        Assert.True(exitCode == 0, output);
    }
}
