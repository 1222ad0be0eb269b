using System.Globalization;
using System.Threading.Channels;
using ActorBroker.Connect.Capture;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>A transaction that sees the database as it was at one moment, and reads tables in the background.</summary>
/// <remarks>It gives way to the application. It locks a table only for a chunk, and leaves one that is locked or was altered. It ends as
/// soon as a session waits for it, as <c>CREATE INDEX CONCURRENTLY</c> does for every older transaction.</remarks>
internal sealed class DatabaseView(SourceSettings settings, TimeProvider clock) : IAsyncDisposable
{
    private const string Unlock = "ROLLBACK TO unlocked";
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(100);
    private readonly Database _database = new(settings.Address);
    private readonly Channel<Chunk> _chunks = Channel.CreateBounded<Chunk>(1);
    private readonly CancellationTokenSource _end = new();
    private Task _reading = Task.CompletedTask;

    /// <summary>A table whose last chunk does not arrive must be read some other way.</summary>
    public ChannelReader<Chunk> Chunks => _chunks.Reader;

    /// <summary>Begins at an exact WAL position, which only a new slot gives. Creating one waits for the running write
    /// transactions.</summary>
    public async Task<ChangePosition> BeginAtPositionAsync(CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(settings.Address);
        await replication.Open(ct);
        var name = $"{settings.GeneratedName}__{replication.ProcessID:x}";
        var made = await replication.CreatePgOutputReplicationSlot(
            name, temporarySlot: true, LogicalSlotSnapshotInitMode.Export, cancellationToken: ct);
        await BeginTransactionAsync(ct);
        await _database.QueryAsync($"SET TRANSACTION SNAPSHOT {Database.Literal(made.SnapshotName!)}", ct);
        return new((ulong)made.ConsistentPoint, 0);
    }

    /// <summary>Begins at once.</summary>
    /// <returns>Whether the view has the changes of a committed transaction.</returns>
    public async Task<Func<uint, bool>> BeginAsync(CancellationToken ct)
    {
        await BeginTransactionAsync(ct);

        // The text is FIRST_RUNNING:NEXT:RUNNING,... The stream has only the lower halves of these IDs, which wrap around.
        var ids = (await _database.QueryAsync("SELECT pg_current_snapshot()", ct))[0][0]!
            .Split([':', ','], StringSplitOptions.RemoveEmptyEntries)
            .Select(id => unchecked((uint)ulong.Parse(id, CultureInfo.InvariantCulture))).ToArray();
        var (next, running) = (ids[1], ids[2..].ToHashSet());
        return transaction => unchecked((int)(transaction - next)) < 0 && !running.Contains(transaction);
    }

    public void StartReading(SourceTable[] tables) => _reading = ReadAsync(tables, _end.Token);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _reading;
        await _database.DisposeAsync();
        _end.Dispose();
    }

    private async Task BeginTransactionAsync(CancellationToken ct)
    {
        await _database.GiveWayAsync(ct);
        await _database.QueryAsync("SET idle_in_transaction_session_timeout = 0; SET statement_timeout = 0; SET enable_seqscan = off", ct);
        await _database.QueryAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", ct);
    }

    private async Task ReadAsync(SourceTable[] tables, CancellationToken ct)
    {
        try
        {
            await _database.QueryAsync("SAVEPOINT unlocked", ct);
            foreach (var table in tables)
            {
                if (!await ReadAsync(table, ct)) break;
            }

            await _database.QueryAsync("ROLLBACK", ct);
            _chunks.Writer.Complete();
        }
        catch (Exception failure)
        {
            _chunks.Writer.Complete(failure);
        }
    }

    /// <returns>False if the view is in the way.</returns>
    private async Task<bool> ReadAsync(SourceTable table, CancellationToken ct)
    {
        var reader = new ChunkReader(_database, settings, clock);
        for (Chunk? chunk = null; chunk is not { IsLast: true };)
        {
            chunk = await _database.TryAsync(() => ReadChunkAsync(table, chunk, reader, ct), ct, Unlock);
            await _database.QueryAsync(Unlock, ct);
            if (chunk is null) return true;
            if (!await TryDeliverAsync(chunk, ct)) return false;
        }

        return true;
    }

    private async Task<Chunk?> ReadChunkAsync(SourceTable table, Chunk? previous, ChunkReader reader, CancellationToken ct)
    {
        if (!await table.LockAsync(_database, ct) || await WasAlteredAsync(table, ct)) return null;
        table = previous?.Table ?? await table.DescribeAsync(_database, settings, new(_database, settings), ct);
        var layout = previous?.Layout ?? await LayoutReader.ReadAsync(_database, table, settings, clock, ct);
        return await (table.HasKey
            ? reader.ReadAfterAsync(table, layout, previous is null ? null : table.KeyOf(previous.Rows[^1]), ct)
            : reader.ReadPagesAsync(table, layout, ct));
    }

    /// <summary>A table that was rewritten since the view began would look empty. A renamed column would be another one, because a query
    /// resolves names in the present catalog.</summary>
    private async Task<bool> WasAlteredAsync(SourceTable table, CancellationToken ct) => await _database.QueryAsync($"""
        WITH RECURSIVE {TableSql.TreeSql}
        SELECT FROM tree JOIN pg_class ON oid = id WHERE relkind = 'r' AND relfilenode IS DISTINCT FROM pg_relation_filenode(oid)
        UNION ALL SELECT FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
        AND attname::text IS DISTINCT FROM (pg_identify_object_as_address('pg_class'::regclass, attrelid, attnum)).object_names[3]
        """, ct, $"{table.Id}", $"{table.IsPartitioned}") is [_, ..];

    private async Task<bool> TryDeliverAsync(Chunk chunk, CancellationToken ct)
    {
        const string Waiters = "SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
        var write = _chunks.Writer.WriteAsync(chunk, ct).AsTask();
        while (await _database.QueryAsync(Waiters, ct) is [])
        {
            await Task.WhenAny(write.WaitAsync(WatchInterval, clock, ct));
            if (!write.IsCompleted) continue;
            await write;
            return true;
        }

        return false;
    }
}
