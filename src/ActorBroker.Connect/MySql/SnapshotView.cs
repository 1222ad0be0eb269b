using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>A transaction that sees tables as they are at one place of the binlog, and keeps their definitions from changing.</summary>
/// <remarks>It waits for no lock. One that outlasts a chunk must be watched, which ends it as soon as a statement waits for it.</remarks>
internal sealed class SnapshotView(MySqlCapture capture) : IAsyncDisposable
{
    /// <summary>Writers queue behind a statement that waits to hold them.</summary>
    private static readonly TimeSpan PauseWaitMax = TimeSpan.FromMilliseconds(150);
    private LockWatch? _watch;
    private string _connectionId = "";

    public MySqlDatabase Session { get; } = capture.NewSession(givesWay: true);

    public List<CatalogTable> Tables { get; private set; } = [];

    public BinlogPlace Place { get; private set; }

    /// <summary>In MariaDB, the place before which XA commits are in the view too.</summary>
    public BinlogPlace Start { get; private set; }

    /// <summary>In MySQL, the transactions that are surely in the view; see <see cref="SnapshotWindow"/>.</summary>
    public GtidSet? Before { get; private set; }

    /// <summary>Whether its connection was ended for a statement that waited.</summary>
    public bool HasGivenWay => _watch?.HasGivenWay == true;

    /// <summary>Tests the privilege for holding a table's writers. With it, they may wait for a moment.</summary>
    /// <returns>Null if the user has it.</returns>
    public static async Task<TableProblem?> LockProblemAsync(MySqlCapture capture, TableName table, CancellationToken ct)
    {
        await using var session = capture.NewSession();
        try
        {
            await TryPauseAsync(session, [table], capture.Clock, ct);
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

    public static bool IsTransient(MySqlException failure) => TableLocks.IsBusy(failure)
        || failure.ErrorCode is MySqlErrorCode.NoSuchTable or MySqlErrorCode.UnknownDatabase or MySqlErrorCode.TableDefinitionChanged;

    /// <summary>Every change that was streamed must be visible.</summary>
    /// <param name="paused">Tables whose writers wait while the view is created.</param>
    /// <returns>False if a table is being altered or was dropped, or its writers cannot be held.</returns>
    public async Task<bool> TryOpenAsync(List<TableName> tables, List<TableName> paused, CancellationToken ct)
    {
        await using var pause = capture.NewSession();
        try
        {
            if (capture.Server.IsMariaDb) Start = await capture.Prepared.AwaitCommitsAsync(ct);
            const string Setup = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT CONNECTION_ID()";
            _connectionId = (await Session.QueryAsync(Setup, ct))[0][0]!;

            // A transaction takes its view before it can lock a table, so another one keeps the definitions in that moment.
            await capture.Probe.QueryAsync(string.Join("; ", tables.Select(TableLocks.TryLockSql).Prepend("BEGIN")), ct);
            if (paused.Count > 0 && !await TryPauseAsync(pause, paused, ct)) return false;
            Before = capture.Server.IsMariaDb ? null : await capture.Binlog.ExecutedAsync(ct);
            await Session.QueryAsync("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY", ct);
            Place = await (capture.Server.IsMariaDb ? BinlogHistory.VisibleEndAsync(Session, ct) : capture.Server.EndAsync(Session, ct));
            if (paused.Count > 0) await pause.QueryAsync("UNLOCK TABLES", ct);

            // In reverse order, so that rolling back to a table's savepoint releases only it.
            var locks = tables.Select((table, i) => $"SAVEPOINT t{i}; {TableLocks.TryLockSql(table)}").Reverse();
            await Session.QueryAsync(string.Join("; ", locks.Append("DO 0")), ct);
        }
        catch (MySqlException busy) when (IsTransient(busy))
        {
            await CloseAsync(ct);
            return false;
        }
        finally
        {
            await capture.Probe.RollBackAsync(ct);
        }

        if (tables.Count > 1) _watch = new(capture, _connectionId, tables);
        Tables = [];
        foreach (var table in tables) Tables.Add(await CatalogTable.ReadAsync(capture.Database, table, ct));
        return !HasGivenWay;
    }

    /// <summary>Begins to watch the view, unless that has begun.</summary>
    public LockWatch Watch() => _watch ??= new(capture, _connectionId, Tables.ConvertAll(table => table.Name));

    /// <summary>Lets the tables up to this one be altered again.</summary>
    public Task ReleaseAsync(CatalogTable table, CancellationToken ct)
    {
        _watch?.Release(Tables.IndexOf(table) + 1);
        return Session.QueryAsync($"ROLLBACK TO t{Tables.IndexOf(table)}", ct);
    }

    /// <summary>Ends the transaction of a view that is not watched, which can then be opened again.</summary>
    public Task CloseAsync(CancellationToken ct) => Session.RollBackAsync(ct);

    public async ValueTask DisposeAsync()
    {
        if (_watch is not null) await _watch.DisposeAsync();
        if (HasGivenWay) await Session.AbortAsync();
        await Session.DisposeAsync();
    }

    private static async Task<bool> TryPauseAsync(MySqlDatabase session, List<TableName> tables, TimeProvider clock, CancellationToken ct)
    {
        await session.QueryAsync("SET lock_wait_timeout = 1", ct);
        using var timeout = new CancellationTokenSource(PauseWaitMax, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            await session.QueryAsync($"LOCK TABLES {string.Join(", ", tables.Select(table => $"{table.Sql} READ"))}", limit.Token);
            return true;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<bool> TryPauseAsync(MySqlDatabase session, List<TableName> tables, CancellationToken ct)
    {
        try
        {
            return await TryPauseAsync(session, tables, capture.Clock, ct);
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
