using System.Text;
using ActorBroker.Connect.Capture;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>Turns the messages of one pgoutput stream into records and offsets. Changes before the stored offset are skipped.</summary>
/// <remarks>A table's shape is the list of its column names and types.</remarks>
internal sealed class ChangeDecoder(CaptureContext capture, CapturePlan plan, IncrementalSnapshots snapshots)
{
    private const int WaitingMax = 500, WaitingCharactersMax = ByteSizes.MiB;

    private readonly WalProgress _progress = capture.Progress;
    private readonly Dictionary<uint, RelationTable> _relations = [];
    private readonly ToastLookup _toast = new(capture.Database);
    private readonly GeneratedColumns _generated = new(capture.Database);

    /// <summary>Consecutive changes of one table, which share a query for its generated columns. Any other message ends their wait, at
    /// the latest the commit.</summary>
    private readonly List<RowMessage> _waiting = [];
    private readonly CommitVisibility _visibility = new(capture.Database);
    private readonly byte[] _buffer = new byte[8 * ByteSizes.KiB];
    private Dictionary<uint, SourceTable> _tables = plan.Tables.ToDictionary(table => table.Id);
    private ChangeOrigin _origin;
    private long _waitingCharacters;

    /// <summary>The relation that the server has described last, until the next change. A change of a partition arrives as one of its
    /// table, but the first in each stream and after each alteration follows the partition's own description.</summary>
    private uint? _announced;

    public bool IsInTransaction { get; private set; }

    public ReplayCheck Replay { get; } = new(capture.Progress, capture.Slot);

    /// <summary>See <see cref="AdvanceTo"/>.</summary>
    public ulong Reached { get; private set; }

    private uint Transaction => _origin.Transaction!.Value;

    private bool IsNew => !_origin.Position.IsBefore(_progress.Next!.Value);

    /// <summary>Records that all transactions committed before this WAL position have arrived.</summary>
    public void AdvanceTo(ulong lsn)
    {
        if (Replay.IsPending) return;
        Reached = Math.Max(Reached, lsn);
        if (_progress.Next!.Value.Commit < lsn) _progress.Next = new(lsn, 0);
    }

    public void OnRescheduled()
    {
        _tables = plan.Tables.ToDictionary(table => table.Id);
        _relations.Clear();
    }

    /// <summary>Change path 2/10: turns a message into a <see cref="Change"/>. Next: <see cref="ChangeCapture.Add"/>.</summary>
    public async ValueTask TakeAsync(PgOutputReplicationMessage message, CancellationToken ct)
    {
        if (_waiting.Count > 0 && message is not (InsertMessage or UpdateMessage or DeleteMessage)) await ReleaseWaitingAsync(ct);
        switch (message)
        {
            case BeginMessage begin:
                IsInTransaction = true;
                var timeMs = new DateTimeOffset(begin.TransactionCommitTimestamp).ToUnixTimeMilliseconds();
                _origin = new((ulong)begin.TransactionFinalLsn, 0, begin.TransactionXid, timeMs);
                if (IsNew) _progress.Last = ReplayCheck.MarkOf(begin);
                break;
            case CommitMessage commit:
                IsInTransaction = false;
                if (IsNew && _origin.Index > 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: true);
                AdvanceTo((ulong)commit.TransactionEndLsn);
                break;
            case RelationMessage relation:
                // The definition is read only with the table's next new change. Changes before the stored offset are sent again with
                // definitions that are older than the stored one.
                _relations.Remove(relation.RelationId);
                _announced = relation.RelationId;
                break;
            case InsertMessage insert:
                await TakeRowAsync(new(insert.Relation, "c", null, await ReadAsync(insert.NewRow, ct), hasFullBeforeImage: false), ct);
                break;
            case UpdateMessage update:
                var old = (update as FullUpdateMessage)?.OldRow ?? (update as IndexUpdateMessage)?.Key;
                var before = old is null ? null : await ReadAsync(old, ct);
                var after = await ReadAsync(update.NewRow, ct);
                await TakeRowAsync(new(update.Relation, "u", before ?? after, after, update is FullUpdateMessage), ct);
                break;
            case DeleteMessage delete:
                var deleted = await ReadAsync((delete as FullDeleteMessage)?.OldRow ?? ((KeyDeleteMessage)delete).Key, ct);
                await TakeRowAsync(new(delete.Relation, "d", deleted, null, delete is FullDeleteMessage), ct);
                break;
            case TruncateMessage truncate:
                foreach (var relation in truncate.Relations) await ChangeAsync(RowMessage.Truncating(relation), ct);
                break;
        }
    }

    /// <summary>If the partitioned table has a full replica identity and a partition does not, that partition sends its key with nulls for
    /// the other columns, flagged as a whole row. <c>TableCheck</c> refuses such a partition, but it can be created and changed between two
    /// checks.</summary>
    private static bool MayBeKeyOnly(SourceTable table, string?[] row) =>
        table.IsPartitioned && table.HasKey && table.Columns.Zip(row).All(each => each.First.IsKey || each.Second is null);

    private static bool HasUnsupportedComposite(SourceTable table, string?[]? row)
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

    private ValueTask TakeRowAsync(RowMessage message, CancellationToken ct)
    {
        var waits = _relations.GetValueOrDefault(message.Relation.RelationId) is { HasGeneratedColumns: true };
        return waits || _waiting.Count > 0 ? TakeInTurnAsync(message, waits, ct) : ChangeAsync(message, ct);
    }

    private async ValueTask TakeInTurnAsync(RowMessage message, bool waits, CancellationToken ct)
    {
        if (_waiting is [var first, ..] && first.Relation.RelationId != message.Relation.RelationId) await ReleaseWaitingAsync(ct);
        if (!waits)
        {
            await ChangeAsync(message, ct);
            return;
        }

        _waiting.Add(message);
        _waitingCharacters += message.CountCharacters();
        if (_waiting.Count >= WaitingMax || _waitingCharacters >= WaitingCharactersMax) await ReleaseWaitingAsync(ct);
    }

    private async ValueTask ReleaseWaitingAsync(CancellationToken ct)
    {
        await _generated.CompleteAsync(_relations[_waiting[0].Relation.RelationId], _waiting, ct);
        foreach (var message in _waiting) await ChangeAsync(message, ct);
        _waiting.Clear();
        _waitingCharacters = 0;
    }

    private async ValueTask ChangeAsync(RowMessage message, CancellationToken ct)
    {
        var (relation, operation, isNew) = (message.Relation, message.Operation, IsNew);
        if (isNew && _origin.Index == 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: false);
        if (isNew && await DescribeAsync(relation, message.After ?? message.Before, ct) is { Table: var table, Shape: var shape } described)
        {
            if (described.HasGeneratedColumns && !message.IsWide) await _generated.CompleteAsync(described, [message], ct);
            var (before, after, hasFullBeforeImage) = (message.Before, message.After, message.HasFullBeforeImage);
            snapshots.NoteWriter(table, Transaction);
            if (capture.Layouts.RecordShape(table, shape)) plan.RequestCheck();
            if (table.IsOutbox || described.Identifies(before, after))
            {
                if (operation == "t") capture.Layouts.Partitions.OnTruncate(table);
                else if (capture.DetectKeyChange(table, _origin)) plan.RequestCheck();
                var change = new Change(table, _origin, operation, before, after, hasFullBeforeImage && !MayBeKeyOnly(table, before!));
                await (operation == "u" && !table.IsOutbox ? UpdateAsync(change, shape, ct) : AddAsync(change, shape, ct));
            }
            else
            {
                SkipUnidentified(table);
            }
        }

        if (operation != "t") NotePartition(relation.RelationId);
        (_origin, _announced) = (_origin with { Index = _origin.Index + 1 }, null);
        if (isNew) _progress.Next = _origin.Position;
    }

    private void NotePartition(uint tableId)
    {
        if (_announced is not { } partition || partition == tableId) return;
        if (_tables.GetValueOrDefault(tableId) is not { IsPartitioned: true, IsOutbox: false } table) return;
        capture.Layouts.Partitions.Filled.OnChange(table, partition);
    }

    /// <returns>Null if the table is not captured.</returns>
    private async ValueTask<RelationTable?> DescribeAsync(RelationMessage relation, string?[]? row, CancellationToken ct)
    {
        var id = relation.RelationId;
        var described = _relations.GetValueOrDefault(id);
        if (described is not null && !HasUnsupportedComposite(described.Table, described.Widen(row))) return described;
        if (!_tables.TryGetValue(id, out var known)) return null;
        await _visibility.WaitAsync(Transaction, ct);
        if (described is not null)
        {
            var table = await new TypeCatalog(capture.Database, capture.Settings).ResolveAsync(described.Table, ct);
            return _relations[id] = described with { Table = table };
        }

        described = await RelationTable.ReadAsync(capture, known, relation, Transaction, ct);
        capture.Guards.Check(described.Table);
        return _relations[id] = described;
    }

    /// <summary>Handles a change that lacks its row's key. Such a change cannot be published, so the table needs a truncate event and a new
    /// snapshot.</summary>
    private void SkipUnidentified(SourceTable table)
    {
        if (!capture.RepeatsSnapshots(table) && _progress[table].IsDone)
        {
            throw new ConnectorException($"a change of {table} at {_origin.Position} lacks its key, because the table's key or replica "
                + $"identity was different then: `actorbroker connect restart {capture.Context.Name} --set on-schema-change=snapshot` "
                + "truncates the table and reads it again");
        }

        capture.Invalidate(table);
        plan.RequestCheck();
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
        else
        {
            await AddAsync(change, shape, ct);
        }
    }

    private async ValueTask AddAsync(Change change, string shape, CancellationToken ct)
    {
        snapshots.Apply(change, shape);
        if (change.After?.Contains(Change.Unchanged) == true)
        {
            // A value that is queried can be newer than the rest of the row, so a row that awaits its first snapshot is left to that.
            bool? isUnread = NeedsAllValues(change) ? null
                : _progress[change.Table] is { IsDone: false, IsRepeated: false } ? await snapshots.WillEmitAsync(change, ct)
                : false;
            if (isUnread == true) return;
            await _visibility.WaitAsync(Transaction, ct);
            await (isUnread is null ? _toast.CompleteAsync(change, ct) : _toast.CompleteIfLatestAsync(change, ct));
        }

        if (!snapshots.TryTake(change)) capture.Add(change);
    }

    /// <summary>Whether no earlier record supplies the TOAST values. A row has none if it changed its key or entered a row filter. A filter
    /// or route may need the values too, or give the row a new topic.</summary>
    private bool NeedsAllValues(in Change change) => change.Operation == "c" || capture.Moves.CanMove(change.Table);
}
