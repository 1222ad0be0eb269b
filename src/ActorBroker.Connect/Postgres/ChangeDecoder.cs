using System.Text;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>Turns the messages of one pgoutput stream into records and offsets. Changes before the stored offset are skipped.</summary>
internal sealed class ChangeDecoder(Capture capture, SourceTable[] tables, IncrementalSnapshot incremental)
{
    private readonly SourceProgress _progress = capture.Progress;
    private readonly Dictionary<uint, SourceTable> _tables = tables.ToDictionary(table => table.Id);
    private readonly Dictionary<uint, (SourceTable Table, string Shape)> _relations = [];
    private readonly ToastLookup _toast = new(capture.Database);
    private readonly byte[] _buffer = new byte[8 * ByteSizes.KiB];
    private ChangeOrigin _origin;

    public bool IsInTransaction { get; private set; }

    public bool WantsSnapshot { get; private set; }

    /// <summary>See <see cref="Reach"/>.</summary>
    public ulong Reached { get; private set; }

    private bool IsNew => !_origin.Position.IsBefore(_progress.Next!.Value);

    /// <summary>Records that all transactions committed before this WAL position have arrived.</summary>
    public void Reach(ulong lsn)
    {
        Reached = Math.Max(Reached, lsn);
        if (_progress.Next!.Value.Commit < lsn) _progress.Next = new(lsn, 0);
    }

    public async ValueTask TakeAsync(PgOutputReplicationMessage message, CancellationToken ct)
    {
        switch (message)
        {
            case BeginMessage begin:
                IsInTransaction = true;
                var timeMs = new DateTimeOffset(begin.TransactionCommitTimestamp).ToUnixTimeMilliseconds();
                _origin = new(new((ulong)begin.TransactionFinalLsn, 0), begin.TransactionXid, timeMs);
                break;
            case CommitMessage commit:
                IsInTransaction = false;
                if (IsNew && _origin.Position.Index > 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: true);
                Reach((ulong)commit.TransactionEndLsn);
                break;
            case RelationMessage relation when _tables.TryGetValue(relation.RelationId, out var known):
                var table = await RelationTable.ReadAsync(capture, known, relation, ct);
                _relations[table.Id] = (table, table.Shape);
                break;
            case InsertMessage insert:
                await ChangeAsync(insert.Relation, "c", null, await ReadAsync(insert.NewRow, ct), isBeforeWhole: false, ct);
                break;
            case UpdateMessage update:
                var old = (update as FullUpdateMessage)?.OldRow ?? (update as IndexUpdateMessage)?.Key;
                var before = old is null ? null : await ReadAsync(old, ct);
                var after = await ReadAsync(update.NewRow, ct);
                await ChangeAsync(update.Relation, "u", before ?? after, after, update is FullUpdateMessage, ct);
                break;
            case DeleteMessage delete:
                var deleted = await ReadAsync((delete as FullDeleteMessage)?.OldRow ?? ((KeyDeleteMessage)delete).Key, ct);
                await ChangeAsync(delete.Relation, "d", deleted, null, delete is FullDeleteMessage, ct);
                break;
            case TruncateMessage truncate:
                foreach (var relation in truncate.Relations) await ChangeAsync(relation, "t", null, null, isBeforeWhole: false, ct);
                break;
        }
    }

    /// <summary>A partition without the root's full replica identity sends its key among nulls, flagged as a whole row. The check
    /// refuses such a partition, but it can be created and changed between two checks.</summary>
    private static bool MayBeKeyOnly(SourceTable table, string?[] row) =>
        table.IsPartitioned && table.HasKey && table.Columns.Zip(row).All(each => each.First.IsKey || each.Second is null);

    private static bool HasUnfitComposite(SourceTable table, string?[]? row)
    {
        string? problem = null;
        for (var i = 0; problem is null && i < row?.Length; i++)
        {
            var type = table.Columns[i].Type;
            if (type.HasComposite && row[i] is { } text and not Change.Unchanged) type.ParseOrKeep(text, out problem);
        }

        return problem is not null;
    }

    private async ValueTask<string?[]> ReadAsync(ReplicationTuple tuple, CancellationToken ct)
    {
        var (row, at) = (new string?[tuple.NumColumns], 0);
        await foreach (var value in tuple.WithCancellation(ct))
        {
            row[at++] = value.IsDBNull ? null : value.IsUnchangedToastedValue ? Change.Unchanged : await TextAsync(value, ct);
        }

        return row;
    }

    /// <summary>Reads bytes, so that Npgsql need not know the type.</summary>
    private async ValueTask<string> TextAsync(ReplicationValue value, CancellationToken ct)
    {
        var bytes = (value.Length <= _buffer.Length ? _buffer : new byte[value.Length]).AsMemory(0, value.Length);
        await using var stream = value.GetStream();
        await stream.ReadExactlyAsync(bytes, ct);
        return Encoding.UTF8.GetString(bytes.Span);
    }

    private async ValueTask ChangeAsync(
        RelationMessage relation, string operation, string?[]? before, string?[]? after, bool isBeforeWhole, CancellationToken ct)
    {
        var isNew = IsNew;
        if (isNew && _origin.Position.Index == 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: false);
        if (isNew && _relations.TryGetValue(relation.RelationId, out var known))
        {
            var (table, shape) = known;
            if (HasUnfitComposite(table, after ?? before))
            {
                table = await new TypeCatalog(capture.Database, capture.Settings).ResolveAsync(table, ct);
                _relations[table.Id] = (table, shape);
            }

            NoteShape(table, shape);
            var change = new Change(table, _origin, operation, before, after, isBeforeWhole && !MayBeKeyOnly(table, before!));
            await (operation == "u" && !table.IsOutbox ? UpdateAsync(change, shape, ct) : AddAsync(change, shape, ct));
        }

        _origin = _origin with { Position = _origin.Position with { Index = _origin.Position.Index + 1 } };
        if (isNew) _progress.Next = _origin.Position;
    }

    private void NoteShape(SourceTable table, string shape)
    {
        var at = _progress[table];
        if (at.Shape == shape) return;
        capture.Records.KeepMasks(table, at.Shape);
        var repeats = capture.RepeatsSnapshots(table);
        _progress[table] = at with { Shape = shape, After = null, IsDone = at.IsDone && !repeats, IsRepeated = at.IsRepeated || at.IsDone };
        WantsSnapshot |= repeats;
    }

    private async ValueTask UpdateAsync(Change change, string shape, CancellationToken ct)
    {
        var (before, after, keyChanged) = (change.Before!, change.After!, false);
        for (var i = 0; i < after.Length; i++)
        {
            if (after[i] == Change.Unchanged && before[i] is { } same) after[i] = same;
            keyChanged |= change.Table.Columns[i].IsKey && before[i] != after[i];
        }

        if (keyChanged)
        {
            await AddAsync(change with { Operation = "d", After = null }, shape, ct);
            await AddAsync(change with { Operation = "c", Before = null }, shape, ct);
        }
        else if (!after.Contains(Change.Unchanged) || !await IsPendingInSnapshotAsync(change.Table, after, ct))
        {
            await AddAsync(change, shape, ct);
        }
    }

    private async ValueTask AddAsync(Change change, string shape, CancellationToken ct)
    {
        incremental.Apply(change, shape);

        // No earlier record has the values of a row that changed its key or entered a row filter. Compaction removes earlier records.
        if ((change.Operation == "c" || capture.Settings.Compacts) && change.After?.Contains(Change.Unchanged) == true)
        {
            await _toast.CompleteAsync(change, ct);
        }

        capture.Add(change);
    }

    /// <summary>Whether the pending snapshot will emit this row, including this change. Before that, readers would lack its TOAST
    /// values.</summary>
    private async Task<bool> IsPendingInSnapshotAsync(SourceTable table, string?[] row, CancellationToken ct)
    {
        if (_progress[table] is not { IsDone: false, IsRepeated: false } at) return false;
        if (at.After is null || at.Shape != _tables[table.Id].Shape) return true;
        return table.KeyOf(row) is { } key
            && await capture.Database.QueryAsync($"SELECT {table.KeyLiteral(key)} > {table.KeyLiteral(at.After)}", ct) is [["t"]];
    }
}
