using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Watches the columns that the setting <c>filter</c> reads. A condition accepts every row of a table that lacks its column, so a
/// rename would publish all of them.</summary>
internal sealed class FilterColumns(ConnectorSettings settings, SourceProgress progress)
{
    private static readonly StateFamily<Published?> Filtered = new("filtered ", StateJson.Of<Published>());

    private readonly IEnumerable<string> _fields = new Transforms(settings).FilterFieldsOfRows;
    private readonly uint _filter = XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(settings.OptionalText(RecordFilter.Setting) ?? ""));

    /// <summary>Applies a changed filter.</summary>
    public void Begin(IReadOnlyList<SourceTable> tables)
    {
        if (!_fields.Any()) progress.Retain(Filtered, []);
        foreach (var table in tables.Where(table => PublishedOf(table) is null))
        {
            Store(table, [.. ReadIn(table).Intersect(progress[table].ColumnNames())]);
        }
    }

    /// <summary>Call it before rows with these columns are published.</summary>
    /// <exception cref="TableProblemException">They lack a column of the filter.</exception>
    public void Check(SourceTable table)
    {
        if (ProblemWith(table) is { } problem) throw new TableProblemException($"{table}", new(problem));
        Store(table, ReadIn(table));
    }

    public string? ProblemWith(SourceTable table)
    {
        var (before, now) = (PublishedOf(table)?.Columns ?? [], ReadIn(table));

        // A filter that has named the new column in advance reads as many columns as before.
        if (now.Length >= before.Length) return null;

        // Changes from before the rename may still be unpublished, so the old condition must stay for now.
        return $"{table} has lost the column {string.Join(", ", before.Except(now))}, so the filter would accept every row: change the "
            + "setting filter to `(OLD CONDITION) and (NEW CONDITION)`, or remove the condition if the column was dropped";
    }

    private string[] ReadIn(SourceTable table) =>
    [
        .. from column in table.Columns
        where !table.IsOutbox && _fields.Any(path => RecordFields.IsIn(path, column.Field))
        select column.Name,
    ];

    /// <returns>Null if the filter has changed since, which is how the user accepts a lost column.</returns>
    private Published? PublishedOf(SourceTable table) =>
        progress[Filtered[table]] is { } published && published.Filter == _filter ? published : null;

    private void Store(SourceTable table, string[] columns) => progress[Filtered[table]] = columns is [] ? null : new(_filter, columns);

    /// <summary>The columns that a filter has read in a table's last records.</summary>
    /// <param name="Filter">A hash of the setting.</param>
    private sealed record Published(uint Filter, string[] Columns);
}
