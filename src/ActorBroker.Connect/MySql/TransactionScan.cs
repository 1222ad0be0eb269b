using System.Text;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Follows the events of one transaction to its end, to learn which of its rows are committed.</summary>
/// <remarks>The server logs rows that are rolled back if their transaction has also used a temporary table, or a table without
/// transactions. Row events are known by their ordinal, because those of a compressed transaction have no places.</remarks>
internal sealed class TransactionScan
{
    private static readonly Comparer<(long Start, long End)> Overlap =
        Comparer<(long Start, long End)>.Create((one, other) => one.End <= other.Start ? -1 : other.End <= one.Start ? 1 : 0);
    private Dictionary<string, long>? _savepoints;
    private List<(long Start, long End)>? _undone;
    private long _rowEvents;
    private bool _hasCommit;

    public TransactionScan(in BinlogEvent first, string file)
    {
        (First, Mark) = (GtidEvent.Parse(first), new(new(file, first.Start), first.Fingerprint, IsTransaction: true));
        _hasCommit = First.HasCommit;
    }

    public GtidEvent First { get; }

    public BinlogMark Mark { get; }

    public bool IsComplete { get; private set; }

    /// <summary>Whether it is the first half of an XA transaction, whose outcome a later transaction gives.</summary>
    public bool IsPrepared { get; private set; }

    /// <summary>The ID of the XA transaction that it prepares or ends.</summary>
    public string? Xid { get; private set; }

    public bool HasRollback => _undone is not null;

    /// <summary>The server also ignores accents in the names of savepoints.</summary>
    public bool HasUnknownSavepoint { get; private set; }

    /// <summary>Reads the next transaction of a connection to its end, without keeping its events.</summary>
    /// <returns>Null if the file has no further transaction.</returns>
    public static async Task<TransactionScan?> ReadAsync(BinlogConnection connection, string file, CancellationToken ct)
    {
        TransactionScan? scan = null;
        while (scan is not { IsComplete: true })
        {
            if (!connection.TryRead(out var next)) await connection.WaitAsync(ct);
            else if (next.BeginsTransaction) scan = new(next, file);
            else if (next.Type == EventType.Rotate && BinlogPlace.Of(next).File != file) return null;
            else scan?.Take(next);
            ct.ThrowIfCancellationRequested();
        }

        return scan;
    }

    public bool IsUndone(long rowEvent) => _undone?.BinarySearch((rowEvent, rowEvent + 1), Overlap) >= 0;

    public void Take(in BinlogEvent next)
    {
        if (next.HasRows) _rowEvents++;
        else if (next.Type is EventType.Query or EventType.CompressedQuery) Take(QueryEvent.Parse(next));
        else if (next.Type == EventType.XaPrepare) (IsComplete, IsPrepared) = (true, new EventReader(next.Body.Span).Byte() == 0);
        else IsComplete = next.Type == EventType.Xid || (!_hasCommit && next.Type != EventType.Heartbeat && !next.IsIgnorable);
    }

    private void Take(QueryEvent query)
    {
        var text = query.Text.AsSpan();
        var isRollback = text.SequenceEqual("ROLLBACK"u8);
        _hasCommit |= text.SequenceEqual("BEGIN"u8) || text.StartsWith("XA START "u8);
        IsComplete = !_hasCommit || isRollback || text.SequenceEqual("COMMIT"u8);
        if (isRollback) Undo(0);
        if (text.StartsWith("XA "u8)) Xid = Encoding.UTF8.GetString(text).Split(' ', 3)[^1];
        if (text.StartsWith("SAVEPOINT "u8)) (_savepoints ??= new(StringComparer.OrdinalIgnoreCase))[NameAfter("SAVEPOINT")] = _rowEvents;
        if (!text.StartsWith("ROLLBACK TO "u8)) return;
        if (_savepoints is not null && _savepoints.TryGetValue(NameAfter("ROLLBACK TO"), out var start)) Undo(start);
        else HasUnknownSavepoint = true;

        string NameAfter(string words) => SqlTokens.Of(Encoding.UTF8.GetString(query.Text)[words.Length..], query.SqlMode, "").Name();
    }

    private void Undo(long start)
    {
        if (start == _rowEvents) return;
        for (_undone ??= []; _undone is [.., var last] && last.End >= start; _undone.RemoveAt(_undone.Count - 1))
        {
            start = Math.Min(start, last.Start);
        }

        _undone.Add((start, _rowEvents));
    }
}
