using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a database source from publishing what <c>mask</c>, <c>pick</c> and <c>filter</c> are meant to hide.</summary>
internal sealed class ColumnGuards(ChangeCapture capture)
{
    /// <summary>Whether a mask or a filter can name something inside a value of the type.</summary>
    public static bool HasMembers(DataType type) => type.Item is { } item ? HasMembers(item) : type.Kind is DataKind.Json or DataKind.Row;

    /// <summary>Applies changed settings. The catalog answers the <see cref="NameCheck"/> before the first row, unless only the rows can
    /// show some of their fields.</summary>
    /// <param name="tables">All selected ones, from the catalog, which can be ahead of the published records.</param>
    /// <exception cref="ConnectorException">No row of these tables can match a name.</exception>
    public void Begin(IReadOnlyList<SourceTable> tables)
    {
        if (Match(tables).Problem is { } problem && tables is not [] && tables.All(ShowsAllFields)) throw new ConnectorException(problem);
        capture.FilterColumns.Begin(tables);
        capture.HiddenColumns.Begin(tables, capture.History.Of);
    }

    /// <summary>The part of <see cref="Begin"/> for a source whose columns only its documents show.</summary>
    public void MatchMasks(IReadOnlyList<SourceTable> tables) => Match(tables);

    /// <returns>Null unless rows with these columns would reveal a hidden column, or rows that the filter has dropped.</returns>
    public string? ProblemWith(SourceTable table) => capture.HiddenColumns.ProblemWith(table) ?? capture.FilterColumns.ProblemWith(table);

    /// <summary>Call it before rows with these columns are published.</summary>
    /// <exception cref="TableProblemException">See <see cref="ProblemWith"/>.</exception>
    public void Check(SourceTable table)
    {
        capture.FilterColumns.Check(table);
        capture.HiddenColumns.Check(table);
    }

    /// <summary>A table without columns could not be read.</summary>
    private static bool ShowsAllFields(SourceTable table) =>
        !table.IsOutbox && table.Columns is not [] && !table.Columns.Any(column => HasMembers(column.Type.Data));

    private NameCheck Match(IReadOnlyList<SourceTable> tables)
    {
        var names = new Transforms(capture.Context.Settings).Names;
        names.Recall(capture.Progress);
        foreach (var table in tables)
        {
            names.Observe(table.Columns.Select(column => RowField.Column(column.Field)), isHeader: table.IsOutbox);
        }

        names.StoreIn(capture.Progress);
        return names;
    }
}
