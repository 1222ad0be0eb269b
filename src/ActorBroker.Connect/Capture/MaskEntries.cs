using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Finds the entries of the setting <c>mask</c> that hide nothing, because the transforms compare exact names.</summary>
/// <param name="ignoresCase">Whether the database takes column names that differ in case for the same.</param>
internal sealed class MaskEntries(FieldRules rules, CaptureSettings settings, SourceProgress progress, bool ignoresCase)
{
    /// <summary>Records which entries the selected tables match, and which only their records can.</summary>
    /// <returns>The others.</returns>
    public List<string> Match(IReadOnlyList<SourceTable> tables)
    {
        progress.Retain(MaskUsage.Matches, rules.Masked);
        progress.Retain(MaskUsage.Awaited, rules.Masked);
        progress.Retain(MaskUsage.Missed, rules.Masked);
        List<string> unmatched = [];
        foreach (var entry in rules.Masked)
        {
            var matched = MaskUsage.Matches[entry];
            List<string> holders = [.. from table in tables where HasMember(table, entry) select $"{table}"];

            if (holders is not [] && progress[matched] == MaskMatch.Presumed) progress.Remove(matched);
            if (tables.Any(table => table.IndexOf(entry) >= 0)) progress[matched] = MaskMatch.Found;
            var isOpen = !progress.Has(matched)
                && (holders is not [] || !tables.Any(table => table.Columns.Any(column => Means(entry, table, column))));
            if (settings.Outbox is not null) holders.Add(MaskUsage.Outbox);
            progress[MaskUsage.Awaited[entry]] = isOpen ? [.. holders] : [];
            if (isOpen && holders is []) unmatched.Add(entry);
        }

        // An empty collection has only its key.
        return tables.All(each => each.Columns.Length <= 1) ? [] : unmatched;
    }

    /// <returns>Null unless an entry evidently means a column whose values would be published.</returns>
    public string? ProblemWith(SourceTable table) => (
        from entry in rules.Masked
        where table.IndexOf(entry) < 0 && !HasMember(table, entry)
        from column in table.Columns
        where Means(entry, table, column) && !rules.Masked.Contains(column.Name) && !rules.IsExcluded(table, column)
        select $"the setting mask names {entry}, which does not hide the column {column.Name} of {table}, because it takes exact column "
            + $"names, for all tables and before any rename: add {column.Name} to the setting mask").FirstOrDefault();

    private bool HasMember(SourceTable table, string entry) => table.Columns.Any(column => rules.IsMember(entry, column));

    private bool Means(string entry, SourceTable table, SourceColumn column)
    {
        var hasOtherUse = table.IsOutbox || progress.Has(MaskUsage.Matches[entry])
            || progress[MaskUsage.Awaited[entry]] is not ([] or [MaskUsage.Outbox]);
        if (entry.Equals(column.Name, StringComparison.OrdinalIgnoreCase)) return !hasOtherUse || (ignoresCase && !table.IsOutbox);
        return (entry.Length > column.Name.Length && $".{table}.{column.Name}".EndsWith($".{entry}", StringComparison.OrdinalIgnoreCase))
            || (!hasOtherUse && rules.Renamed(column.Name) == entry);
    }
}
