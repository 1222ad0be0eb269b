using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Finds the entries of the setting <c>mask</c> that hide nothing, because the transforms compare exact names.</summary>
/// <param name="ignoresCase">Whether the database takes column names that differ in case for the same.</param>
internal sealed class MaskEntries(FieldRules rules, CaptureSettings settings, SourceProgress progress, bool ignoresCase)
{
    public const string AlarmOffset = "unmatched masks";

    /// <summary>Marks an entry that has named a column, and so is no mistake once that column is renamed or dropped.</summary>
    private const string MatchedPrefix = $"{SourceResources.LastingPrefix}mask ";

    /// <summary>Raises or ends the alarm about the entries that match no column of the selected tables.</summary>
    public void Match(IReadOnlyList<SourceTable> tables)
    {
        foreach (var entry in progress.NamesAfter(MatchedPrefix).Except(rules.Masked)) progress[MatchedPrefix + entry] = null;
        List<string> unmatched = [];
        foreach (var entry in rules.Masked.Where(entry => !HasMatched(entry)))
        {
            if (tables.Any(table => Names(entry, table))) progress[MatchedPrefix + entry] = "matched";
            else if (!tables.Any(table => table.Columns.Any(column => Means(entry, table, column)))) unmatched.Add(entry);
        }

        // The fields of an outbox's payloads are unknown, and an empty collection has only its key.
        progress[AlarmOffset] = unmatched is [] || settings.Outbox is not null || tables.All(table => table.Columns.Length <= 1) ? null
            : $"the setting mask names {string.Join(", ", unmatched)}, which no captured table has as a column, so that hides nothing: "
                + "correct or remove it; records that are already published stay as they are";
    }

    /// <returns>Null unless an entry evidently means a column whose values would be published.</returns>
    public string? ProblemWith(SourceTable table) => (
        from entry in rules.Masked
        where !Names(entry, table)
        from column in table.Columns
        where Means(entry, table, column) && !rules.Masked.Contains(column.Name) && IsPublished(table, column)
        select $"the setting mask names {entry}, which does not hide the column {column.Name} of {table}, because it takes exact column "
            + $"names, for all tables and before any rename: add {column.Name} to the setting mask").FirstOrDefault();

    private bool HasMatched(string entry) => progress[MatchedPrefix + entry] is not null;

    private bool Names(string entry, SourceTable table) => table.Columns.Any(column => column.Name == entry || IsMember(entry, column));

    private bool IsMember(string name, SourceColumn column) => rules.Flattens
        && column.Type.Data.Kind is DataKind.Row or DataKind.Json && name.StartsWith($"{column.Name}_", StringComparison.Ordinal);

    private bool IsPublished(SourceTable table, SourceColumn column) =>
        table.IsOutbox || rules.IsPicked(column.Field) || rules.Picked.Any(name => IsMember(name, column));

    private bool Means(string entry, SourceTable table, SourceColumn column)
    {
        var hasOtherUse = HasMatched(entry) || table.IsOutbox;
        if (entry.Equals(column.Name, StringComparison.OrdinalIgnoreCase)) return !hasOtherUse || (ignoresCase && !table.IsOutbox);
        return (entry.Length > column.Name.Length && $".{table}.{column.Name}".EndsWith($".{entry}", StringComparison.OrdinalIgnoreCase))
            || (!hasOtherUse && rules.Renamed(column.Name) == entry);
    }
}
