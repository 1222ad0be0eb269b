using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <param name="Events">Null if they must be read from the binlog again.</param>
internal sealed record PreparedTransaction(TransactionScan Scan, BinlogEvent[]? Events);

/// <summary>The XA transactions that await their outcome. Their rows are logged when they are prepared, which can be days before.</summary>
internal sealed class PreparedTransactions(MySqlCapture capture)
{
    private const long BytesMax = 4 * ByteSizes.MiB;
    private readonly Dictionary<string, PreparedTransaction> _pending = [];
    private readonly HashSet<string> _searchedFiles = [];
    private long _bytes;

    /// <summary>Whether a commit may have been streamed since the last wait, as by an earlier run.</summary>
    private bool _hasCommitted = true;

    public void OnCommit() => _hasCommitted = true;

    /// <inheritdoc cref="BinlogHistory.AwaitXaCommitsAsync"/>
    /// <remarks>A transaction that stays prepared must not delay every chunk. A window has the commits that are not streamed yet.</remarks>
    public async Task<BinlogPlace> AwaitCommitsAsync(CancellationToken ct)
    {
        if (!_hasCommitted) return capture.Progress.Reached;
        _hasCommitted = capture.Progress.Gtids is null;
        return await capture.Binlog.AwaitXaCommitsAsync(capture.Clock, ct);
    }

    public void Add(TransactionScan scan, IReadOnlyCollection<BinlogEvent>? events)
    {
        var xid = scan.Xid ?? throw EventReader.Malformed($"transaction {scan.First.Gtid} is prepared without an ID");
        Remove(xid);
        if (_bytes + BytesOf(events) > BytesMax) events = null;
        _bytes += BytesOf(events);
        _pending[xid] = new(scan, events?.Select(each => each with { Body = each.Body.ToArray() }).ToArray());
    }

    public void Remove(string xid)
    {
        if (_pending.Remove(xid, out var prepared)) _bytes -= BytesOf(prepared.Events);
    }

    /// <summary>Finds what a transaction commits. If that was prepared before this run, it searches the binlog, newest file first, which
    /// also works after a failover.</summary>
    /// <returns>Null if the binlog no longer has it.</returns>
    public async Task<PreparedTransaction?> FindAsync(TransactionScan commit, CancellationToken ct)
    {
        if (_pending.GetValueOrDefault(commit.Xid!) is { Events: not null } held) return held;
        var files = (await ServerInfo.FileEndsAsync(capture.Database, ct)).ConvertAll(file => file with { Offset = 4 });
        foreach (var file in files.Where(file => file.IsBefore(commit.Mark.Place)).Reverse())
        {
            if (!_pending.ContainsKey(commit.Xid!) && _searchedFiles.Add(file.File)) await SearchAsync(file, commit.Mark.Place, ct);
        }

        return _pending.GetValueOrDefault(commit.Xid!) is { } found && files[0].IsBefore(found.Scan.Mark.Place) ? found : null;
    }

    private static long BytesOf(IReadOnlyCollection<BinlogEvent>? events) => events?.Sum(each => each.Size) ?? 0;

    /// <summary>Adds all that is pending at the end of a file, so that one search serves every commit after a restart.</summary>
    private async Task SearchAsync(BinlogPlace start, BinlogPlace end, CancellationToken ct)
    {
        Dictionary<string, TransactionScan> open = [];
        await using var connection = capture.NewConnection();
        await connection.StartAsync(start, ct);
        try
        {
            while (await TransactionScan.ReadAsync(connection, start.File, ct) is { } scan && scan.Mark.Place.IsBefore(end))
            {
                if (scan is { Xid: { } xid, IsPrepared: true }) open[xid] = scan;
                else if (scan.Xid is not null) open.Remove(scan.Xid);
            }
        }
        catch (BinlogRefusedException refused) when (refused.IsUnreadable)
        {
            // The file was purged, or is from a time without GTIDs. An older one could have an earlier use of the same ID.
            _searchedFiles.UnionWith((await ServerInfo.FileEndsAsync(capture.Database, ct)).Select(file => file.File));
            return;
        }

        foreach (var (xid, scan) in open) _pending.TryAdd(xid, new(scan, null));
    }
}
