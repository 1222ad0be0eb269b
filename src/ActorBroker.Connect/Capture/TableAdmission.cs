using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>A table that the settings select.</summary>
/// <param name="IsNamed">Whether they do so without a wildcard.</param>
/// <param name="Problem">Why it cannot be captured, or null.</param>
/// <param name="IsLogged">Whether the database's log has its changes despite the problem.</param>
internal sealed record TableCandidate(SourceTable Table, bool IsNamed, string? Problem, bool IsLogged = true);

/// <summary>The rule of all sources for a table with a problem: it is left out with an alarm, and the others continue.</summary>
/// <remarks><see cref="VerdictOf"/> has the exceptions. A table that was left out returns with a truncate event and a snapshot.</remarks>
internal sealed class TableAdmission(ChangeCapture capture)
{
    /// <summary>By table, why it is left out.</summary>
    public static readonly StateFamily<TableProblem?> Problems = new("left-out ", StateJson.Of<TableProblem>());
    private readonly SourceProgress _progress = capture.Progress;

    /// <summary>The topics that the connector wrote before a reset.</summary>
    private readonly HashSet<string> _inherited = [.. capture.Progress.KeysOf(WrittenTopics.Inherited)];
    private bool _hasDecided;

    private enum Verdict
    {
        Capture,
        LeaveOut,
        Stop,
    }

    public List<string> LeftOut => _progress.KeysOf(Problems);

    /// <summary>The tables whose records have ended the run's last attempt, until <see cref="Decide"/> has dealt with them.</summary>
    public List<string> Failed => _progress.KeysOf(TableProblem.OfLastAttempt);

    public bool IsInherited(string table) => _inherited.Count > 0 && _inherited.Contains(capture.Records.TopicOf(table));

    /// <returns>Null unless the table is left out.</returns>
    public TableProblem? StoredProblemOf(SourceTable table) => _progress[Problems[table]];

    /// <summary>Adds the problems that do not depend on the kind of database.</summary>
    public async Task<List<TableCandidate>> ExamineAsync(IEnumerable<TableCandidate> candidates, CancellationToken ct)
    {
        // A table keeps its topic, even after it was dropped.
        var claims = new TopicClaims(capture.Records);
        var owners = _progress.KeysOf(SnapshotPosition.All).Where(HasTopic)
            .Union(candidates.Select(each => $"{each.Table}").Where(IsInherited)).ToHashSet();
        foreach (var owner in owners) claims.Claim(owner);
        capture.Guards.Begin([.. candidates.Select(each => each.Table)]);
        List<TableCandidate> examined = [];
        foreach (var candidate in candidates)
        {
            var (table, name) = (candidate.Table, $"{candidate.Table}");
            var problem = candidate.Problem ?? capture.Records.ProblemWith(table) ?? (owners.Contains(name) ? null : claims.Claim(name))
                ?? await ProblemOfRecordsAsync(table, ct);
            examined.Add(candidate with { Problem = problem });
        }

        return examined;

        bool HasTopic(string name) =>
            _progress[SnapshotPosition.All[name]] is not { Id: 0, Shape: "" or SnapshotPosition.UnknownShape };
    }

    /// <summary>Tests whether a problem that the table's records have shown still holds for its present columns.</summary>
    public async Task<string?> ProblemOfRecordsAsync(SourceTable table, CancellationToken ct)
    {
        if (FailureOf(table) is { } failure) return failure.Text;
        if (IsCaptured(table)) return capture.Masks.ProblemWith(table);
        if (capture.Guards.ProblemWith(table) is { } problem) return problem;
        return StoredProblemOf(table) is { Cause: TableProblem.Schema, Names: [var topic] }
            ? (await capture.Records.RefusalAsync(table, topic, ct))?.Text
            : null;
    }

    /// <param name="unmatched">The problems of names and patterns that select no table.</param>
    /// <param name="hasPosition">False at the first start, also after a reset.</param>
    /// <returns>The tables to capture.</returns>
    /// <exception cref="ConnectorException">The connector must stop. Names every problem, each with its remedy.</exception>
    public SourceTable[] Decide(IReadOnlyList<TableCandidate> candidates, IEnumerable<string> unmatched, bool hasPosition)
    {
        var hasOthers = candidates.Any(each => each.Problem is null);
        var verdicts = candidates.ToLookup(each => VerdictOf(each, hasOthers));
        List<string> problems = [.. unmatched, .. ProblemsOf(candidates)];
        var isNew = !hasPosition && (_inherited.Count == 0 || !hasOthers);
        if (verdicts.Contains(Verdict.Stop) || (isNew && problems.Count > 0)) throw new ConnectorException(string.Join("; ", problems));
        foreach (var (table, _, problem, _) in verdicts[Verdict.LeaveOut])
        {
            _progress[Problems[table]] = (FailureOf(table) ?? StoredProblemOf(table) ?? new("")) with { Text = problem! };
        }

        _progress.Retain(Problems, verdicts[Verdict.LeaveOut].Select(each => $"{each.Table}"));
        _progress.Retain(TableProblem.OfLastAttempt, []);
        capture.Alarms.SetSkipped(problems);
        if (capture.Settings.Outbox is { } outbox && !verdicts[Verdict.Capture].Any(each => each.Table.IsOutbox))
        {
            capture.Alarms.RaiseLostEvents($"{outbox} was dropped, renamed or left out");
        }

        _hasDecided = true;
        return [.. verdicts[Verdict.Capture].Select(each => each.Table)];
    }

    public static IEnumerable<string> ProblemsOf(IEnumerable<TableCandidate> candidates) =>
        from each in candidates
        where each.Problem is not null
        select each.IsNamed ? each.Problem : $"{each.Problem}, or add {each.Table} to exclude-tables";

    private Verdict VerdictOf(TableCandidate candidate, bool hasOthers)
    {
        var (table, at) = (candidate.Table, _progress[candidate.Table]);
        if (candidate.Problem is null) return Verdict.Capture;
        if (StoredProblemOf(table) is not null) return Verdict.LeaveOut;

        // The error refuses the change of the settings that has just named the table.
        var isAdded = candidate.IsNamed && !_hasDecided && at is { Id: 0, Shape: "" } && !IsInherited($"{table}");
        if (isAdded && FailureOf(table) is null) return Verdict.Stop;

        // A stop would keep none of these changes.
        if (!IsCaptured(table) || !candidate.IsLogged) return Verdict.LeaveOut;

        // No snapshot brings events back, so they stay in the stream, if only as dead letters, or else in the database's log.
        if (table.IsOutbox) return hasOthers && at.IsDone && FailureOf(table) is null ? Verdict.Capture : Verdict.Stop;
        return hasOthers && capture.Settings.RepeatsSnapshots ? Verdict.LeaveOut : Verdict.Stop;
    }

    private bool IsCaptured(SourceTable table) => table.Id != 0 && _progress[table].Id == table.Id && StoredProblemOf(table) is null;

    private TableProblem? FailureOf(SourceTable table) => _progress[TableProblem.OfLastAttempt[table]];
}
