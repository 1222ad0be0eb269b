using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using static ActorBroker.Connect.Capture.SnapshotPosition;

namespace ActorBroker.Connect.Postgres;

/// <summary>Decides which tables are captured and which of them need a snapshot.</summary>
/// <remarks>A table's shape is the list of its column names and types. The offsets hold it once the table's rows have been
/// published.</remarks>
internal sealed class CapturePlan(CaptureContext capture)
{
    private readonly SourceCheck _check =
        new(capture.Database, capture.Settings, capture.Publication, capture.Admission, capture.KnownTables);
    private readonly SourceSettings _settings = capture.Settings;
    private readonly WalProgress _progress = capture.Progress;

    public SourceTable[] Tables { get; private set; } = [];

    /// <summary>The tables that wait for a blocking snapshot.</summary>
    public IEnumerable<SourceTable> AwaitingSnapshot => Tables.Where(table => !_progress[table].IsDone);

    public async Task CheckAsync(CancellationToken ct) => capture.Records.Tables = Tables = await _check.RunAsync(_progress, ct);

    /// <summary>Schedules a snapshot of each table whose changes may have been missed. The caller must store the resulting offsets before
    /// it adds the tables to the publication.</summary>
    public async Task ScheduleAsync(CancellationToken ct)
    {
        if (_progress.Next is null) await FindUncapturedTablesAsync(ct);
        RetireMissingTables();
        var unpublished = (await capture.Publication.UnpublishedAsync(Tables, ct)).Select(table => table.Id).ToHashSet();
        foreach (var table in Tables.Where(table => _progress[table].Id != table.Id || unpublished.Contains(table.Id)))
        {
            // A table that appears or is replaced later may have had changes before it was noticed, so it is always read.
            var before = _progress[table];
            var hasGap = before.Shape.Length > 0 && _progress.Next is not null;
            if (hasGap && table.IsOutbox) capture.Alarms.RaiseLostEvents($"{table} was replaced, or not captured for a while");
            _progress[PublishedColumns.Prefix + table] = null;
            if (!_settings.SnapshotsFirst && (_progress.Next is null || (before.Id == 0 && !table.IsMatched)))
            {
                var layout = await capture.LayoutAsync(capture.Database, table, ct);
                _progress[table] = new(IsDone: true, Id: table.Id, Shape: table.Shape, Layout: layout);
                if (hasGap && !table.IsOutbox) capture.Invalidate(table);
                continue;
            }

            _progress[table] = new(Id: table.Id, Shape: before.Shape);
            var origin = capture.SnapshotAt(_progress.Next ?? default);
            if (_settings.TruncatesFirst || before.Shape.Length > 0) capture.Truncate(table, origin);
        }

        Array.ForEach(Tables, capture.History.Begin);
        await CheckPublicationAsync(ct);
        await AcceptRequestsAsync(ct);
    }

    /// <summary>The publication may have left changes out for a while, even if its options are right again.</summary>
    public async Task CheckPublicationAsync(CancellationToken ct)
    {
        const string Name = "publication";
        if (await capture.Publication.VersionAsync(ct) is not { } version) return;
        if (_progress[Name] is { } before && before != version)
        {
            capture.Alarms.RaiseForAll(Tables, Name, "the publication was altered, which can leave changes out");
        }

        _progress[Name] = version;
    }

    /// <summary>Repeats the startup checks. The server reports new columns only with the next change, and many other alterations not at
    /// all.</summary>
    /// <param name="mayReschedule">False while the stream catches up with a snapshot.</param>
    /// <returns>Whether the replication stream must end so that the tables and snapshots can be scheduled again.</returns>
    public async Task<bool> RecheckAsync(bool mayReschedule, CancellationToken ct)
    {
        var now = await _check.RunAsync(_progress, ct);
        var kept = Array.FindAll(now, table => _progress[table].Id == table.Id);
        if (await capture.Publication.UnpublishedAsync(kept, ct) is [var gone, ..]) throw capture.Publication.MissingTableError(gone);
        await CheckPublicationAsync(ct);
        if (!mayReschedule) return false;
        var hasRequests = false;
        foreach (var table in kept.Where(table => !table.IsOutbox && _progress[table].IsDone))
        {
            hasRequests |= await new LayoutChangeDetector(capture).RunAsync(table, ct);
        }

        return hasRequests || AwaitingSnapshot.Any() || !now.Select(Identity).SequenceEqual(Tables.Select(Identity));

        static (uint, string, string) Identity(SourceTable table) => (table.Id, table.Sql, table.KeySql);
    }

    private static string InTopicName(SourceTable table) => RouteTemplate.Escape($"{table}");

    /// <summary>Finds the tables that have a topic but are no longer captured. After an offset reset, only the topic shows that a table was
    /// dropped while its topic and sinks keep the rows.</summary>
    private async Task FindUncapturedTablesAsync(CancellationToken ct)
    {
        var known = Tables.Select(InTopicName).Concat(_progress.NamesAfter(SnapshotPosition.Prefix)).ToHashSet();
        var missing = await PreviouslyCapturedTables.FindTablesAsync(
            capture.Context, name => !known.Contains(name) && IsSelected(name), includesEmpty: _settings.TruncatesFirst, ct);
        foreach (var name in missing) _progress[SnapshotPosition.Prefix + name] = new SnapshotPosition(Shape: UnknownShape).ToString();
    }

    /// <summary>A table that is no longer captured keeps its shape in the offsets, so that a truncate event is written first if it is
    /// captured again.</summary>
    private void RetireMissingTables()
    {
        string[] captured = [.. Tables.Select(table => $"{table}")];
        List<string> retired = [];
        foreach (var name in _progress.NamesAfter(SnapshotPosition.Prefix).Except(captured))
        {
            if (SnapshotPosition.Parse(_progress[SnapshotPosition.Prefix + name]).Shape is not [_, ..] shape) continue;
            if (shape == UnknownShape && Array.Find(Tables, table => InTopicName(table) == name) is { } returned)
            {
                // The table was found by its topic, so its offset is stored under its escaped name.
                _progress[returned] = new(Shape: shape);
                continue;
            }

            _progress[SnapshotPosition.Prefix + name] = new SnapshotPosition(Shape: shape).ToString();
            retired.Add(name);
        }

        _progress.Retain(SnapshotPosition.Prefix, captured.Concat(retired));
        _progress.Retain(PublishedColumns.Prefix, captured);
        capture.Alarms.Retain(Tables, [.. retired.Where(IsSelected).Except(capture.Admission.LeftOut)]);
    }

    private bool IsSelected(string name) =>
        _settings.Tables.Any(each => new TablePattern(each).Matches(name)) && !_settings.Excluded.Any(pattern => pattern.Matches(name));

    /// <summary>Starts the snapshots that the settings request. A request stays in the settings, so its token is stored and accepted only
    /// once. Tokens from before an offset reset are ignored.</summary>
    private async Task AcceptRequestsAsync(CancellationToken ct)
    {
        const string Prefix = "request ";
        _progress.Retain(Prefix, _settings.SnapshotRequests.Keys);
        foreach (var (name, token) in _settings.SnapshotRequests.Where(request => _progress[Prefix + request.Key] != request.Value))
        {
            _progress[Prefix + name] = token;
            if (_progress.Next is null) continue;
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
                var at = _progress[table] with { IsStale = _progress[table].IsStale || capture.Alarms.HasLoss(table) };
                _progress[table] = table.HasKey && at is { IsDone: true, IsStale: false }
                    ? at with { Incremental = new() }
                    : at with { IsDone = false, After = null };
            }
        }
    }
}
