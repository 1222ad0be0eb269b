using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Finds the entries of the setting <c>mask</c> that hide nothing, because the transforms compare exact names.</summary>
/// <param name="ignoresCase">Whether the database takes column names that differ in case for the same.</param>
internal sealed class MaskEntries(FieldRules rules, CaptureSettings settings, SourceProgress progress, bool ignoresCase)
{
    private static readonly StateEntry<string?> Alarm = new("unmatched masks", StateFormat.Text);

    public static IEnumerable<string?> AlarmsIn(StateView state) =>
        [state[Alarm], MaskUsage.AlarmOf([.. MaskUsage.MissedIn(state)], "no published record has had as a field")];

    /// <summary>Raises or ends the alarm about the entries that match no column of the selected tables.</summary>
    public void Match(IReadOnlyList<SourceTable> tables)
    {
        progress.Retain(MaskUsage.Matches, rules.Masked);
        progress.Retain(MaskUsage.Awaited, rules.Masked);
        progress.Retain(MaskUsage.Missed, rules.Masked);
        List<string> unmatched = [];
        foreach (var entry in rules.Masked)
        {
            var matched = MaskUsage.Matches[entry];
            List<string> holders = [.. from table in tables where table.Columns.Any(column => IsMember(entry, column)) select $"{table}"];

            if (holders is not [] && progress[matched] == MaskMatch.Presumed) progress.Remove(matched);
            if (tables.Any(table => table.IndexOf(entry) >= 0)) progress[matched] = MaskMatch.Found;
            var isOpen = !progress.Has(matched)
                && (holders is not [] || !tables.Any(table => table.Columns.Any(column => Means(entry, table, column))));
            if (settings.Outbox is not null) holders.Add(MaskUsage.Outbox);
            progress[MaskUsage.Awaited[entry]] = isOpen ? [.. holders] : [];
            if (isOpen && holders is []) unmatched.Add(entry);
        }

        // An empty collection has only its key.
        progress[Alarm] = tables.All(each => each.Columns.Length <= 1) ? null
            : MaskUsage.AlarmOf(unmatched, "no captured table has as a column");
    }

    /// <returns>Null unless an entry evidently means a column whose values would be published.</returns>
    public string? ProblemWith(SourceTable table) => (
        from entry in rules.Masked
        where !Names(entry, table)
        from column in table.Columns
        where Means(entry, table, column) && !rules.Masked.Contains(column.Name) && IsPublished(table, column)
        select $"the setting mask names {entry}, which does not hide the column {column.Name} of {table}, because it takes exact column "
            + $"names, for all tables and before any rename: add {column.Name} to the setting mask").FirstOrDefault();

    private bool Names(string entry, SourceTable table) => table.Columns.Any(column => column.Name == entry || IsMember(entry, column));

    private bool IsMember(string name, SourceColumn column) => rules.Flattens
        && column.Type.Data.Kind is DataKind.Row or DataKind.Json && name.StartsWith($"{column.Name}_", StringComparison.Ordinal);

    private bool IsPublished(SourceTable table, SourceColumn column) =>
        table.IsOutbox || rules.IsPicked(column.Field) || rules.Picked.Any(name => IsMember(name, column));

    private bool Means(string entry, SourceTable table, SourceColumn column)
    {
        var hasOtherUse = table.IsOutbox || progress.Has(MaskUsage.Matches[entry])
            || progress[MaskUsage.Awaited[entry]] is not ([] or [MaskUsage.Outbox]);
        if (entry.Equals(column.Name, StringComparison.OrdinalIgnoreCase)) return !hasOtherUse || (ignoresCase && !table.IsOutbox);
        return (entry.Length > column.Name.Length && $".{table}.{column.Name}".EndsWith($".{entry}", StringComparison.OrdinalIgnoreCase))
            || (!hasOtherUse && rules.Renamed(column.Name) == entry);
    }
}
