using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a database source from publishing what <c>mask</c>, <c>pick</c> and <c>filter</c> are meant to hide. It decides what
/// follows from a name in these settings that matches nothing: an alarm, while the rows continue.</summary>
internal sealed class ColumnGuards(ChangeCapture capture)
{
    private static readonly StateEntry<string?> MaskAlarm = new("unmatched masks", StateFormat.Text),
        FilterAlarm = new("unmatched filter", StateFormat.Text);

    public static IEnumerable<string?> AlarmsIn(StateView state) =>
        [state[MaskAlarm], MaskUsage.AlarmOf([.. MaskUsage.MissedIn(state)], "no published record has had as a field"), state[FilterAlarm]];

    /// <summary>Applies changed settings, and raises or ends the alarms about the names that no table has.</summary>
    /// <param name="tables">All selected ones, from the catalog, which can be ahead of the published records.</param>
    public void Begin(IReadOnlyList<SourceTable> tables)
    {
        MatchMasks(tables);
        capture.FilterColumns.Begin(tables);
        capture.Progress[FilterAlarm] = capture.FilterColumns.UnmatchedIn(tables) is not [_, ..] unmatched ? null
            : $"the setting filter names {string.Join(", ", unmatched)}, which no captured table has as a column, so that drops no row: "
                + "correct or remove it, and run `connect snapshot` for each table that has published unwanted rows";
        capture.HiddenColumns.Begin(tables, capture.History.Of);
    }

    /// <summary>The part of <see cref="Begin"/> for a source whose columns only its documents show.</summary>
    public void MatchMasks(IReadOnlyList<SourceTable> tables) =>
        capture.Progress[MaskAlarm] = MaskUsage.AlarmOf(capture.Masks.Match(tables), "no captured table has as a column");

    /// <returns>Null unless rows with these columns would reveal a hidden column, or rows that the filter has dropped.</returns>
    public string? ProblemWith(SourceTable table) => capture.HiddenColumns.ProblemWith(table) ?? capture.FilterColumns.ProblemWith(table);

    /// <summary>Call it before rows with these columns are published.</summary>
    /// <exception cref="TableProblemException">See <see cref="ProblemWith"/>.</exception>
    public void Check(SourceTable table)
    {
        capture.FilterColumns.Check(table);
        capture.HiddenColumns.Check(table);
    }
}
