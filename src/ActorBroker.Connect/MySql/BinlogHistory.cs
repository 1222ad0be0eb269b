using ActorBroker.Connect.MySql.Binlog;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>Compares the connector's position with the transactions that the server has.</summary>
internal sealed class BinlogHistory(string connector, MySqlDatabase database, ServerInfo server)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10), XaCommitTimeMax = TimeSpan.FromSeconds(1);

    public string Remedy => $"`actorbroker connect offsets {connector} --reset --set truncate-first=on` reads all tables again";

    /// <summary>The place up to which MariaDB's current transaction sees the binlog's transactions.</summary>
    public static async Task<BinlogPlace> VisibleEndAsync(MySqlDatabase session, CancellationToken ct)
    {
        var status = (await session.QueryAsync("SHOW STATUS LIKE 'binlog_snapshot_%'", ct))
            .ToDictionary(row => row[0]!, row => row[1]!, StringComparer.OrdinalIgnoreCase);
        return new(status["binlog_snapshot_file"], NumberOf(status["binlog_snapshot_position"]));
    }

    /// <summary>The transactions that the server has committed.</summary>
    public Task<GtidSet> ExecutedAsync(CancellationToken ct) =>
        SetAsync(server.IsMariaDb ? "CONCAT(@@global.gtid_binlog_state, ',', @@global.gtid_slave_pos)" : "@@global.gtid_executed", ct);

    /// <summary>MariaDB's position before a place.</summary>
    public Task<GtidSet> BeforeAsync(BinlogPlace place, CancellationToken ct) =>
        SetAsync("BINLOG_GTID_POS(?, ?)", ct, place.File, place.Offset);

    /// <returns>Why the connector cannot continue from a position without a gap, or null.</returns>
    public async Task<string?> ProblemAsync(BinlogPosition position, CancellationToken ct)
    {
        var read = GtidSet.Parse(position.Gtids, position.IsMariaDb);
        if (position.IsMariaDb != server.IsMariaDb) return Diverged(position);
        var files = await ServerInfo.FileEndsAsync(database, ct);

        // MySQL sends a transaction before it lists it as executed, so on the same server only the files show a loss at once.
        var isSameServer = position.Server == server.Id;
        if (isSameServer && files[^1].IsBefore(position.Reached)) return Diverged(position);
        if ((server.IsMariaDb || !isSameServer || position.Mark is not { IsTransaction: true } || !files.Exists(IsMarked))
            && !(await ExecutedAsync(ct)).Contains(read))
        {
            return Diverged(position);
        }

        var purged = await (server.IsMariaDb ? BeforeAsync(files[0] with { Offset = 4 }, ct) : SetAsync("@@global.gtid_purged", ct));
        return read.Contains(purged) ? null
            : $"the server has purged changes from its binlog that the connector has not read (read: {read}; purged: {purged}). "
                + $"Name a server that still has them, or else {Remedy}; binlog_expire_logs_seconds keeps the binlog longer";

        bool IsMarked(BinlogPlace file) => file.File == position.Mark!.Place.File;
    }

    /// <summary>A server that was restored gives the GTIDs of lost transactions to new ones, so this also compares the last event that was
    /// read.</summary>
    /// <exception cref="ConnectorException">The connector cannot continue without a gap.</exception>
    public async Task CheckAsync(BinlogPosition position, BinlogConnection binlog, CancellationToken ct)
    {
        if (await ProblemAsync(position, ct) is { } problem) throw new ConnectorException(problem);
        var files = await ServerInfo.FileEndsAsync(database, ct);
        if (position.Mark is not { } mark || !files.Exists(file => file.File == mark.Place.File)) return;
        try
        {
            if ((await binlog.ReadAtAsync(mark.Place, ct)).Fingerprint == mark.Fingerprint) return;
        }
        catch (Exception cause) when (cause is BinlogRefusedException { IsAccessDenied: false } or InvalidDataException)
        {
            throw new ConnectorException(Diverged(position), cause);
        }

        throw new ConnectorException(Diverged(position));
    }

    /// <summary>Waits until queries see every transaction that was read. The server sends a transaction before it commits it, long before
    /// with semisynchronous replication.</summary>
    public async Task AwaitVisibleAsync(BinlogPosition position, TimeProvider clock, CancellationToken ct)
    {
        var read = GtidSet.Parse(string.Join(',', position.Partial.Keys.Prepend(position.Gtids)), server.IsMariaDb);
        while (server.IsMariaDb
            ? position.Mark is { IsTransaction: true } mark && !mark.Place.IsBefore(await VisibleEndAsync(database, ct))
            : !(await ExecutedAsync(ct)).Contains(read))
        {
            await Task.Delay(PollInterval, clock, ct);
        }
    }

    /// <summary>Waits for the XA commits that MariaDB has logged but not yet made visible. It lists them as prepared, and a transaction
    /// that stays in that list has no logged commit.</summary>
    /// <returns>The place up to which it has waited.</returns>
    public async Task<BinlogPlace> AwaitXaCommitsAsync(TimeProvider clock, CancellationToken ct)
    {
        var (place, since) = (await VisibleEndAsync(database, ct), clock.GetTimestamp());
        for (var pending = await ListAsync(); pending.Count > 0 && clock.GetElapsedTime(since) < XaCommitTimeMax;)
        {
            await Task.Delay(PollInterval, clock, ct);
            pending.IntersectWith(await ListAsync());
        }

        return place;

        async Task<HashSet<string?>> ListAsync() => [.. (await database.QueryAsync("XA RECOVER FORMAT = 'SQL'", ct)).Select(row => row[3])];
    }

    private string Diverged(BinlogPosition position) =>
        $"the server lacks transactions that the connector has read ({position.Gtids}): it is a different server, was restored or reset, "
        + $"or is a replica that lags. Name a server that has them, or else {Remedy}";

    private async Task<GtidSet> SetAsync(string expression, CancellationToken ct, params object?[] arguments) => GtidSet.Parse(
        (await database.QueryAsync($"SELECT {expression}", ct, arguments))[0][0]
            ?? throw new ConnectorException("a binlog file was purged while the connector examined it"),
        server.IsMariaDb);
}
