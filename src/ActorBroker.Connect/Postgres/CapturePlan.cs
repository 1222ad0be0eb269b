namespace ActorBroker.Connect.Postgres;

/// <summary>Decides which tables are captured and which of them need a snapshot.</summary>
internal sealed class CapturePlan(Capture capture)
{
    private readonly SourceCheck _check = new(capture.Database, capture.Settings, capture.Publication, capture.Records);
    private readonly SourceSettings _settings = capture.Settings;
    private readonly SourceProgress _progress = capture.Progress;

    public SourceTable[] Tables { get; private set; } = [];

    /// <summary>The tables that wait for a blocking snapshot.</summary>
    public IEnumerable<SourceTable> Unread => Tables.Where(table => !_progress[table].IsDone);

    public async Task CheckAsync(CancellationToken ct) => Tables = await _check.RunAsync(_progress, ct);

    /// <summary>Schedules a snapshot of each table whose changes may have been missed. Must be stored before publishing.</summary>
    public async Task ScheduleAsync(CancellationToken ct)
    {
        _progress.Retain(SnapshotPosition.Prefix, Tables.Select(table => $"{table}"));
        var unpublished = (await capture.Publication.UnpublishedAsync(Tables, ct)).Select(table => table.Id).ToHashSet();
        foreach (var table in Tables.Where(table => _progress[table].Id != table.Id || unpublished.Contains(table.Id)))
        {
            // A table that appears or is replaced later may have had changes before it was noticed, so it is always read.
            var before = _progress[table];
            if (!_settings.SnapshotsFirst && (_progress.Next is null || (before.Id == 0 && !table.IsMatched)))
            {
                _progress[table] = new(IsDone: true, Id: table.Id, Shape: table.Shape, Layout: await LayoutAsync(table, ct));
                continue;
            }

            _progress[table] = new(Id: table.Id, Shape: before.Shape);
            var origin = capture.SnapshotAt(_progress.Next ?? default);
            if (_settings.TruncatesFirst || before.Shape.Length > 0) capture.Add(new(table, origin, "t"));
        }

        await AcceptRequestsAsync(ct);
    }

    /// <summary>Repeats the startup checks. The server reports new columns only with the next change, and many other alterations not at
    /// all.</summary>
    /// <param name="mayReschedule">False while the stream catches up with a snapshot.</param>
    /// <returns>Whether the stream must end for a new plan.</returns>
    public async Task<bool> ReviewAsync(bool mayReschedule, CancellationToken ct)
    {
        var now = await _check.RunAsync(_progress, ct);
        var kept = Array.FindAll(now, table => _progress[table].Id == table.Id);
        if (await capture.Publication.UnpublishedAsync(kept, ct) is [var gone, ..]) throw capture.Publication.Lacks(gone);
        if (!mayReschedule) return false;
        foreach (var table in kept.Where(table => capture.RepeatsSnapshots(table) && _progress[table].IsDone))
        {
            var (at, layout) = (_progress[table], await LayoutAsync(table, ct));
            _progress[table] =
                layout.Keeps(at.Layout ?? layout) ? at with { Layout = layout } : at with { IsDone = false, IsRepeated = true };
        }

        return Unread.Any() || !now.Select(Identity).SequenceEqual(Tables.Select(Identity));

        static (uint, string, string) Identity(SourceTable table) => (table.Id, table.Sql, table.KeySql);
    }

    private Task<TableLayout> LayoutAsync(SourceTable table, CancellationToken ct) =>
        TableLayout.ReadAsync(capture.Database, table, _settings, ct);

    /// <summary>Requests stay in the settings, so each token is accepted once. Tokens from before an offset reset are ignored.</summary>
    private async Task AcceptRequestsAsync(CancellationToken ct)
    {
        const string Prefix = "request ";
        _progress.Retain(Prefix, _settings.SnapshotRequests.Keys);
        foreach (var (name, token) in _settings.SnapshotRequests.Where(request => _progress[Prefix + request.Key] != request.Value))
        {
            _progress[Prefix + name] = token;
            if (_progress.Next is null) continue;
            var named = await new TableSelection(capture.Database, _settings).FindAsync(name, ct);
            var tables = Tables.IntersectBy(named.Select(table => table.Id), table => table.Id).ToList();
            if (tables.Count == 0)
            {
                throw new ConnectorException($"snapshot-request.{name} names no captured table: there are {string.Join(", ", Tables)}");
            }

            foreach (var table in tables)
            {
                _progress[table] = table.HasKey && _progress[table].IsDone
                    ? _progress[table] with { Incremental = new() }
                    : _progress[table] with { IsDone = false, After = null };
            }
        }
    }
}
