using ActorBroker.Client.Connectors;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>The replication slot that a connector reads: its own, or an existing one that it never drops.</summary>
internal sealed class Slot(ConnectorContext context, SourceSettings settings, Database database)
{
    private const int FailoverVersion = 17;
    private const int IdlePollsMax = 100;
    private readonly long _alarmBytes = context.Settings.Bytes("slot-alarm", ByteSizes.GiB, ByteSizes.MiB, long.MaxValue);
    private readonly long _limitBytes = context.Settings.Bytes("slot-limit", 20L * ByteSizes.GiB, ByteSizes.MiB, long.MaxValue);

    private string Name => settings.Slot;

    private string LostMessage =>
        $"the slot {Name} is lost: it was dropped, or it retained too much WAL (slot-limit, max_slot_wal_keep_size)";

    /// <summary>Refuses a slot that the connector neither created nor was given, and a given one that it cannot use.</summary>
    public async Task CheckAsync(OwnedResources ownership, bool isFirstStart, CancellationToken ct)
    {
        if (settings.ExistingSlot is not null && isFirstStart) await AwaitIdleAsync(ct);
        var found = await database.QueryAsync(
            "SELECT plugin, database = current_database(), active_pid FROM pg_replication_slots WHERE slot_name = $1", ct, Name);
        if (settings.ExistingSlot is null)
        {
            if (found is [_] && !ownership.HasSlot) throw OwnedByAnother();
            return;
        }

        var problem = found switch
        {
            _ when ownership.HasSlot => $"would abandon the connector's own slot {settings.GeneratedName}: delete the connector first",
            [] => "names no existing slot: remove it, and the connector creates one",
            [[not "pgoutput", ..]] => "names a slot that does not use the plugin pgoutput",
            [[_, not "t", _]] => "names a slot of another database",
            [[.., { } process]] when isFirstStart => $"names a slot that server process {process} is using: stop its consumer first",
            _ => null,
        };
        if (problem is not null) throw context.Settings.Wrong("slot", problem);
    }

    public ConnectorException OwnedByAnother() => new(
        $"the replication slot {Name} exists, and this connector did not create it: another cluster may have a connector {context.Name}. "
        + $"Choose another name. If nothing uses the slot, set slot={Name}, or drop it (SELECT pg_drop_replication_slot('{Name}')) "
        + $"and its publication (DROP PUBLICATION IF EXISTS {Name})");

    /// <returns>False if another client created it first.</returns>
    public async Task<bool> TryCreateAsync(CancellationToken ct)
    {
        try
        {
            var failover = await database.VersionAsync(ct) >= FailoverVersion ? ", failover => true" : "";

            // It waits for the running write transactions, and would never end under load if it began again each time.
            await database.QueryAsync(
                $"SELECT set_config('lock_timeout', '0', true), pg_create_logical_replication_slot($1, 'pgoutput'{failover})", ct, Name);
            return true;
        }
        catch (PostgresException taken) when (taken.SqlState == PostgresErrorCodes.DuplicateObject)
        {
            return false;
        }
    }

    /// <summary>The position of the first change that the slot has not delivered.</summary>
    public async Task<ChangePosition> StartAsync(CancellationToken ct) =>
        new((await ReadAsync(ct) ?? throw new ConnectorException(LostMessage)).Confirmed, 0);

    /// <summary>Checks that the slot has all changes from a position on.</summary>
    /// <returns>False if the server's WAL ends before the position.</returns>
    public async Task<bool> CoversAsync(ChangePosition position, CancellationToken ct)
    {
        var state = await ReadAsync(ct) ?? throw new LostChangesException(LostMessage);
        return state.Confirmed <= position.Commit
            ? state.End >= position.Commit
            : throw new LostChangesException($"another client has read from the slot {Name}, or recreated it");
    }

    public async Task<bool> EndsBeforeAsync(ChangePosition position, CancellationToken ct) => (await ReadAsync(ct))?.End < position.Commit;

    /// <summary>Waits up to five seconds: the server releases a slot a moment after its connection closes.</summary>
    public async Task AwaitIdleAsync(CancellationToken ct)
    {
        const string Poll = "SELECT pg_sleep(0.05) FROM pg_replication_slots WHERE slot_name = $1 AND active";
        for (var polls = 0; polls < IdlePollsMax; polls++)
        {
            if (await database.QueryAsync(Poll, ct, Name) is []) return;
        }
    }

    /// <summary>Drops the connector's own slot when it retains more than its limit, to protect the database.</summary>
    public async Task<ConnectorLag?> MeasureAsync(
        ChangePosition? next, Func<Task<ChangePosition?>> beforeReset, OwnedResources ownership, CancellationToken ct)
    {
        if (await ReadAsync(ct) is not { } state) return next is null ? null : throw new LostChangesException(LostMessage);
        var lag = new ConnectorLag(Math.Max(0, (long)(state.End - (next?.Commit ?? state.End))), "bytes");
        if (state.HeldBytes <= Math.Min(_alarmBytes, _limitBytes)) return lag;
        var isOwn = settings.ExistingSlot is null && (await ownership.VerifyAsync(database, settings, ct)).HasSlot;
        if (!isOwn || state.HeldBytes <= _limitBytes)
        {
            var consequence = isOwn
                ? $"dropped at {MessageFormat.Size(_limitBytes)} (slot-limit)"
                : "never dropped, as this connector did not create it";
            var size = MessageFormat.Size(Math.Min(_alarmBytes, _limitBytes));
            return lag with { Alarm = $"the slot {Name} retains more than {size} of WAL (slot-alarm), and is {consequence}" };
        }

        // Either another client has recreated or read the slot, or the connector has advanced since this measurement began.
        if (state.Confirmed > (next ?? await beforeReset())?.Commit)
        {
            var excess = $"the slot {Name} retains more than {MessageFormat.Size(_limitBytes)} of WAL (slot-limit)";
            return lag with { Alarm = $"{excess}, and is not dropped while it is ahead of the connector's offsets" };
        }

        await database.QueryAsync("SELECT pg_terminate_backend(active_pid, 5000) FROM pg_replication_slots WHERE slot_name = $1", ct, Name);
        await DropOwnAsync(ct);
        return lag with { Alarm = LostMessage };
    }

    /// <summary>Commits a transaction that the slot delivers, without touching a table. The commit writes all earlier ones to the WAL,
    /// even asynchronous ones, and waits for no standby.</summary>
    /// <returns>The end of the WAL before that commit. The result of <c>pg_logical_emit_message</c> is of no use, because some Aurora
    /// clusters return an unrelated position.</returns>
    public async Task<ulong> HeartbeatAsync(CancellationToken ct) => ChangePosition.Lsn((await database.QueryAsync("""
        SELECT pg_current_wal_lsn(), set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, $1, '')
        """, ct, settings.GeneratedName))[0][0]);

    /// <returns>A WAL position after every commit that is visible now, and which the stream is sure to pass.</returns>
    public async Task<ulong> WatermarkAsync(CancellationToken ct)
    {
        await HeartbeatAsync(ct);
        return await HeartbeatAsync(ct);
    }

    /// <summary>A slot releases WAL only up to a record of the running transactions, which the server writes every 15 s and whenever a
    /// slot is created. Creating a temporary slot is the only way to force that record without further privileges.</summary>
    public async Task ReleaseWalAsync(CancellationToken ct)
    {
        try
        {
            // A lock timeout is harmless, because the server writes the record before it waits for running transactions.
            await database.TryAsync(() => database.QueryAsync($"""
                SELECT pg_drop_replication_slot(slot_name)
                FROM pg_create_logical_replication_slot('{settings.GeneratedName}__' || to_hex(pg_backend_pid()), 'pgoutput', true)
                """, ct), ct);
        }
        catch (PostgresException refused) when (refused.SqlState == PostgresErrorCodes.ConfigurationLimitExceeded)
        {
            // No slot is free, so WAL is released at the server's next periodic record.
        }
    }

    /// <summary>Refuses a slot that is ahead of the connector: it was recreated, or the cluster was restored from a backup.</summary>
    public async Task CheckDroppableAsync(ChangePosition? next, CancellationToken ct)
    {
        if (settings.ExistingSlot is null && (await ReadAsync(ct))?.Confirmed > next?.Commit)
        {
            throw new ConnectorException($"another client has read from the slot {Name}, or recreated it, so it is not dropped. "
                + $"If nothing uses it, drop it (SELECT pg_drop_replication_slot('{Name}'))");
        }
    }

    public async Task DropOwnAsync(CancellationToken ct)
    {
        await AwaitIdleAsync(ct);
        await database.QueryAsync("""
            SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()
            """, ct, settings.GeneratedName);
    }

    private async Task<(ulong End, ulong Confirmed, long HeldBytes)?> ReadAsync(CancellationToken ct) => await database.QueryAsync("""
        SELECT pg_current_wal_flush_lsn(), confirmed_flush_lsn, restart_lsn FROM pg_replication_slots
        WHERE slot_name = $1 AND database = current_database() AND wal_status <> 'lost'
        """, ct, Name) is [[var end, var confirmed, { } restart]]
        ? (ChangePosition.Lsn(end), ChangePosition.Lsn(confirmed), (long)(ChangePosition.Lsn(end) - ChangePosition.Lsn(restart)))
        : null;
}
