using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>A consistent view of the database at one WAL position.</summary>
internal sealed class Snapshot(CaptureContext capture) : IAsyncDisposable
{
    private readonly Database _database = new(capture.Settings.Address);
    private readonly SourceSettings _settings = capture.Settings;
    private readonly WalProgress _progress = capture.Progress;
    private ChangeOrigin _origin;

    /// <summary>Creates a temporary slot, because only a new slot gives a snapshot together with its WAL position. Creating the slot waits
    /// for the running write transactions.</summary>
    public async Task<ChangePosition> BeginAsync(CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(_settings.Address);
        await replication.Open(ct);
        var name = $"{_settings.GeneratedName}__{replication.ProcessID:x}";
        var made = await replication.CreatePgOutputReplicationSlot(
            name, temporarySlot: true, LogicalSlotSnapshotInitMode.Export, cancellationToken: ct);
        await _database.QueryAsync("SET idle_in_transaction_session_timeout = 0; SET statement_timeout = 0", ct);
        await _database.QueryAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", ct);
        await _database.QueryAsync($"SET TRANSACTION SNAPSHOT {Database.Literal(made.SnapshotName!)}", ct);
        _origin = capture.SnapshotAt(new((ulong)made.ConsistentPoint, 0));
        return _origin.Position;
    }

    /// <summary>Reads the rows that the table's topic does not have yet. A table without a key cannot resume, so it is read in
    /// full.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadAsync(SourceTable table, [EnumeratorCancellation] CancellationToken ct)
    {
        await _database.QueryAsync("SAVEPOINT unlocked", ct);
        await LockAsync(table, ct);
        table = await table.DescribeAsync(_database, _settings.Publication, new(_database, _settings), ct);
        var at = Resume(table, await capture.LayoutAsync(_database, table, ct));
        long count;
        do
        {
            await using var command = await _database.CommandAsync(table.ChunkSql(at.After, _settings.ChunkRows), ct);
            await using var reader = await command.ExecuteReaderAsync(ct);
            for (count = 0; await reader.ReadAsync(ct);)
            {
                var row = Database.ValuesOf(reader);
                capture.Add(new(table, _origin, "r", After: row));
                if (++count == _settings.ChunkRows || _progress.Batch.IsFull)
                {
                    _progress[table] = at = at with { After = table.KeyOf(row) };
                    yield return _progress.TakeBatch();
                }
            }
        }
        while (table.HasKey && count == _settings.ChunkRows);

        await _database.QueryAsync("ROLLBACK TO unlocked", ct);
        _progress[table] = at with { IsDone = true, After = null, Incremental = null };
        yield return _progress.TakeBatch();
    }

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    private SnapshotPosition Resume(SourceTable table, TableLayout layout)
    {
        new LayoutChangeDetector(capture).RecordDroppedPartitions(table, layout);
        var at = _progress[table];
        var before = at.Layout ?? layout;
        capture.HiddenColumns.Check(table);

        // An alteration can rewrite the field of a route, and a snapshot does not know the rows' earlier topics.
        var isStale = at.IsStale || (capture.Moves.CanChangeRoute(table) && !layout.ReadsSameAs(before));
        if (isStale || !layout.KeepsKeys(before) || !capture.History.KeepsKeys(table) || (!table.HasKey && at.Shape.Length > 0))
        {
            // The new records would not replace the earlier ones.
            capture.Truncate(table, _origin);
            at = at with { IsRepeated = false, IsStale = false, After = null };
        }

        var hasNewPartition = before.Edits is { } edits && layout.Edits!.Storage.Files.Keys.Except(edits.Storage.Files.Keys).Any();
        var continues = at.After is not null && at.Shape == table.Shape && layout.ReadsSameAs(before) && !hasNewPartition;
        return at with { Shape = table.Shape, Layout = layout, After = continues ? at.After : null };
    }

    /// <summary>Locks the table. Throws if it was rewritten since the snapshot began, because it would look empty, or if a column was
    /// renamed, because a query resolves names in the present catalog.</summary>
    private async Task LockAsync(SourceTable table, CancellationToken ct)
    {
        await table.LockAsync(_database, ct);
        var altered = await _database.QueryAsync("""
            SELECT FROM pg_class WHERE oid IN (SELECT $1::oid UNION SELECT relid FROM pg_partition_tree($1))
            AND relfilenode <> pg_relation_filenode(oid)
            UNION ALL SELECT FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
            AND attname::text IS DISTINCT FROM (pg_identify_object_as_address('pg_class'::regclass, attrelid, attnum)).object_names[3]
            """, ct, $"{table.Id}");
        if (altered.Count > 0) throw new ConnectorException($"{table} was altered while its snapshot began");
    }
}
