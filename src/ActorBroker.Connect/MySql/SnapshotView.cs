using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>A transaction that sees tables as they are at one place of the binlog, and keeps their definitions from changing.</summary>
internal sealed class SnapshotView(MySqlCapture capture) : IAsyncDisposable
{
    /// <summary>Writers queue behind a statement that waits for a lock, so no wait may be long.</summary>
    private const string ShortWaits = "SET lock_wait_timeout = 2, wait_timeout = 2000000";

    public MySqlDatabase Session { get; } = capture.NewSession();

    public List<CatalogTable> Tables { get; } = [];

    public BinlogPlace Place { get; private set; }

    /// <summary>In MariaDB, the place before which XA commits are in the view too.</summary>
    public BinlogPlace Start { get; private set; }

    /// <summary>In MySQL, the transactions that are surely in the view; see <see cref="SnapshotWindow"/>.</summary>
    public GtidSet? Before { get; private set; }

    /// <summary>Tests the privilege for holding a table's writers. With it, they may wait for a moment.</summary>
    /// <returns>Null if the user has it.</returns>
    public static async Task<TableProblem?> LockProblemAsync(MySqlCapture capture, TableName table, CancellationToken ct)
    {
        await using var session = capture.NewSession();
        try
        {
            await session.QueryAsync(PauseSql([table]), ct);
            return null;
        }
        catch (MySqlException failure) when (IsTransient(failure) || failure.ErrorCode == MySqlErrorCode.DatabaseAccessDenied)
        {
            return IsTransient(failure) ? null : new(
                $"{table} has no key and is written all the time, so its snapshot must hold its writers for a moment (add a primary key, "
                + $"or GRANT LOCK TABLES ON {MySqlDatabase.Quote(table.Database)}.* TO {capture.Server.Account})",
                TableProblem.Lock);
        }
    }

    /// <param name="paused">Tables whose writers wait while the view is created.</param>
    /// <returns>False if a table is being altered or was dropped.</returns>
    public async Task<bool> TryOpenAsync(List<TableName> tables, List<TableName> paused, CancellationToken ct)
    {
        // A transaction takes its view before it can lock a table, so another one keeps the definitions in that moment.
        await using var guard = capture.NewSession();
        await using var pause = capture.NewSession();
        try
        {
            await guard.QueryAsync($"{ShortWaits}; START TRANSACTION READ ONLY", ct);
            foreach (var table in tables) await guard.QueryAsync(LockSql(table), ct);
            await Session.QueryAsync($"{ShortWaits}; SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", ct);
            if (capture.Progress.Position is { } position) await capture.Binlog.AwaitVisibleAsync(position, capture.Clock, ct);
            if (capture.Server.IsMariaDb) Start = await capture.Binlog.AwaitXaCommitsAsync(capture.Clock, ct);
            if (paused.Count > 0) await PauseAsync(pause, paused, ct);
            Before = capture.Server.IsMariaDb ? null : await capture.Binlog.ExecutedAsync(ct);
            await Session.QueryAsync("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY", ct);
            Place = await (capture.Server.IsMariaDb ? BinlogHistory.VisibleEndAsync(Session, ct) : capture.Server.EndAsync(Session, ct));
            if (paused.Count > 0) await pause.QueryAsync("UNLOCK TABLES", ct);

            // In reverse order, so that rolling back to a table's savepoint releases only it.
            for (var i = tables.Count - 1; i >= 0; i--) await Session.QueryAsync($"SAVEPOINT t{i}; {LockSql(tables[i])}", ct);
            foreach (var table in tables) Tables.Add(await CatalogTable.ReadAsync(capture.Database, table, ct));
            return true;
        }
        catch (MySqlException busy) when (IsTransient(busy))
        {
            return false;
        }

        static string LockSql(TableName table) => $"SELECT 1 FROM {table.Sql} LIMIT 0";
    }

    /// <summary>Lets the tables up to this one be altered again.</summary>
    public Task ReleaseAsync(CatalogTable table, CancellationToken ct) => Session.QueryAsync($"ROLLBACK TO t{Tables.IndexOf(table)}", ct);

    public ValueTask DisposeAsync() => Session.DisposeAsync();

    private static bool IsTransient(MySqlException failure) => failure.ErrorCode is MySqlErrorCode.LockWaitTimeout
        or MySqlErrorCode.LockDeadlock or MySqlErrorCode.NoSuchTable or MySqlErrorCode.UnknownDatabase
        or MySqlErrorCode.TableDefinitionChanged;

    private static string PauseSql(List<TableName> tables) =>
        $"{ShortWaits}; LOCK TABLES {string.Join(", ", tables.Select(table => $"{table.Sql} READ"))}";

    private async Task PauseAsync(MySqlDatabase session, List<TableName> tables, CancellationToken ct)
    {
        try
        {
            await session.QueryAsync(PauseSql(tables), ct);
        }
        catch (MySqlException denied) when (denied.ErrorCode == MySqlErrorCode.DatabaseAccessDenied)
        {
            foreach (var table in tables)
            {
                if (await LockProblemAsync(capture, table, ct) is { } problem) throw new TableProblemException($"{table}", problem);
            }

            throw;
        }
    }
}
