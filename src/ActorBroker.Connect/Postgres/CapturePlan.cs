using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using static ActorBroker.Connect.Capture.SnapshotPosition;

namespace ActorBroker.Connect.Postgres;

/// <summary>Decides which tables are captured and which of them need a snapshot.</summary>
/// <remarks>A table's shape is the list of its column names and types. The offsets hold it once the table's rows have been
/// published.</remarks>
internal sealed class CapturePlan(CaptureContext capture) : IAsyncDisposable
{
    private static readonly StateEntry<string?> PublicationVersion = new("publication", StateFormat.Text),
        PublicationOwner = new("publication owner", StateFormat.Text);

    private readonly SourceCheck _check =
        new(capture.Database, capture.Settings, capture.Publication, capture.Admission, capture.KnownTables);
    private readonly SourceSettings _settings = capture.Settings;
    private readonly WalProgress _progress = capture.Progress;

    public SourceTable[] Tables { get; private set; } = [];

    public IEnumerable<SourceTable> AwaitingSnapshot => Tables.Where(table => !_progress[table].IsDone);

    public Publisher Publisher { get; } = new(capture);

    /// <summary>Whether there is a sign of an alteration, so that the next check should not wait for its heartbeat.</summary>
    public bool WantsCheck { get; private set; } = true;

    public void RequestCheck() => WantsCheck = true;

    public async Task CheckAsync(CancellationToken ct) => capture.Records.Tables = Tables = await _check.RunAsync(_progress, ct);

    /// <summary>Schedules a snapshot of each table whose changes may have been missed. The caller must store the resulting offsets before
    /// the <see cref="Publisher"/> begins.</summary>
    public async Task ScheduleAsync(SourceTable[] unpublished, CancellationToken ct)
    {
        if (_progress.Next is null) await FindUncapturedTablesAsync(ct);
        MarkSwappedTables();
        await MarkAttachedTablesAsync(ct);
        RetireMissingTables();
        foreach (var table in Tables.Where(table => _progress[table].Id != table.Id).UnionBy(unpublished, table => table.Id))
        {
            BeginCapture(table);
        }

        foreach (var table in Tables)
        {
            capture.History.Begin(table);
            capture.Partitions.ApplySetting(table);
        }

        Publisher.Request(Tables, unpublished);
        await CheckPublicationAsync(ct);
        await AcceptRequestsAsync(ct);
    }

    /// <summary>Publishes the tables whose capture begins now. A layout includes its entry in the publication, so the tables that need no
    /// snapshot get theirs only afterwards.</summary>
    public async Task FinishPublishingAsync(CancellationToken ct)
    {
        await Publisher.FinishAsync(ct);
        foreach (var table in Tables.Where(table => _progress[table] is { IsDone: true, Layout: null }))
        {
            _progress[table] = _progress[table] with { Layout = await capture.LayoutAsync(table, ct) };
        }
    }

    /// <summary>The publication may have left changes out for a while, even if its options are right again.</summary>
    public async Task CheckPublicationAsync(CancellationToken ct)
    {
        if (await capture.Publication.VersionAsync(ct) is not var (version, owner)) return;
        var hasNewOwner = (_progress[PublicationOwner] ?? owner) != owner;
        if (_progress[PublicationVersion] is { } before && before != version && !hasNewOwner)
        {
            capture.Alarms.RaiseForAll(Tables, LossCause.Publication, "the publication was altered, which can leave changes out");
        }

        (_progress[PublicationVersion], _progress[PublicationOwner]) = (version, owner);
    }

    /// <summary>Repeats the startup checks, and schedules the tables again if they have changed. The server reports new columns only with
    /// the next change, and many other alterations not at all.</summary>
    /// <returns>The tables with their present columns, or null if a migration has locked one of them.</returns>
    public async Task<SourceTable[]?> RecheckAsync(CancellationToken ct)
    {
        WantsCheck = false;
        var database = capture.Database;
        if (await database.TryAsync(() => _check.RunAsync(_progress, ct), ct) is not { } now
            || await database.TryAsync(() => capture.Publication.UnpublishedAsync(now, ct), ct) is not { } unpublished)
        {
            return null;
        }

        if (unpublished.All(Publisher.IsPending) && now.Select(Identity).SequenceEqual(Tables.Select(Identity)))
        {
            await CheckPublicationAsync(ct);
            return now;
        }

        capture.Records.Tables = Tables = now;
        await ScheduleAsync(unpublished, ct);
        return now;

        static (uint, string, string) Identity(SourceTable table) => (table.Id, table.Sql, table.KeySql);
    }

    public ValueTask DisposeAsync() => Publisher.DisposeAsync();

    private static string InTopicName(SourceTable table) => RouteTemplate.Escape($"{table}");

    private void BeginCapture(SourceTable table)
    {
        // A table that appears or is replaced later may have had changes before it was noticed, so it is always read.
        var (before, isFirstStart) = (_progress[table], _progress.Next is null);
        var hasGap = before.Shape.Length > 0 && !isFirstStart;
        if (hasGap && table.IsOutbox) capture.Alarms.RaiseLostEvents($"{table} was replaced, or not captured for a while");
        (_progress[PublishedColumns.All[table]], _progress[FilledPartitions.All[table]]) = (null, null);
        var skipsRows = !_settings.SnapshotsFirst && (isFirstStart || (before.Id == 0 && !table.IsMatched));
        var hasEarlierRows = capture.TakeEarlierRows(table, isRead: !skipsRows);
        if (skipsRows)
        {
            _progress[table] = new(IsDone: true, Id: table.Id, Shape: table.Shape);
            if (hasGap && !table.IsOutbox) capture.Invalidate(table);
            return;
        }

        // The stream may still have changes from before the gap, so the snapshot writes the truncate event once it has passed them.
        var truncates = hasEarlierRows || before.Shape.Length > 0;
        _progress[table] = new(Id: table.Id, Shape: before.Shape) { IsStale = truncates && !isFirstStart };
        if (truncates && isFirstStart) capture.Truncate(table, capture.SnapshotAt(default));
        else if (truncates) capture.Alarms.Clear(table);
    }

    /// <summary>Finds the other two names of a swap: the one that the new table had, and the one that the old table has now.</summary>
    private void MarkSwappedTables()
    {
        var arrived = Array.FindAll(Tables, table => _progress[table].Id != table.Id);
        Array.ForEach(arrived, table => capture.Alarms.SetScratch($"{table}", false));
        foreach (var table in arrived.Where(table => _progress[table].Shape.Length > 0))
        {
            var staging = _progress.KeysOf(SnapshotPosition.All)
                .Where(name => _progress[SnapshotPosition.All[name]].Id == table.Id);
            var displaced = arrived.Where(other => other.Id == _progress[table].Id).Select(other => $"{other}");
            foreach (var name in staging.Concat(displaced)) capture.Alarms.SetScratch(name, true);
        }
    }

    /// <summary>Finds the tables that were loaded and then attached to a captured one, whose topic has their rows from then on.</summary>
    private async Task MarkAttachedTablesAsync(CancellationToken ct)
    {
        var missing = _progress.KeysOf(SnapshotPosition.All).Except(Tables.Select(table => $"{table}")).ToList();
        if (missing is []) return;
        var partitions = await capture.Database.QueryAsync("""
            SELECT c.oid, nspname || '.' || relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relispartition AND EXISTS (SELECT FROM pg_partition_ancestors(c.oid) WHERE relid = ANY ($1::oid[]))
            """, ct, Database.ArrayOf(Tables.Select(table => table.Id)));
        var known = partitions.SelectMany(row => row).ToHashSet();
        foreach (var name in missing.Where(name => known.Contains(name) || known.Contains($"{_progress[SnapshotPosition.All[name]].Id}")))
        {
            capture.Alarms.SetScratch(name, true);
        }
    }

    /// <summary>Finds the tables that have a topic but are no longer captured. After an offset reset, only the topic shows that a table was
    /// dropped while its topic and sinks keep the rows.</summary>
    private async Task FindUncapturedTablesAsync(CancellationToken ct)
    {
        var known = Tables.Select(InTopicName).Concat(_progress.KeysOf(SnapshotPosition.All)).ToHashSet();
        var missing = await PreviouslyCapturedTables.FindTablesAsync(capture, name => !known.Contains(name) && IsSelected(name), ct);
        foreach (var name in missing) _progress[SnapshotPosition.All[name]] = new(Shape: UnknownShape);
    }

    /// <summary>A table that is no longer captured keeps its shape in the offsets, so that a truncate event is written first if it is
    /// captured again.</summary>
    private void RetireMissingTables()
    {
        string[] captured = [.. Tables.Select(table => $"{table}")];
        List<string> retired = [];
        foreach (var name in _progress.KeysOf(SnapshotPosition.All).Except(captured))
        {
            if (_progress[SnapshotPosition.All[name]].Shape is not [_, ..] shape) continue;
            if (shape == UnknownShape && Array.Find(Tables, table => InTopicName(table) == name) is { } returned)
            {
                // The table was found by its topic, so its offset is stored under its escaped name.
                _progress[returned] = new(Shape: shape);
                continue;
            }

            _progress[SnapshotPosition.All[name]] = new(Shape: shape);
            retired.Add(name);
        }

        _progress.Retain(SnapshotPosition.All, captured.Concat(retired));
        _progress.Retain(PublishedColumns.All, captured);
        _progress.Retain(PartitionChanges.Truncated, captured);
        _progress.Retain(FilledPartitions.All, captured);
        capture.Alarms.Retain(Tables, [.. retired.Where(IsSelected).Except(capture.Admission.LeftOut)]);
    }

    private bool IsSelected(string name) =>
        _settings.Tables.Any(each => new TablePattern(each).Matches(name)) && !_settings.ExcludedPatterns.Any(each => each.Matches(name));

    private async Task AcceptRequestsAsync(CancellationToken ct)
    {
        foreach (var name in capture.TakeSnapshotRequests(isFirstStart: _progress.Next is null))
        {
            var named = await new TableSelection(capture.Database, _settings).FindAsync(name, ct);

            // Alarms print names without SQL's quotes.
            var tables = Tables.Where(table => name == $"{table}").ToList();
            if (tables.Count == 0) tables = [.. Tables.IntersectBy(named.Select(table => table.Id), table => table.Id)];
            if (tables.Count == 0) tables = [.. Tables.Where(table => name == $"{table.Schema}.*")];
            if (tables.Count == 0 && !named.Select(table => $"{table}").Append(name).Intersect(capture.Admission.LeftOut).Any())
            {
                throw new ConnectorException($"the snapshot of {name} names no captured table: there are {string.Join(", ", Tables)}");
            }

            foreach (var table in tables)
            {
                var at = _progress[table];
                _progress[table] = at.Repeated() with { IsStale = at.IsStale || capture.Alarms.HasLoss(table) };
            }
        }
    }
}
