using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Postgres;

/// <summary>Captures the rows of tables, and then their changes, by logical replication.</summary>
/// <remarks>A snapshot is always written at its WAL position in the order of changes, so a row never reverts to an older state. An
/// interrupted snapshot therefore resumes with a new snapshot, after the changes up to its position. The same applies to an added or
/// altered table.</remarks>
internal sealed class PostgresSource : SourceConnector
{
    private const string EncodingOffset = "encoding";
    private readonly ConnectorContext _context;
    private readonly SourceSettings _settings;
    private readonly OutboxRouter _outbox;
    private readonly Database _database;
    private readonly Slot _slot;

    public PostgresSource(ConnectorContext context)
    {
        (_context, _settings, _outbox) = (context, new(context), new(context.Settings));
        _database = new Database(_settings.Address);
        _slot = new Slot(context, _settings, _database);
        Schemas = _settings.Format is { } format ? new(context.Client, format) : null;
    }

    internal override SchemaEncoding? Schemas { get; }

    internal override bool CreatesResources => true;

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var (progress, ownership) = (new SourceProgress(positions), Ownership.Stored(_context, positions));
        KeepEncoding(progress);

        // The planner overestimates the catalog queries, and would compile each of them.
        var name = (await _database.QueryAsync("SELECT current_database(), set_config('jit', 'off', false)", ct))[0][0]!;
        using var records = new ChangeRecords(_context, name, _settings, _outbox, hasTextDomains: ownership.IsOfEarlierRelease);
        var publication = new Publication(_database, _settings.Publication, ownership.Token);
        var capture = new Capture(_settings, _database, _slot, publication, records, progress, _context.Clock);
        var plan = new CapturePlan(capture);
        await foreach (var batch in CheckHistoryAsync(progress, ct)) yield return batch;
        await ownership.UpgradeAsync(_database, _settings, ct);
        await _slot.CheckAsync(ownership, isFirstStart: progress.Next is null, ct);
        await plan.CheckAsync(ct);
        await foreach (var batch in SetUpAsync(capture, plan, ownership, ct)) yield return batch;
        while (true)
        {
            await foreach (var batch in SnapshotAsync(capture, plan, ct)) yield return batch;
            await foreach (var batch in new ChangeStream(capture, plan, null).ReadAsync(ct)) yield return batch;
            await plan.CheckAsync(ct);
            await plan.ScheduleAsync(ct);
            yield return progress.TakeBatch();
            await publication.PublishAsync(plan.Tables, ct);
        }
    }

    public override async Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        var ownership = Ownership.Stored(_context, positions);
        var lag = await _slot.MeasureAsync(ChangePosition.Read(positions), () => BeforeResetAsync(ownership, ct), ownership, ct);
        return lag is { Alarm: null } ? lag with { Alarm = positions.GetValueOrDefault(SourceCheck.Skipped) } : lag;
    }

    internal override async Task RemoveAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        var ownership = Ownership.Stored(_context, positions);
        if (!ownership.HasSlot) return;
        if ((await ownership.VerifyAsync(_database, _settings, ct)).HasSlot)
        {
            await _slot.CheckDroppableAsync(ChangePosition.Read(positions) ?? await BeforeResetAsync(ownership, ct), ct);
            await _slot.DropOwnAsync(ct);
        }

        await ownership.UpgradeAsync(_database, _settings, ct);
        await ownership.OwnPublication(_database, _settings).DropIfOwnAsync(ct);
    }

    protected override ValueTask CloseAsync() => _database.DisposeAsync();

    private static async IAsyncEnumerable<SourceBatch> SnapshotAsync(
        Capture capture, CapturePlan plan, [EnumeratorCancellation] CancellationToken ct)
    {
        if (!plan.Unread.Any()) yield break;
        await using var snapshot = new Snapshot(capture);
        var position = await snapshot.BeginAsync(ct);
        if (capture.Progress.Next is not null)
        {
            await foreach (var batch in new ChangeStream(capture, plan, position.Commit).ReadAsync(ct)) yield return batch;
        }

        capture.Progress.Next ??= position;
        foreach (var table in plan.Unread)
        {
            await foreach (var batch in snapshot.ReadAsync(table, ct)) yield return batch;
        }
    }

    /// <summary>How far the slot was read before a reset that has not replaced it yet; null if that is unknown.</summary>
    private async Task<ChangePosition?> BeforeResetAsync(Ownership ownership, CancellationToken ct) =>
        ownership.Lineage is { } lineage && lineage != _context.Lineage && ReadOffsetsOf is { } read
            ? ChangePosition.Read(await read(lineage, ct))
            : null;

    /// <summary>Another encoding gives a row other key bytes, and so another partition and no compaction of its earlier records.</summary>
    private void KeepEncoding(SourceProgress progress)
    {
        var before = progress[EncodingOffset] ?? SourceSettings.DefaultEncoding;
        progress[EncodingOffset] = _settings.Encoding;
        if (progress.Next is null || before == _settings.Encoding) return;
        throw new ConnectorException(
            $"the connector has written {before}, and encoding={_settings.Encoding} would change its keys: create another connector, or "
            + $"run `actorbroker connect offsets {_context.Name} --reset --set encoding={_settings.Encoding} --set truncate-first=on`");
    }

    private async IAsyncEnumerable<SourceBatch> CheckHistoryAsync(SourceProgress progress, [EnumeratorCancellation] CancellationToken ct)
    {
        if (progress.Next is not { } next) yield break;
        var server = await ServerHistory.FollowAsync(_settings.Address, progress[ServerHistory.Name], next, ct);
        if (server is not null && !await _slot.ReachesAsync(next, ct))
        {
            // Store the finding, because it is undetectable once the WAL has grown past the offset again.
            yield return new SourceBatch { Positions = { [ServerHistory.Name] = $"set back {server}" } };
            server = null;
        }

        progress[ServerHistory.Name] = server ?? throw new ConnectorException($"the server lacks changes before {next} that were read: "
            + $"it is a different server, was restored to an earlier state, or was a standby that lagged. {_slot.WayBack}");
    }

    /// <summary>Creates the publication and the slot, after storing that they are this connector's.</summary>
    private async IAsyncEnumerable<SourceBatch> SetUpAsync(
        Capture capture, CapturePlan plan, Ownership stored, [EnumeratorCancellation] CancellationToken ct)
    {
        var (progress, verified) = (capture.Progress, await stored.VerifyAsync(_database, _settings, ct));
        var isFirstStart = progress.Next is null;
        if (verified.HasSlot != stored.HasSlot) await _slot.CheckAsync(verified, isFirstStart, ct);
        if (isFirstStart && verified.HasSlot) await _slot.CheckDroppableAsync(await BeforeResetAsync(stored, ct), ct);
        if (isFirstStart) progress[ServerHistory.Name] = await ServerHistory.FollowAsync(_settings.Address, null, null, ct);
        await plan.ScheduleAsync(ct);
        var ownership = verified with { HasSlot = _settings.ExistingSlot is null, Lineage = _context.Lineage };
        if (ownership != stored) yield return ownership.ToBatch();
        progress.Batch.Positions[SourceResources.Name] = ownership.ToString();

        // The first batch reports the connector as running. From then on, the slot must capture every change that no snapshot covers.
        var defersStart = isFirstStart && (!_settings.SnapshotsFirst || !ownership.HasSlot || _settings.Outbox is not null);
        if (!defersStart) yield return progress.TakeBatch();
        await capture.Publication.PublishAsync(plan.Tables, ct);
        if (isFirstStart && verified.HasSlot) await _slot.DropOwnAsync(ct);
        if (isFirstStart && ownership.HasSlot && !await _slot.TryCreateAsync(ct))
        {
            yield return (ownership with { HasSlot = false }).ToBatch();
            throw _slot.Taken();
        }

        // A new slot starts at its snapshot, if there is one, so that no outbox row is both streamed and read.
        if (!defersStart || (_settings.SnapshotsFirst && ownership.HasSlot)) yield break;
        progress.Next = await _slot.StartAsync(ct);
        yield return progress.TakeBatch();
    }
}
