using System.Text;
using Npgsql;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>Makes records and positions of the messages of one stream of pgoutput. What is before the stored position is passed over.</summary>
/// <param name="repeatsSnapshots">A table whose columns have changed is to be read again.</param>
internal sealed class ChangeDecoder(Database database, SourceTable[] tables, ChangeRecords records, SourceProgress progress, bool repeatsSnapshots)
{
    private readonly Dictionary<uint, (SourceTable Table, string Shape)> _relations = [];
    private ChangeOrigin _origin;

    public bool IsInTransaction { get; private set; }

    public bool WantsSnapshot { get; private set; }

    /// <summary>See <see cref="Reach"/>.</summary>
    public ulong Reached { get; private set; }

    private bool IsNew => !_origin.Position.IsBefore(progress.Next!.Value);

    /// <summary>All transactions that were committed before this place have come.</summary>
    public void Reach(ulong place)
    {
        Reached = Math.Max(Reached, place);
        if (progress.Next!.Value.Commit < place) progress.Next = new(place, 0);
    }

    public async ValueTask TakeAsync(PgOutputReplicationMessage message, CancellationToken ct)
    {
        switch (message)
        {
            case BeginMessage begin:
                IsInTransaction = true;
                _origin = new(new((ulong)begin.TransactionFinalLsn, 0), begin.TransactionXid, new DateTimeOffset(begin.TransactionCommitTimestamp).ToUnixTimeMilliseconds());
                break;
            case CommitMessage commit:
                IsInTransaction = false;
                if (IsNew && _origin.Position.Index > 0) records.AddBoundary(progress.Batch, _origin, isEnd: true);
                Reach((ulong)commit.TransactionEndLsn);
                break;
            case RelationMessage relation:
                Learn(relation);
                break;
            case InsertMessage insert:
                await ChangeAsync(insert.Relation, "c", null, await ReadAsync(insert.NewRow, ct), isBeforeWhole: false, ct);
                break;
            case UpdateMessage update:
                var before = ((update as FullUpdateMessage)?.OldRow ?? (update as IndexUpdateMessage)?.Key) is { } old ? await ReadAsync(old, ct) : null;
                await ChangeAsync(update.Relation, "u", before, await ReadAsync(update.NewRow, ct), update is FullUpdateMessage, ct);
                break;
            case DeleteMessage delete:
                await ChangeAsync(delete.Relation, "d", await ReadAsync((delete as FullDeleteMessage)?.OldRow ?? ((KeyDeleteMessage)delete).Key, ct), null, delete is FullDeleteMessage, ct);
                break;
            case TruncateMessage truncate:
                foreach (var relation in truncate.Relations) await ChangeAsync(relation, "t", null, null, isBeforeWhole: false, ct);
                break;
        }
    }

    private static async ValueTask<string?[]> ReadAsync(ReplicationTuple tuple, CancellationToken ct)
    {
        var (row, at) = (new string?[tuple.NumColumns], 0);
        await foreach (var value in tuple.WithCancellation(ct))
        {
            row[at++] = value.IsDBNull ? null : value.IsUnchangedToastedValue ? ChangeRecords.Unchanged : await TextAsync(value, ct);
        }

        return row;
    }

    /// <summary>As bytes: Npgsql need not know the type.</summary>
    private static async ValueTask<string> TextAsync(ReplicationValue value, CancellationToken ct)
    {
        var bytes = new byte[value.Length];
        await using var stream = value.GetStream();
        await stream.ReadExactlyAsync(bytes, ct);
        return Encoding.UTF8.GetString(bytes);
    }

    private void Learn(RelationMessage relation)
    {
        if (Array.Find(tables, table => table.Id == relation.RelationId) is not { } known) return;

        // With any other identity the flags are not those of the primary key.
        var isFlagged = relation.ReplicaIdentity == RelationMessage.ReplicaIdentitySetting.Default;
        var hasNames = known.Key.All(part => relation.Columns.Any(column => column.ColumnName == part.Name));
        var table = known with
        {
            Columns = [.. relation.Columns.Select(column => new SourceColumn(column.ColumnName, column.DataTypeId, column.TypeModifier,
                isFlagged && column.Flags.HasFlag(RelationMessage.Column.ColumnFlags.PartOfKey)))],
        };
        for (var (place, hasKey) = (0, table.Columns.Any(column => column.IsKey)); !hasKey && place < table.Columns.Length; place++)
        {
            var column = table.Columns[place];
            table.Columns[place] = column with { IsKey = hasNames ? known.Key.Any(part => part.Name == column.Name) : known.Columns.ElementAtOrDefault(place)?.IsKey == true };
        }

        _relations[table.Id] = (table, table.Shape);
    }

    private async ValueTask ChangeAsync(RelationMessage relation, string operation, string?[]? before, string?[]? after, bool isBeforeWhole, CancellationToken ct)
    {
        var isNew = IsNew;
        if (isNew && _origin.Position.Index == 0) records.AddBoundary(progress.Batch, _origin, isEnd: false);
        if (isNew && _relations.TryGetValue(relation.RelationId, out var known))
        {
            if (progress[known.Table] is var at && at.Shape != known.Shape)
            {
                records.KeepMasks(known.Table, at.Shape);
                progress[known.Table] = at with { Shape = known.Shape, After = null, IsDone = at.IsDone && !repeatsSnapshots, IsRepeated = at.IsRepeated || at.IsDone };
                WantsSnapshot |= repeatsSnapshots;
            }

            if (operation == "u") await UpdateAsync(known.Table, before ?? after!, after!, isBeforeWhole, ct);
            else records.Add(progress.Batch, known.Table, _origin, operation, before, after, isBeforeWhole);
        }

        _origin = _origin with { Position = _origin.Position with { Index = _origin.Position.Index + 1 } };
        if (isNew) progress.Next = _origin.Position;
    }

    private async ValueTask UpdateAsync(SourceTable table, string?[] before, string?[] after, bool isBeforeWhole, CancellationToken ct)
    {
        var hasMoved = false;
        for (var i = 0; i < after.Length; i++)
        {
            if (after[i] == ChangeRecords.Unchanged && before[i] is { } same) after[i] = same;
            hasMoved |= table.Columns[i].IsKey && before[i] != after[i];
        }

        var isPartial = after.Contains(ChangeRecords.Unchanged);
        if (hasMoved)
        {
            if (isPartial) await CompleteAsync(table, after, ct);
            records.Add(progress.Batch, table, _origin, "d", before, null, isBeforeWhole);
            records.Add(progress.Batch, table, _origin, "c", null, after);
        }
        else if (!isPartial || !await IsYetToComeAsync(table, after, ct))
        {
            records.Add(progress.Batch, table, _origin, "u", before, after, isBeforeWhole);
        }
    }

    /// <summary>Whether the snapshot will bring this row, with this change in it. Until then, readers would have a row without its large values.</summary>
    private async Task<bool> IsYetToComeAsync(SourceTable table, string?[] row, CancellationToken ct) =>
        progress[table] is { IsDone: false, IsRepeated: false } at && (at.After is null || at.Shape != Array.Find(tables, now => now.Id == table.Id)!.Shape
            || (table.KeyOf(row) is { } key && await database.QueryAsync($"SELECT {table.KeyLiteral(key)} > {table.KeyLiteral(at.After)}", ct) is [["t"]]));

    /// <summary>Under its new key nobody has the large values of a row, and the log has them nowhere: they are asked for. If they have changed since, that change follows.</summary>
    private async Task CompleteAsync(SourceTable table, string?[] row, CancellationToken ct)
    {
        if (table.KeyOf(row) is not { } key) return;

        // A commit is in the log a moment before others see it.
        while (await database.QueryAsync("SELECT FROM pg_locks WHERE transactionid = $1 AND granted AND mode = 'ExclusiveLock'", ct, $"{_origin.Transaction}") is [_, ..])
        {
            await database.QueryAsync("SELECT pg_sleep(0.01)", ct);
        }

        foreach (var place in Enumerable.Range(0, row.Length).Where(place => row[place] == ChangeRecords.Unchanged))
        {
            try
            {
                var sql = $"SELECT {Database.Quote(table.Columns[place].Name)} FROM {table.Sql} WHERE ({table.KeySql}) = {table.KeyLiteral(key)}";
                if (await database.QueryAsync(sql, ct) is [[var value]]) row[place] = value;
            }
            catch (PostgresException gone) when (gone.SqlState == PostgresErrorCodes.UndefinedColumn)
            {
                // It was dropped or renamed since, and stays marked as unchanged.
            }
        }
    }
}
