using System.Runtime.CompilerServices;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>The database as it is at one place of its log: with all that was committed before, and nothing else.</summary>
internal sealed class Snapshot(string address, ChangeRecords records, SourceProgress progress, int chunkRows) : IAsyncDisposable
{
    private readonly Database _database = new(address);
    private ChangeOrigin _origin;

    /// <summary>Only a new slot gives a snapshot together with its place. It waits for the transactions that write at the moment.</summary>
    public async Task<ChangePosition> BeginAsync(string slot, TimeProvider clock, CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(address);
        await replication.Open(ct);
        var made = await replication.CreatePgOutputReplicationSlot($"{slot}__{replication.ProcessID:x}", temporarySlot: true, LogicalSlotSnapshotInitMode.Export, cancellationToken: ct);
        await _database.QueryAsync("SET idle_in_transaction_session_timeout = 0", ct);
        await _database.QueryAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", ct);
        await _database.QueryAsync($"SET TRANSACTION SNAPSHOT {Database.Literal(made.SnapshotName!)}", ct);
        _origin = new ChangeOrigin(new((ulong)made.ConsistentPoint, 0), null, clock.GetUtcNow().ToUnixTimeMilliseconds());
        return _origin.Position;
    }

    /// <summary>The rows of a table that its topic does not have yet, by key.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadAsync(SourceTable table, [EnumeratorCancellation] CancellationToken ct)
    {
        await _database.QueryAsync("SAVEPOINT unlocked", ct);
        var only = await LockAsync(table, ct);
        table = await SourceTable.ReadAsync(_database, table.Id, table.Schema, table.Name, ct);
        var at = progress[table];
        records.KeepMasks(table, at.Shape);
        var layout = await TableLayout.ReadAsync(_database, table.Id, ct);
        if (at.Layout is { } before && before.Key != layout.Key)
        {
            // Nobody could tell which of the old keys are gone.
            records.Add(progress.Batch, table, _origin, "t");
            at = at with { IsRepeated = false };
        }

        var goesOn = at.Shape == table.Shape && (at.Layout is null || layout.Keeps(at.Layout));
        at = at with { Shape = table.Shape, Layout = layout, After = goesOn ? at.After : null };
        for (var count = chunkRows; count == chunkRows;)
        {
            var where = at.After is null ? "" : $"WHERE ({table.KeySql}) > {table.KeyLiteral(at.After)}";
            await using var command = await _database.CommandAsync(
                $"SELECT {Database.Quote(table.Columns.Select(column => column.Name))} FROM {only} {table.Sql} {where} ORDER BY {table.KeySql} LIMIT {chunkRows}", ct);
            await using var reader = await command.ExecuteReaderAsync(ct);
            for (count = 0; await reader.ReadAsync(ct);)
            {
                var row = Database.ValuesOf(reader);
                records.Add(progress.Batch, table, _origin, "r", after: row);
                if (++count == chunkRows || progress.Batch.IsFull)
                {
                    progress[table] = at = at with { After = table.KeyOf(row) };
                    yield return progress.TakeBatch();
                }
            }
        }

        await _database.QueryAsync("ROLLBACK TO unlocked", ct);
        progress[table] = at with { IsDone = true, After = null };
        yield return progress.TakeBatch();
    }

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    /// <summary>A table that was written anew since the snapshot began would look empty.</summary>
    /// <returns>What keeps the rows of heirs out, whose changes are not the table's; partitions' are.</returns>
    private async Task<string> LockAsync(SourceTable table, CancellationToken ct)
    {
        await _database.QueryAsync($"LOCK {table.Sql} IN ACCESS SHARE MODE", ct);
        var found = (await _database.QueryAsync("""
            SELECT bool_or(relfilenode <> pg_relation_filenode(oid)), bool_or(relkind = 'p') FROM pg_class
            WHERE oid = $1 OR oid IN (SELECT relid FROM pg_partition_tree($1))
            """, ct, $"{table.Id}"))[0];
        return found[0] == "t" ? throw new ConnectorException($"{table} was rewritten while its snapshot began") : found[1] == "t" ? "" : "ONLY";
    }
}
