using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Compares a table's columns with a stored list of earlier ones. Each method returns the columns that were added at the end, or
/// null if an earlier column is gone, has another name, or has a type whose values are published differently.</summary>
/// <remarks>Names can contain the separators, so a list is not split, but matched against the names that it should have.</remarks>
internal static class AddedColumns
{
    /// <param name="shape">A <see cref="SourceTable.Shape"/>.</param>
    public static SourceColumn[]? ToShape(string shape, SourceColumn[] now) => Match(shape, now, column => $"{column.Name}:");

    /// <param name="columns">The <see cref="TableLayout.Columns"/>.</param>
    public static SourceColumn[]? ToLayout(string columns, SourceColumn[] now) =>
        Match(columns, now, column => $"{column.Number}:{column.Name}:");

    private static SourceColumn[]? Match(string before, SourceColumn[] now, Func<SourceColumn, string> labelOf)
    {
        var matched = 0;
        for (var rest = before; rest.Length > 0; matched++)
        {
            if (matched == now.Length || !rest.StartsWith(labelOf(now[matched]), StringComparison.Ordinal)) return null;
            var parts = rest[labelOf(now[matched]).Length..].Split(' ', 2);
            if (!KeepsValues(parts[0].Split([':', '(', ')'], StringSplitOptions.RemoveEmptyEntries), now[matched])) return null;
            rest = parts.ElementAtOrDefault(1) ?? "";
        }

        return now[matched..];
    }

    /// <summary>A new length or precision changes values only by writing a new file, which <see cref="TableEdits"/> shows.</summary>
    /// <param name="type">The earlier type's OID, and then its modifier, if it has one.</param>
    private static bool KeepsValues(string[] type, SourceColumn column)
    {
        if (!uint.TryParse(type.FirstOrDefault(), out var id)) return false;
        if (id is BuiltInTypes.Varchar or BuiltInTypes.TextId) return column.TypeId is BuiltInTypes.Varchar or BuiltInTypes.TextId;

        // A decimal without a precision is another type in records.
        var hadModifier = type is [_, not "-1"];
        return id == column.TypeId && (id != BuiltInTypes.Numeric || hadModifier == (column.Modifier >= 0));
    }
}
