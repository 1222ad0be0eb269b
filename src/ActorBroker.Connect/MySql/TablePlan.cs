using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Decides from the catalog which tables are captured, and which of them need a snapshot.</summary>
/// <remarks>The catalog can be ahead of the connector, so only a statement in the binlog ends the capture of a selected table.</remarks>
internal sealed class TablePlan(MySqlCapture capture)
{
    private readonly MySqlSettings _settings = capture.Settings;
    private readonly BinlogProgress _progress = capture.Progress;

    private readonly CheckedTables _checked = new(capture);
    private List<TableName> _leftOut = [];

    public SourceTable[] Tables => capture.Records.Tables;

    public IEnumerable<SourceTable> AwaitingSnapshot => Tables.Where(table => !_progress[table].IsDone);

    /// <summary>Whether the binlog has shown that <see cref="CheckAsync"/> is due.</summary>
    public bool IsOutdated { get => field || capture.Repairs.HasNews || capture.Absent.IsDue || _checked.IsRetryDue; set; }

    /// <summary>Whether a check waits for a locked table. Otherwise the table stays as it was until the next one.</summary>
    public bool IsPatient { get => _checked.IsPatient; set => _checked.IsPatient = value; }

    public bool IsBusy(TableName name) => _checked.IsBusy(name);

    /// <inheritdoc cref="CheckedTables.ObservePartitionsAsync"/>
    public Task ObservePartitionsAsync(IEnumerable<TableName> names, CancellationToken ct) => _checked.ObservePartitionsAsync(names, ct);

    public void Forget(TableName name)
    {
        _checked.Remove(name);
        IsOutdated = true;
    }

    /// <summary>Checks the server, and lets the <see cref="TableAdmission"/> choose among the selected tables.</summary>
    /// <exception cref="ConnectorException">Names everything that is missing, each with the statement that fixes it.</exception>
    public async Task CheckAsync(CancellationToken ct)
    {
        IsOutdated = false;
        var server = await ServerInfo.ReadAsync(capture.Database, ct);
        var filters = _progress.Gtids is null ? null : await server.ThrowIfUnloggedAsync(capture.Database, _settings, ct);
        ThrowIfAny(await server.ProblemsAsync(capture.Database, ct));
        foreach (var name in capture.Defined.Where(name => !_settings.IsSelected(name))) capture.Retire(name);
        capture.Gaps.Check(server);
        filters ??= await server.FiltersAsync(capture.Database, ct);
        await capture.Stamps.UpdateAsync(filters, ct);
        var listed = await _checked.ListAsync(ct);
        listed.AddRange(await UnseenAsync(listed, ct));
        var candidates = await capture.Admission.ExamineAsync(await CandidatesAsync(listed, filters, ct), ct);
        var missing = PublishedNames().Except(listed.Select(each => $"{each.Name}")).Where(IsSelected).ToList();
        var unmatched = Unmatched(listed.ConvertAll(each => each.Name), missing);
        if (filters.RefusalFor(_settings) is { } refusal) ThrowIfAny([refusal, .. unmatched, .. TableAdmission.ProblemsOf(candidates)]);
        capture.Records.Tables = capture.Admission.Decide(candidates, unmatched, hasPosition: _progress.Gtids is not null);
        _leftOut = [.. candidates.Select(each => TableName.Of(each.Table)).Except(Tables.Select(TableName.Of))];
        _leftOut.ForEach(capture.Retire);
        if (await missing.ToAsyncEnumerable().AllAsync(IsFinalAsync, ct)) capture.Alarms.Retain(Tables, missing);
        capture.Hidden.Update(filters);
        await capture.Cascades.UpdateAsync(Tables, name => _checked.Find(name)?.ForeignKeys, ct);
        Array.ForEach(Tables, ApplyChangedSettings);
        capture.Repairs.BeginDue(Tables);
        await capture.Restarts.RecordAsync(ct);
        await DetectAddedPartitionsAsync(ct);
        if (!IsPatient) await _checked.ObservePartitionsAsync(capture.Defined, ct);
        capture.Declarations.StoreReached();

        async ValueTask<bool> IsFinalAsync(string name, CancellationToken token) => await capture.Absent.IsFinalAsync(name, token);
    }

    /// <summary>Finds the tables that have a topic but no longer exist, which after an offset reset only the topic shows.</summary>
    public async Task FindDroppedTablesAsync(CancellationToken ct)
    {
        var known = Tables.Select(table => RouteTemplate.Escape($"{table}")).ToHashSet();
        var names = await PreviouslyCapturedTables.FindTablesAsync(capture, name => !known.Contains(name) && IsSelected(name), ct);
        foreach (var name in names) _progress[SnapshotPosition.All[name]] = new(Shape: SnapshotPosition.UnknownShape);
        capture.Alarms.Retain(Tables, names);
    }

    /// <summary>Starts the snapshots that the settings request.</summary>
    public void AcceptRequests()
    {
        foreach (var name in capture.TakeSnapshotRequests(isFirstStart: _progress.Gtids is null))
        {
            var tables = Array.FindAll(Tables, table => _settings.Matches(name, TableName.Of(table)));
            if (tables.Length == 0 && !_leftOut.Concat(_checked.Busy).Any(table => _settings.Matches(name, table)))
            {
                throw new ConnectorException($"the snapshot of {name} names no captured table: there are {string.Join(", ", Tables)}");
            }

            foreach (var table in tables.Where(table => table.Id != 0))
            {
                capture.Repairs.BeginIfPending(table);
                var at = _progress[table];
                var isStale = at.IsStale || capture.Alarms.HasLoss(table) || capture.Hidden.IsFiltered;
                _progress[table] = at with { IsStale = isStale, IsRepeated = at.IsRepeated || at.IsDone, IsDone = false, After = null };
            }
        }
    }

    /// <summary>The table with the columns of the catalog, and the ID 0 if it has no definition yet.</summary>
    public SourceTable Describe(CatalogTable table) => table.Redefine(DefinitionOf(table.Name), out _).ToSource(_settings);

    private static void ThrowIfAny(List<string> problems)
    {
        if (problems.Count > 0) throw new ConnectorException(string.Join("; ", problems));
    }

    /// <returns>The tables that only the binlog shows, each with the privilege that the account lacks.</returns>
    private async Task<List<(TableName, string?)>> UnseenAsync(List<(TableName Name, string?)> listed, CancellationToken ct)
    {
        List<(TableName, string?)> unseen = [];
        capture.Absent.SetListed(listed.Select(each => each.Name));
        foreach (var name in capture.Absent.Unlisted)
        {
            if (!capture.Admission.LeftOut.Contains($"{name}") && !await capture.Absent.IsFinalAsync($"{name}", ct)) continue;
            if (await _checked.DenialAsync(name, ct) is { } denial) unseen.Add((name, denial));
            else capture.Absent.Remove(name);
        }

        return unseen;
    }

    private async Task<List<TableCandidate>> CandidatesAsync(
        List<(TableName Name, string? Problem)> listed, BinlogFilters filters, CancellationToken ct)
    {
        List<TableCandidate> candidates = [];

        // The binlog can have a table that the catalog no longer has.
        var failed = capture.Defined.IntersectBy(capture.Admission.Failed, name => $"{name}").ToList();
        foreach (var (name, storage) in listed.UnionBy(failed.Select(name => (name, (string?)null)), each => each.Item1))
        {
            var unlogged = filters.ProblemWith(name);
            var problem = unlogged ?? storage ?? await _checked.ExamineAsync(name, ct);
            var table = _checked.Find(name) is { } found ? Describe(found.Table) : DefinitionOf(name).ToSource(_settings);
            if (IsBusy(name)) problem ??= capture.Admission.StoredProblemOf(table)?.Text;
            if (_checked.Find(name) is null && problem is null && !failed.Contains(name) && !(IsBusy(name) && table.Id != 0))
            {
                if (IsBusy(name)) await capture.Locks.WaitAsync(name, null, ct);
                continue;
            }

            if (!table.HasKey && capture.Admission.StoredProblemOf(table)?.Cause == TableProblem.Lock)
            {
                problem ??= (await SnapshotView.LockProblemAsync(capture, name, ct))?.Text;
            }

            candidates.Add(new(table, _settings.IsNamed(name), problem, IsLogged: unlogged is null));
        }

        return candidates;
    }

    private TableDefinition DefinitionOf(TableName name) => capture.DefinitionOf(name) ?? new(name.Database, name.Table, 0, [], []);

    private IEnumerable<string> PublishedNames() => _progress.KeysOf(SnapshotPosition.All)
        .Where(name => _progress[SnapshotPosition.All[name]].Shape.Length > 0);

    private bool IsSelected(string name) => TableName.AllOf(name).Any(_settings.IsSelected);

    /// <param name="dropped">These have an alarm of their own.</param>
    private IEnumerable<string> Unmatched(List<TableName> names, List<string> dropped) =>
        from selector in _settings.Selectors
        let pattern = _settings.PatternOf(selector)
        where !names.Exists(name => _settings.Matches(selector, name)) && !dropped.Contains($"{pattern}")
        let scope = MySqlSettings.IsPattern(pattern.Database) ? "*.*"
            : MySqlSettings.IsPattern(selector) ? $"{MySqlDatabase.Quote(pattern.Database)}.*" : pattern.Sql
        select $"there is no table {pattern}, or the user may not see it (GRANT SELECT ON {scope} TO {capture.Server.Account})";

    /// <summary>An alarm ends when the settings now say what to do about its cause.</summary>
    private void ApplyChangedSettings(SourceTable table)
    {
        capture.Partitions.ApplySetting(table);
        var hasUnreadable = capture.Alarms.Has(table, LossCause.Unreadable) || capture.Alarms.Has(table, LossCause.Statement);
        var isStale = _progress[table].IsStale || capture.Alarms.Has(table, LossCause.Cascaded);
        if ((_settings.RepairsUnreadable && hasUnreadable) || (capture.RepeatsSnapshots(table) && isStale))
        {
            capture.ReadAgain(table);
        }
    }

    /// <summary>A key belongs in another partition once its topic has more of them.</summary>
    private async Task DetectAddedPartitionsAsync(CancellationToken ct)
    {
        foreach (var table in Tables.Where(table => table.HasKey && _progress[table] is { IsDone: true, IsStale: false }))
        {
            var before = _progress[table].Layout?.TopicPartitions;
            if (before > 0 && before != await capture.Records.PartitionsAsync(table, ct)) capture.Invalidate(table);
        }
    }
}
