using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Applies the <see cref="TableAdmission"/> to the scanned tables. A table that was left out returns without a truncate event,
/// because its hashes still say what its topic has.</summary>
internal sealed class ScanAdmission(ChangeCapture capture, bool hasPosition)
{
    private readonly Dictionary<string, TableCandidate> _candidates = [];

    /// <summary>The problems that only a scan finds. Their tables stay admitted, so that the next scan tests them again.</summary>
    private readonly SortedDictionary<string, string> _problems = new(StringComparer.Ordinal);
    private HashSet<string> _admitted = [];
    private List<string> _unmatched = [];
    private bool _hasPosition = hasPosition;
    private bool _isChanged;

    public bool IsAdmitted(string table) => _admitted.Contains(table);

    /// <param name="table">Without columns if there is a problem.</param>
    public void Propose(SourceTable table, string? problem)
    {
        var (name, before) = ($"{table}", _candidates.GetValueOrDefault($"{table}"));
        problem = Printable(problem) ?? (!capture.Moves.CanChangeRoute(table) ? null
            : $"the route of {table} depends on a column that can change, and a scan does not know its old value: route by a key column, "
                + "or set moved-rows=keep if it never changes");

        // The cause for which a table was left out may end outside the database, as in the schema registry.
        _isChanged |= !ReferenceEquals(before?.Table, table) || before.Problem != problem || !IsAdmitted(name);
        _candidates[name] = new(table, !table.IsMatched, problem, IsLogged: false);
    }

    /// <param name="problem">Null after a scan without one.</param>
    public void Report(string table, string? problem)
    {
        problem = Printable(problem);
        _isChanged |= _problems.GetValueOrDefault(table) != problem;
        if (problem is null) _problems.Remove(table);
        else _problems[table] = problem;
    }

    public void SetUnmatched(List<string> problems)
    {
        _isChanged |= !problems.SequenceEqual(_unmatched);
        _unmatched = problems;
    }

    /// <exception cref="ConnectorException">A new connector, or a table that its new settings name, has a problem.</exception>
    public async Task DecideAsync(CancellationToken ct)
    {
        if (!_isChanged) return;
        FollowHiddenColumns();
        var examined = (await capture.Admission.ExamineAsync(_candidates.Values, ct))
            .ConvertAll(each => each with { Problem = each.Problem ?? capture.Guards.ProblemWith(each.Table) });
        var tables = capture.Records.Tables = capture.Admission.Decide(examined, [.. _unmatched, .. _problems.Values], _hasPosition);
        foreach (var table in tables)
        {
            capture.Guards.Check(table);
            if (capture.Progress[table].Id != 0) continue;
            capture.Progress[table] = new(Id: table.Id) { IsStale = capture.TakeEarlierRows(table, isRead: true) };
        }

        (_admitted, _hasPosition, _isChanged) = ([.. tables.Select(table => $"{table}")], true, false);
        capture.KnownTables.Prove(IsAdmitted);
    }

    /// <summary>A new table may be one that is gone, with other names for its masked columns. It then waits for the operator.</summary>
    private void FollowHiddenColumns()
    {
        var known = capture.KnownTables;
        foreach (var (name, (table, _, _, _)) in _candidates)
        {
            known.Stamps[name] = table.Columns is [] ? null : string.Join(' ', table.Columns.Select(column => column.Name));
        }

        var added = _candidates.Values.Select(each => each.Table).Where(each => each.Columns is not [] && capture.Progress[each].Id == 0);
        var lost = known.All.Where(each => _candidates.GetValueOrDefault(each.Name) is { Table.Columns: [] })
            .Where(each => each.Columns.Select(old => old.Name).Where(capture.Settings.Masked.Contains)
                .Any(masked => added.Any(table => table.IndexOf(masked) < 0)))
            .Select(each => each.Name).ToHashSet();
        known.Miss(lost.Contains, gap: "gone");
    }

    /// <summary>A database's error may quote a query, with the secrets that were put into it.</summary>
    private string? Printable(string? problem) => problem is null ? null : capture.Context.Settings.WithoutSecrets(problem);
}
