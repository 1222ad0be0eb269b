using ActorBroker.Client.Connectors;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>A connector's replication slot, and its publication of the same name.</summary>
internal sealed class Slot(ConnectorContext context, Database database)
{
    private const int FailoverVersion = 17;
    private readonly long _alarmBytes = context.Settings.Bytes("slot-alarm", ByteSizes.GiB, ByteSizes.MiB, long.MaxValue);
    private readonly long _limitBytes = context.Settings.Bytes("slot-limit", 20L * ByteSizes.GiB, ByteSizes.MiB, long.MaxValue);

    public string Name { get; } = $"actorbroker_{context.Name.Replace('-', '_')}";

    public string WayBack => $"Changes are missing. `actorbroker connect positions {context.Name} --reset` starts over with a snapshot; "
        + "with `--set truncate-first=on`, sinks also lose the rows that were deleted meanwhile";

    /// <summary>Has the tables published. Before there is a slot: it reads each change with the publication of that change's time.</summary>
    public async Task PublishAsync(IEnumerable<SourceTable> tables, CancellationToken ct)
    {
        switch (await database.QueryAsync("SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate FROM pg_publication WHERE pubname = $1", ct, Name))
        {
            case []:
                await database.QueryAsync($"CREATE PUBLICATION {Name} WITH (publish_via_partition_root)", ct);
                break;
            case [["f"]]:
                throw new ConnectorException($"the publication leaves changes out (ALTER PUBLICATION {Name} SET (publish = 'insert, update, delete, truncate'))");
        }

        foreach (var table in await UnpublishedAsync(tables, ct))
        {
            await database.QueryAsync($"ALTER PUBLICATION {Name} ADD TABLE ONLY {table.Sql}", ct);
        }
    }

    public async Task<SourceTable[]> UnpublishedAsync(IEnumerable<SourceTable> tables, CancellationToken ct)
    {
        var published = await database.QueryAsync("SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1", ct, Name);
        return [.. tables.Where(table => !published.Exists(row => row[0] == table.Schema && row[1] == table.Name))];
    }

    /// <summary>In the place of one that is left from earlier positions.</summary>
    public async Task CreateAsync(CancellationToken ct)
    {
        await DropAsync(ct);
        var failover = await database.VersionAsync(ct) >= FailoverVersion ? ", failover => true" : "";
        await database.QueryAsync($"SELECT pg_create_logical_replication_slot($1, 'pgoutput'{failover})", ct, Name);
    }

    /// <summary>Sees that it has all changes from a position on.</summary>
    /// <returns>False: the server's log ends before that.</returns>
    public async Task<bool> ReachesAsync(ChangePosition position, CancellationToken ct)
    {
        var state = await ReadAsync(ct) ?? throw new ConnectorException(Lost());
        if (state.Confirmed > position.Commit) throw new ConnectorException($"another client has read from the slot {Name}, or recreated it. {WayBack}");
        return state.End >= position.Commit;
    }

    /// <summary>Gives the slot up when it holds back more than its limit: the database comes first.</summary>
    public async Task<ConnectorLag?> MeasureAsync(ChangePosition? next, CancellationToken ct)
    {
        if (await ReadAsync(ct) is not { } state) return next is null ? null : throw new ConnectorException(Lost());
        var lag = new ConnectorLag(Math.Max(0, (long)(state.End - (next?.Commit ?? state.End))), "bytes");
        if (state.HeldBytes <= _limitBytes)
        {
            return state.HeldBytes <= _alarmBytes ? lag : lag with
            {
                Alarm = $"the slot {Name} retains more than {Words.Size(_alarmBytes)} of WAL (slot-alarm), and is dropped at {Words.Size(_limitBytes)} (slot-limit)",
            };
        }

        await database.QueryAsync("SELECT pg_terminate_backend(active_pid, 5000) FROM pg_replication_slots WHERE slot_name = $1", ct, Name);
        await DropAsync(ct);
        return lag with { Alarm = Lost() };
    }

    /// <summary>A commit that the slot gets to see, without a table.</summary>
    public Task BeatAsync(CancellationToken ct) => database.QueryAsync("SELECT pg_logical_emit_message(true, $1, '')", ct, Name);

    /// <summary>A slot lets go of the log only up to a note of the running transactions, which the server writes every 15 s, and whenever a slot is made.
    /// The latter is the one way to such a note that needs no further right.</summary>
    public async Task LoosenAsync(CancellationToken ct)
    {
        try
        {
            await database.QueryAsync($"""
                SET LOCAL lock_timeout = 50;
                SELECT pg_drop_replication_slot(slot_name) FROM pg_create_logical_replication_slot('{Name}__note', 'pgoutput', true)
                """, ct);
        }
        catch (PostgresException refused) when (refused.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.ConfigurationLimitExceeded)
        {
            // A long transaction, before which the note is written all the same; or no slot is free, and the server's own notes have to do.
        }
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        await DropAsync(ct);
        if (await database.QueryAsync("SELECT FROM pg_publication WHERE pubname = $1 AND pg_has_role(pubowner, 'USAGE')", ct, Name) is [_])
        {
            await database.QueryAsync($"DROP PUBLICATION {Name}", ct);
        }
    }

    private string Lost() => $"the slot {Name} is lost: it was dropped, or it retained too much WAL (slot-limit, max_slot_wal_keep_size). {WayBack}";

    private async Task DropAsync(CancellationToken ct) =>
        await database.QueryAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()", ct, Name);

    private async Task<(ulong End, ulong Confirmed, long HeldBytes)?> ReadAsync(CancellationToken ct) => await database.QueryAsync("""
        SELECT pg_current_wal_flush_lsn(), confirmed_flush_lsn, restart_lsn FROM pg_replication_slots
        WHERE slot_name = $1 AND database = current_database() AND wal_status <> 'lost'
        """, ct, Name) is [[var end, var confirmed, { } restart]]
        ? (ChangePosition.Lsn(end), ChangePosition.Lsn(confirmed), (long)(ChangePosition.Lsn(end) - ChangePosition.Lsn(restart)))
        : null;
}
