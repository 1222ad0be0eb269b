using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Delivers the events of the binlog, but those of a transaction only once its outcome is known.</summary>
/// <remarks>A small transaction waits in memory. A second connection reads a large one to its end first, so that it needs neither memory
/// nor a disk.</remarks>
internal sealed class TransactionReader(MySqlCapture capture) : IAsyncDisposable
{
    private const int HeldBytesMax = 8 * ByteSizes.MiB, EventOverheadBytes = 64;
    private readonly BinlogConnection _connection = capture.NewConnection();
    private readonly Queue<BinlogEvent> _held = [];
    private byte[] _bodies = [];
    private int _heldBytes;
    private string _file = "";

    /// <summary>The rest of the XA transaction that is being committed, if it was not in memory.</summary>
    private BinlogConnection? _prepared;
    private BinlogEvent? _unread;

    /// <summary>The outcome of the transaction whose events are being delivered.</summary>
    public TransactionScan Scan { get; private set; } = null!;

    /// <summary>Whether it has received the beginning of a transaction, and not yet its end.</summary>
    public bool IsScanning => Scan is { IsComplete: false };

    private bool IsFull => _heldBytes > HeldBytesMax;

    public Task StartAsync(GtidSet after, CancellationToken ct) => _connection.StartAsync(after, capture.Progress.Reached, ct);

    /// <returns>False if <see cref="WaitAsync"/> is due.</returns>
    public bool TryRead(out BinlogEvent next)
    {
        if (_unread is { } again)
        {
            (next, _unread) = (again, null);
            return true;
        }

        if (_prepared is not null) return _prepared.TryRead(out next);
        if (!IsScanning)
        {
            if (_held.TryDequeue(out next)) return true;
            if (!_connection.TryRead(out next)) return false;
            if (next.Type == EventType.Rotate) _file = BinlogPlace.Of(next).File;
            if (!next.BeginsTransaction) return true;
            (Scan, _heldBytes) = (new(next, _file), 0);
            Hold(next);
        }

        for (next = default; IsScanning; Hold(next))
        {
            if (IsFull || !_connection.TryRead(out next)) return false;
            if (next.BeginsTransaction) throw EventReader.Malformed($"transaction {Scan.First.Gtid} has no end");
            Scan.Take(next);
        }

        if (Scan.IsPrepared) capture.Prepared.Add(Scan, _held);
        return _held.TryDequeue(out next);
    }

    /// <summary>Delivers the last event again.</summary>
    public void Unread(in BinlogEvent last) => _unread = last;

    public async Task WaitAsync(CancellationToken ct)
    {
        if (!IsScanning || !IsFull)
        {
            await (_prepared ?? _connection).WaitAsync(ct);
            return;
        }

        await using var ahead = capture.NewConnection();
        await ahead.StartAsync(Scan.Mark.Place, ct);
        var whole = await TransactionScan.ReadAsync(ahead, _file, ct);
        Scan = whole?.Mark == Scan.Mark ? whole : throw Moved(Scan);
        if (Scan.IsPrepared) capture.Prepared.Add(Scan, null);
    }

    /// <summary>After an XA COMMIT, delivers the events that were prepared, without their GTID.</summary>
    /// <returns>False if the binlog no longer has them.</returns>
    public async Task<bool> TryBeginReplayAsync(CancellationToken ct)
    {
        if (await capture.Prepared.FindAsync(Scan, ct) is not var (scan, events)) return false;
        Scan = scan;
        foreach (var each in events?.Skip(1) ?? []) _held.Enqueue(each);
        if (events is not null) return true;
        var first = await (_prepared = capture.NewConnection()).ReadAtAsync(scan.Mark.Place, ct);
        return first.Fingerprint == scan.Mark.Fingerprint ? true : throw Moved(scan);
    }

    public async ValueTask EndReplayAsync()
    {
        if (_prepared is not null) await _prepared.DisposeAsync();
        _prepared = null;
    }

    public async ValueTask DisposeAsync()
    {
        await EndReplayAsync();
        await _connection.DisposeAsync();
    }

    private static ConnectorException Moved(TransactionScan scan) => new(
        $"a second connection does not find transaction {scan.First.Gtid} at {scan.Mark.Place}: the setting from must name one server");

    /// <summary>The last event needs no copy, because it is delivered before the connection is read again.</summary>
    private void Hold(BinlogEvent next)
    {
        var start = _heldBytes;
        _heldBytes += next.Body.Length + EventOverheadBytes;
        if (IsScanning && !IsFull)
        {
            // The earlier events keep the earlier array.
            if (_heldBytes > _bodies.Length) _bodies = new byte[Math.Min(HeldBytesMax, 2 * _heldBytes)];
            next.Body.CopyTo(_bodies.AsMemory(start));
            next = next with { Body = _bodies.AsMemory(start, next.Body.Length) };
        }

        _held.Enqueue(next);
    }
}
