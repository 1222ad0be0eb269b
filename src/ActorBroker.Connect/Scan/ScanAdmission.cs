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
        problem ??= !capture.Moves.CanChangeRoute(table) ? null
            : $"the route of {table} depends on a column that can change, and a scan does not know its old value: route by a key column, "
                + "or set moved-rows=keep if it never changes";

        // The cause for which a table was left out may end outside the database, as in the schema registry.
        _isChanged |= !ReferenceEquals(before?.Table, table) || before.Problem != problem || !IsAdmitted(name);
        _candidates[name] = new(table, !table.IsMatched, problem, IsLogged: false);
    }

    /// <param name="problem">Null after a scan without one.</param>
    public void Report(string table, string? problem)
    {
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
        foreach (var (name, candidate) in _candidates.Where(each => each.Value.Table.Columns.Length > 0))
        {
            capture.KnownTables.Stamps[name] = string.Join(' ', candidate.Table.Columns.Select(column => column.Name));
        }

        var examined = (await capture.Admission.ExamineAsync(_candidates.Values, ct))
            .ConvertAll(each => each with { Problem = each.Problem ?? RevealedBy(each.Table) });
        var tables = capture.Records.Tables = capture.Admission.Decide(examined, [.. _unmatched, .. _problems.Values], _hasPosition);
        foreach (var table in tables)
        {
            capture.HiddenColumns.Check(table);
            if (capture.Progress[table].Id == 0) capture.Progress[table] = new(Id: table.Id) { IsStale = capture.Settings.TruncatesFirst };
            capture.Alarms.RaiseIfInherited(table);
        }

        (_admitted, _hasPosition, _isChanged) = ([.. tables.Select(table => $"{table}")], true, false);
        capture.KnownTables.Prove(IsAdmitted);
    }

    private string? RevealedBy(SourceTable table) => capture.HiddenColumns.IsActive ? capture.HiddenColumns.ProblemWith(table) : null;
}
