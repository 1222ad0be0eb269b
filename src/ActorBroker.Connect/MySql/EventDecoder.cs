using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Turns the events of one connection into records and offsets.</summary>
internal sealed class EventDecoder(MySqlCapture capture, TablePlan plan, TransactionReader reader)
{
    /// <summary>By its ID, the database and name of each table that a prepared XA transaction has changed.</summary>
    private static readonly StateFamily<string[][]?> XaTables = new("xa ", StateJson.Of<string[][]>());

    /// <summary>An entry among the counts of an incomplete transaction. Those of version 1.3.0 lack it, and include undone rows.</summary>
    private const string CommittedOnly = "committed only";
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly RowDecoder _tables = new(capture, plan);
    private readonly StatementDecoder _statements = new(capture, plan);
    private readonly List<(string?[]? Before, string?[]? After)> _rows = [];

    /// <summary>The number of changes of each table so far in the transaction.</summary>
    private readonly Dictionary<TableName, long> _counts = [];

    /// <summary>The same for the changes that an earlier run has published.</summary>
    private Dictionary<string, long>? _published;
    private GtidEvent _transaction;
    private ChangeOrigin _origin;
    private string _file = "";
    private long _rowEvents;
    private bool _hasStatements;

    /// <summary>The end of the XA COMMIT whose prepared events are being delivered.</summary>
    private long? _xaCommitEnd;

    public bool IsInTransaction { get; private set; }

    private string Gtid => ((BinlogOrigin)_origin.Details!).Gtid!;

    private bool IsPreparing => IsInTransaction && reader.Scan.IsPrepared && _xaCommitEnd is null;

    /// <summary>Notes the place before an event, which is reached even if the event is not taken.</summary>
    public void Approach(in BinlogEvent next)
    {
        if (next.BeginsTransaction && !IsInTransaction) _progress.AdvanceTo(new(_file, next.Start));
    }

    public ValueTask TakeAsync(in BinlogEvent next, CancellationToken ct)
    {
        switch (next.Type)
        {
            case EventType.TableMap:
                return _tables.MapAsync(next, ct);
            case EventType.Query or EventType.CompressedQuery:
                return QueryAsync(QueryEvent.Parse(next), next.Seconds, next.End, ct);
            case EventType.Gtid or EventType.TaggedGtid or EventType.MariaDbGtid:
                Begin(next);
                break;
            case EventType.Xid:
                Commit(next.End);
                break;
            case EventType.XaPrepare:
                if (IsPreparing) Prepare();
                Commit(_xaCommitEnd ?? next.End);
                return reader.EndReplayAsync();
            case EventType.Rotate:
                _file = BinlogPlace.Of(next).File;
                if (!IsInTransaction) _progress.AdvanceTo(BinlogPlace.Of(next));
                break;
            case EventType.FormatDescription:
                _progress.Mark ??= new(new(_file, 4), next.Fingerprint, IsTransaction: false);
                capture.Gaps.BeginFile(next.Seconds);
                break;
            case var _ when next.HasRows:
                Rows(next);
                break;
            default:
                Other(next);
                break;
        }

        return default;
    }

    /// <summary>Call it between transactions when a snapshot needs the changes of tables, or has defined them.</summary>
    public void ForgetMaps(List<CatalogTable> tables) => tables.ForEach(table => _tables.ForgetMaps(table.Name));

    /// <summary>Adds to the offsets how much of the open transaction is in the batch.</summary>
    public void RecordPartial()
    {
        if (!IsInTransaction || IsPreparing || _counts.Count == 0) return;
        var counts = _progress.Partial[Gtid] = _published?.ToDictionary() ?? [];
        if (reader.Scan.HasRollback) counts[CommittedOnly] = 1;
        foreach (var (table, count) in _counts) counts[$"{table}"] = Math.Max(count, counts.GetValueOrDefault($"{table}"));
    }

    private void Other(in BinlogEvent next)
    {
        var place = new BinlogPlace(_file, next.End);
        var changesRows = next.Type != EventType.Heartbeat && !next.IsIgnorable;
        _hasStatements |= changesRows;
        if (changesRows && !IsPreparing && (IsInTransaction || _progress.Reached.IsBefore(place)))
        {
            if (next.Type == EventType.Incident) capture.Stamps.Miss($"incident {place}");
            _statements.Miss(null, next.Type switch
            {
                EventType.Incident => $"the server has logged an incident before {place}: it could not log some changes",
                EventType.ExecuteLoad => $"a LOAD DATA before {place} was logged without binlog_format=ROW",
                _ => $"the event before {place} has the type {(int)next.Type}, which is not supported",
            });
            if (IsInTransaction && !_transaction.HasCommit) Commit(next.End);
        }

        if (!IsInTransaction) _progress.AdvanceTo(place);
    }

    private void Begin(in BinlogEvent first)
    {
        if (IsInTransaction) throw EventReader.Malformed($"transaction {Gtid} has no end");
        (_transaction, IsInTransaction, _rowEvents, _hasStatements, _xaCommitEnd) = (reader.Scan.First, true, 0, false, null);
        _origin = new((ulong)first.Start, 0, 0, _transaction.TimeMs, new BinlogOrigin($"{_transaction.Gtid}", _file));
        _progress.Mark = reader.Scan.Mark;
        _published = _progress.Partial.GetValueOrDefault(Gtid);
        capture.Gaps.Check(_transaction.Gtid);
        _tables.BeginTransaction();
        capture.Window?.Begin(_transaction.Gtid);
        if (_published is null || !reader.Scan.HasRollback || _published.ContainsKey(CommittedOnly)) return;
        foreach (var table in capture.Defined.Where(name => _published.ContainsKey($"{name}")))
        {
            _statements.Miss(table, $"an earlier version has published rows that transaction {Gtid} rolled back");
        }
    }

    private void Commit(long end)
    {
        if (!IsInTransaction) throw EventReader.Malformed($"the transaction before {_file}:{end} has no GTID");
        if (_origin.Index > 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: true);
        _progress.Gtids!.Add(_transaction.Gtid);
        _progress.Partial.Remove(Gtid);
        _progress.AdvanceTo(new(_file, end));
        _counts.Clear();
        _tables.ForgetMaps(onlyIfMany: true);
        IsInTransaction = false;
    }

    private async ValueTask QueryAsync(QueryEvent query, uint beganAt, long end, CancellationToken ct)
    {
        if (!IsInTransaction) throw EventReader.Malformed($"the statement before {_file}:{end} has no GTID");
        var sql = await capture.Charsets.TextOfAsync(query, ct);
        if (sql == "BEGIN" || Begins("XA START "))
        {
            _transaction = _transaction with { HasCommit = true };
        }
        else if (Begins("XA "))
        {
            if (!Begins("XA END ")) await EndXaAsync(isCommit: Begins("XA COMMIT "), end, ct);
        }
        else if (sql != "COMMIT" && !Begins("SAVEPOINT ") && !Begins("ROLLBACK") && !_transaction.IsUnfinishedAlter)
        {
            _hasStatements = true;
            if (!IsPreparing) _statements.Apply(new(sql, query.SqlMode, query.Database), beganAt, _origin);
            if (!_transaction.HasCommit) _tables.ForgetMaps(onlyIfMany: false);
        }

        if (!_transaction.HasCommit || sql is "COMMIT" or "ROLLBACK") Commit(end);

        bool Begins(string words) => sql.StartsWith(words, StringComparison.Ordinal);
    }

    /// <summary>The prepared events become part of the transaction that commits them, with its GTID and its place.</summary>
    private async Task EndXaAsync(bool isCommit, long end, CancellationToken ct)
    {
        var xid = reader.Scan.Xid!;
        var tables = _progress[XaTables[xid]] is { } known
            ? Array.ConvertAll(known, name => (TableName?)new(name[0], name[1]))
            : [null];
        _progress[XaTables[xid]] = null;
        var isWanted = Array.Exists(tables, table => table is not { } name || capture.Settings.IsSelected(name) || capture.Cascades.HasAny);
        if (isCommit && isWanted)
        {
            capture.Window?.BeginXaCommit();
            capture.Prepared.OnCommit();
            var why = $"{Gtid} commits an XA transaction whose rows the binlog no longer has";
            if (await reader.TryBeginReplayAsync(ct)) (_xaCommitEnd, _transaction) = (end, _transaction with { HasCommit = true });
            else Array.ForEach(tables, table => _statements.Miss(table, why));
        }

        capture.Prepared.Remove(xid);
    }

    /// <summary>A statement can change any table, as can a transaction without this offset.</summary>
    private void Prepare() => _progress[XaTables[reader.Scan.Xid!]] =
        _hasStatements ? null : [.. _counts.Keys.Select(name => (string[])[name.Database, name.Table])];

    private void Rows(in BinlogEvent source)
    {
        if (!IsInTransaction) throw EventReader.Malformed($"the rows before {_file}:{source.End} have no GTID");
        if (reader.Scan.IsUndone(_rowEvents++)) return;
        var mapped = _tables.TableOf(source);
        if (!IsPreparing) capture.Cascades.OnRows(source, mapped);
        var isAwaited = capture.Window?.Wants(mapped.Name) == true;
        if (!IsPreparing && mapped.Table is null && !isAwaited && capture.DefinitionOf(mapped.Name) is null) return;
        var count = _counts[mapped.Name] = _counts.GetValueOrDefault(mapped.Name);
        if (IsPreparing) return;
        var problem = reader.Scan.HasUnknownSavepoint ? "a rollback names an unknown savepoint" : RowDecoder.Read(source, mapped, _rows);
        if (problem is not null)
        {
            _statements.Miss(mapped.Name, $"in transaction {Gtid} {problem}");
            return;
        }

        if (isAwaited) capture.Window!.Apply(mapped, _rows);
        if (mapped.Table is not { } table) return;
        var published = _published?.GetValueOrDefault($"{mapped.Name}") ?? 0;
        foreach (var (before, after) in _rows)
        {
            if (++count > published) Publish(table, mapped.Definition!, before, after);
            _origin = _origin with { Index = _origin.Index + 1 };
        }

        _counts[mapped.Name] = count;
    }

    private void Publish(SourceTable table, TableDefinition definition, string?[]? before, string?[]? after)
    {
        if (_origin.Index == 0) capture.Records.AddBoundary(_progress.Batch, _origin, isEnd: false);
        if (after is not null) capture.Empties.Fill(table, definition, after);
        if (capture.Settings.NullsZeroDates)
        {
            definition.NullZeroDates(before);
            definition.NullZeroDates(after);
        }

        var change = new Change(table, _origin, before is null ? "c" : after is null ? "d" : "u", before, after, before is not null);
        var keyChanged = false;
        for (var i = 0; before is not null && i < after?.Length; i++) keyChanged |= table.Columns[i].IsKey && before[i] != after[i];
        if (keyChanged && !table.IsOutbox)
        {
            Add(change with { Operation = "d", After = null });
            change = new(table, _origin, "c", After: after);
        }

        Add(change);
    }

    private void Add(in Change change)
    {
        if (capture.Reading?.TryHold(change) != true) capture.Add(change);
    }
}
