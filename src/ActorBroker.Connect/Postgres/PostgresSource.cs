using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Postgres;

/// <summary>Captures the rows of tables, and then their changes, by logical replication.</summary>
/// <remarks>A snapshot's rows are always written at their WAL position in the order of changes, so a row never reverts to an older
/// state. Only the first snapshot comes before all changes.</remarks>
internal sealed class PostgresSource : DatabaseSource<SourceSettings>, IVerifiable
{
    private readonly Database _database;
    private readonly Slot _slot;

    public PostgresSource(ConnectorContext context)
        : base(context, new(context))
    {
        _database = new Database(Settings.Address);
        _slot = new Slot(context, Settings, _database);
    }

    internal override bool CreatesResources => true;

    /// <summary>Release 1.5.0 left a large value out of an update that did not change it.</summary>
    internal override async Task<bool> MayHaveOmittedValuesAsync(StateView state, string table, CancellationToken ct) =>
        await _database.QueryAsync(
            """
            SELECT FROM pg_class WHERE (oid = $1::oid OR oid IN (SELECT relid FROM pg_partition_tree($1::oid)))
            AND relreplident <> 'f' AND pg_relation_size(nullif(reltoastrelid, 0)) > 0
            """, ct, $"{state[SnapshotPosition.All[table]].Id}") is not [];

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var (progress, ownership) = (new WalProgress(positions, Settings.Publication), OwnedResources.Stored(Context, positions));
        ChangeCapture.ThrowIfEncodingChanged(Context.Name, Settings, progress, hasStarted: progress.Next is not null);
        var capture = await OpenAsync(progress, ownership, ct);
        using var records = capture.Records;
        await using var plan = new CapturePlan(capture);
        await CheckHistoryAsync(progress, ct);
        await ownership.UpgradeAsync(_database, Settings, ct);
        await _slot.CheckAsync(ownership, isFirstStart: progress.Next is null, ct);
        await plan.CheckAsync(ct);
        await foreach (var batch in SetUpAsync(capture, plan, ownership, ct)) yield return batch;
        if (progress.Next is null)
        {
            await foreach (var batch in FirstSnapshot.ReadAsync(capture, [.. plan.AwaitingSnapshot], ct)) yield return batch;
        }

        await using var snapshots = new IncrementalSnapshots(capture, plan);
        await foreach (var batch in new ChangeStream(capture, plan, snapshots).ReadAsync(ct)) yield return batch;
    }

    protected override async Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct)
    {
        var ownership = OwnedResources.Stored(Context, positions);

        // The application must not fail for long, even if the connector is paused, or has stopped at that table.
        await _database.GiveWayAsync(ct);
        await ownership.OwnPublication(_database, Settings).WithdrawUnidentifiedAsync(Settings.Outbox, ct);
        var lag = await _slot.MeasureAsync(positions[ChangePosition.Entry], () => BeforeResetAsync(ownership, ct), ownership, ct);
        var waiting = SnapshotWaits.Read(positions, await Blockers.OfConnectorAsync(_database, ct));
        lag ??= waiting is null ? null : new(0, KnownLosses.UnknownLag);
        return lag is null ? null : lag with { Alarm = lag.Alarm ?? SourceAlarms.Read(positions), Waiting = waiting };
    }

    public async IAsyncEnumerable<VerifyResult> VerifyAsync(
        VerifyContext context, CommonSettings common, [EnumeratorCancellation] CancellationToken ct)
    {
        var offsets = await context.AwaitOffsetsAsync(context.Connector, "start", each => each.Has(ChangePosition.Entry), ct);
        var capture = await OpenAsync(new(offsets, Settings.Publication), OwnedResources.Stored(Context, offsets), ct);
        using var records = capture.Records;
        await _database.QueryAsync("SET statement_timeout = 0; SET lock_timeout = 0", ct);
        await foreach (var result in new PostgresVerifier(capture, context, common.Transforms).RunAsync(ct)) yield return result;
    }

    /// <summary>Without the stream, a restore shows only until the WAL has grown past the position again.</summary>
    internal override async Task CheckPositionAsync(StateView offsets, CancellationToken ct)
    {
        if (offsets[ChangePosition.Entry] is { } next && await _slot.EndsBeforeAsync(next, ct)) throw ServerHistory.SetBack(next);
    }

    internal override async Task RemoveAsync(StateView offsets, CancellationToken ct)
    {
        var ownership = OwnedResources.Stored(Context, offsets);
        if (!ownership.HasSlot) return;
        if ((await ownership.VerifyAsync(_database, Settings, ct)).HasSlot)
        {
            await _slot.CheckDroppableAsync(offsets[ChangePosition.Entry] ?? await BeforeResetAsync(ownership, ct), ct);
            await _slot.DropOwnAsync(ct);
        }

        await ownership.UpgradeAsync(_database, Settings, ct);
        await ownership.OwnPublication(_database, Settings).DropIfOwnAsync(ct);
    }

    /// <summary>A requested snapshot of a release before 1.5.0 continues as a repeated one. The layout does not show the order of a key's
    /// columns, so with several of them it starts over.</summary>
    internal override void Migrate(StateEditor state, StateView old)
    {
        foreach (var (table, at) in old.EntriesOf(SnapshotPosition.All))
        {
            if (at.Incremental is not { } request) continue;
            var requested = request.After is [_] ? request.After : null;
            state[SnapshotPosition.All[table]] = at.Repeated() with { After = at.IsDone ? requested : at.After, Incremental = null };
        }
    }

    protected override ValueTask CloseAsync() => _database.DisposeAsync();

    private async Task<CaptureContext> OpenAsync(WalProgress progress, OwnedResources ownership, CancellationToken ct)
    {
        await _database.GiveWayAsync(ct);
        var name = (await _database.QueryAsync("SELECT current_database()", ct))[0][0]!;
        var records = new ChangeRecords(Context, Settings, new PostgresDialect(name, hasTextDomains: ownership.IsOfEarlierRelease));
        var publication = new Publication(_database, Settings.Publication, ownership.Token);
        return new(Context, Settings, records, progress) { Database = _database, Slot = _slot, Publication = publication };
    }

    /// <summary>How far the slot was read before an offset reset, if the slot has not been replaced since; null if that is unknown. The
    /// lineage is the ID of a set of offsets, and changes with each reset.</summary>
    private async Task<ChangePosition?> BeforeResetAsync(OwnedResources ownership, CancellationToken ct) =>
        ownership.Lineage is { } offsetsId && offsetsId != Context.OffsetsId && ReadOffsetsOf is { } read
            ? (await read(offsetsId, ct))[ChangePosition.Entry]
            : null;

    private async Task CheckHistoryAsync(WalProgress progress, CancellationToken ct)
    {
        if (progress.Next is not { } next) return;
        var server = await ServerHistory.FollowAsync(Settings.Address, progress[ServerHistory.Entry], next, ct);
        if (server is null || !await _slot.CoversAsync(next, ct)) throw ServerHistory.SetBack(next);
        progress[ServerHistory.Entry] = server;
    }

    /// <summary>Creates the publication and the slot, after storing that they are this connector's.</summary>
    private async IAsyncEnumerable<SourceBatch> SetUpAsync(
        CaptureContext capture, CapturePlan plan, OwnedResources stored, [EnumeratorCancellation] CancellationToken ct)
    {
        var (progress, verified) = (capture.Progress, await stored.VerifyAsync(_database, Settings, ct));
        var isFirstStart = progress.Next is null;
        if (verified.HasSlot != stored.HasSlot) await _slot.CheckAsync(verified, isFirstStart, ct);
        if (isFirstStart && verified.HasSlot) await _slot.CheckDroppableAsync(await BeforeResetAsync(stored, ct), ct);
        if (isFirstStart) progress[ServerHistory.Entry] = await ServerHistory.FollowAsync(Settings.Address, null, null, ct);
        if (isFirstStart) capture.Partitions.OnFirstStart();
        capture.Waits.Clear();
        await plan.ScheduleAsync(await capture.Publication.UnpublishedAsync(plan.Tables, ct), ct);
        var ownership = verified with { HasSlot = Settings.ExistingSlot is null, Lineage = Context.OffsetsId };
        if (ownership != stored) yield return ownership.ToBatch();
        progress.Batch.Changes[OwnedResources.Entry] = ownership;

        // The first batch reports the connector as running. From then on, the slot must capture every change that no snapshot covers.
        var defersStart = isFirstStart && (!Settings.SnapshotsFirst || !ownership.HasSlot || Settings.Outbox is not null);
        if (!defersStart) yield return progress.TakeBatch();
        if (isFirstStart || Array.Exists(plan.Tables, table => progress[table].IsDone && plan.Publisher.IsPending(table)))
        {
            await plan.FinishPublishingAsync(ct);
        }

        await plan.CheckPublicationAsync(ct);
        if (isFirstStart && verified.HasSlot) await _slot.DropOwnAsync(ct);
        if (isFirstStart && ownership.HasSlot && !await _slot.TryCreateAsync(ct))
        {
            yield return (ownership with { HasSlot = false }).ToBatch();
            throw _slot.OwnedByAnother();
        }

        // A new slot starts at its snapshot, if there is one, so that no outbox row is both streamed and read.
        if (!defersStart || (Settings.SnapshotsFirst && ownership.HasSlot)) yield break;
        progress.Next = await _slot.StartAsync(ct);
        yield return progress.TakeBatch();
    }
}
