using ActorBroker.Connect.MySql.Binlog;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>Compares the connector's position with the transactions that the server has.</summary>
internal sealed class BinlogHistory(string connector, MySqlDatabase database, ServerInfo server)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10), XaCommitTimeMax = TimeSpan.FromSeconds(1);

    public string Remedy => $"`actorbroker connect offsets {connector} --reset` reads all tables again";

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

    /// <returns>Why another server cannot take over at a position, or null. That is no loss yet: the earlier one may return.</returns>
    /// <exception cref="LostChangesException">The server has lost transactions that were read, or purged unread ones.</exception>
    public async Task<string?> ProblemAsync(BinlogPosition position, CancellationToken ct)
    {
        var read = GtidSet.Parse(position.Gtids, position.IsMariaDb);
        var lags = $"the server lacks transactions that the connector has read ({read}): it is a different server, or a replica that lags. "
            + $"Let it catch up, name a server that has them, or else {Remedy}";
        if (position.IsMariaDb != server.IsMariaDb) return lags;
        var files = await ServerInfo.FileEndsAsync(database, ct);

        // MySQL sends a transaction before it lists it as executed, so on the same server only the files show a loss at once.
        var mark = position.Server == server.Id ? position.Mark : null;
        var isMarkPurged = mark is not null && !files.Exists(file => file.File == mark.Place.File);
        var end = files.FirstOrDefault(file => file.File == position.Reached.File && mark is { IsTransaction: false }, files[^1]);
        if (position.Server == server.Id && end.IsBefore(position.Reached)) throw Restored(position);
        if (server.IsMariaDb || mark is not { IsTransaction: true } || isMarkPurged)
        {
            var executed = await ExecutedAsync(ct);
            if (!executed.HasAll(read, server.Issues)) throw Restored(position);
            if (!executed.HasAll(read, _ => true)) return lags;
        }

        var purged = await (server.IsMariaDb ? BeforeAsync(files[0] with { Offset = 4 }, ct) : SetAsync("@@global.gtid_purged", ct));
        if (!read.Contains(purged))
        {
            var problem = $"the server has purged changes from its binlog that the connector has not read (read: {read}; purged: {purged}; "
                + (server.IsMariaDb || server.LogsApplied ? "" : "a replica needs log_replica_updates in my.cnf; ")
                + "binlog_expire_logs_seconds, or mysql.rds_set_configuration on RDS, keeps it longer)";
            return mark is null ? $"{problem}. Name a server that has them, or else {Remedy}" : throw new LostChangesException(problem);
        }

        // All that was read is in purged files. If a later file has such a GTID, it belongs to another transaction.
        return isMarkPurged && !purged.HasAll(read, server.Issues) ? throw Restored(position) : null;
    }

    /// <summary>A server that was restored gives the GTIDs of lost transactions to new ones, so this also compares the last event that was
    /// read.</summary>
    public async Task CheckAsync(BinlogPosition position, Func<BinlogConnection> connect, CancellationToken ct)
    {
        await ThrowIfInvalidAsync(position, ct);
        if (position.Mark is { } mark && await HasFileAsync(mark.Place) && !await IsInPlaceAsync(mark, connect(), ct)
            && await HasFileAsync(mark.Place))
        {
            throw Restored(position);
        }

        if (!server.IsMariaDb && await HasFileAsync(position.Reached)) await ThrowIfAnonymousAsync(position.Reached, connect(), ct);

        async Task<bool> HasFileAsync(BinlogPlace place) =>
            (await ServerInfo.FileEndsAsync(database, ct)).Exists(file => file.File == place.File);
    }

    public async Task ThrowIfInvalidAsync(BinlogPosition position, CancellationToken ct)
    {
        if (await ProblemAsync(position, ct) is { } problem) throw new ConnectorException(problem);
    }

    /// <summary>Waits until queries see every transaction that was read. The server sends a transaction before it commits it, long before
    /// with semisynchronous replication.</summary>
    public Task AwaitVisibleAsync(BinlogPosition position, TimeProvider clock, CancellationToken ct) =>
        TryAwaitVisibleAsync(position, clock, TimeSpan.MaxValue, ct);

    /// <inheritdoc cref="AwaitVisibleAsync"/>
    public async Task<bool> TryAwaitVisibleAsync(BinlogPosition position, TimeProvider clock, TimeSpan limit, CancellationToken ct)
    {
        var since = clock.GetTimestamp();
        var read = GtidSet.Parse(string.Join(',', position.Partial.Keys.Prepend(position.Gtids)), server.IsMariaDb);
        while (server.IsMariaDb
            ? position.Mark is { IsTransaction: true } mark && !mark.Place.IsBefore(await VisibleEndAsync(database, ct))
            : !(await ExecutedAsync(ct)).Contains(read))
        {
            if (clock.GetElapsedTime(since) > limit) return false;
            await Task.Delay(PollInterval, clock, ct);
        }

        return true;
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

    private static LostChangesException Restored(BinlogPosition position) =>
        new($"the server lacks transactions that the connector has read ({position.Gtids}): it was restored or reset, or is another one");

    private static async Task<bool> IsInPlaceAsync(BinlogMark mark, BinlogConnection connection, CancellationToken ct)
    {
        await using var binlog = connection;
        try
        {
            return (await binlog.ReadAtAsync(mark.Place, ct)).Fingerprint == mark.Fingerprint;
        }
        catch (Exception cause) when (cause is BinlogRefusedException { IsUnreadable: true } or BinlogRefusedException { IsEnd: true }
            or InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>A request by GTIDs skips the files before the next GTID, with all that was logged while gtid_mode was off.</summary>
    private static async Task ThrowIfAnonymousAsync(BinlogPlace place, BinlogConnection connection, CancellationToken ct)
    {
        await using var binlog = connection;
        await binlog.StartAsync(place, ct);
        try
        {
            for (BinlogEvent next = default; !next.BeginsTransaction;)
            {
                if (!binlog.TryRead(out next)) await binlog.WaitAsync(ct);
            }
        }
        catch (BinlogRefusedException refused) when (refused.IsEnd || refused.IsUnreadable)
        {
            if (refused.IsAnonymous) throw new LostChangesException($"the server has logged transactions without GTIDs after {place}");
        }
    }

    private async Task<GtidSet> SetAsync(string expression, CancellationToken ct, params object?[] arguments) => GtidSet.Parse(
        (await database.QueryAsync($"SELECT {expression}", ct, arguments))[0][0]
            ?? throw new ConnectorException("a binlog file was purged while the connector examined it"),
        server.IsMariaDb);
}
