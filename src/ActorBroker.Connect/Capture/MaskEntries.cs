using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Finds the entries of the setting <c>mask</c> that mean a column or an attribute, but would not hide it. The
/// <see cref="NameCheck"/> misses those that are optional, or have matched elsewhere.</summary>
internal sealed class MaskEntries(FieldRules rules)
{
    /// <returns>Null unless an entry evidently means values that would be published.</returns>
    public string? ProblemWith(SourceTable table) => MisnamedColumnOf(table) ?? AttributeInTextOf(table);

    private string? AttributeInTextOf(SourceTable table) => (
        from column in table.Columns
        where column.Type.MaskedAttribute is not null && !rules.IsExcluded(table, column)
        select $"the setting mask cannot hide {column.Type.MaskedAttribute} in the column {column.Name} of {table}, which plain JSON has "
            + $"as one text: add {column.Name} to the setting mask").FirstOrDefault();

    private string? MisnamedColumnOf(SourceTable table) => (
        from entry in rules.Masked
        where !table.Columns.Any(column => column.Name.Equals(entry, StringComparison.OrdinalIgnoreCase) || rules.IsMember(entry, column))
        from column in table.Columns
        where Means(entry, table, column) && !rules.Masked.Contains(column.Name) && !rules.IsExcluded(table, column)
        select $"the setting mask names {entry}, which does not hide the column {column.Name} of {table}, because it takes column "
            + $"names alone, for all tables and before any rename: add {column.Name} to the setting mask").FirstOrDefault();

    private bool Means(string entry, SourceTable table, SourceColumn column) =>
        (entry.Length > column.Name.Length && $".{table}.{column.Name}".EndsWith($".{entry}", StringComparison.OrdinalIgnoreCase))
        || (!table.IsOutbox && !rules.Masked.Required.Contains(entry) && rules.Renamed(column.Name) == entry);
}
