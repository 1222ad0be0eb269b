using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a masked column from appearing unmasked under a new name.</summary>
internal sealed class MaskedColumns(IReadOnlyList<string> masked, ColumnHistory history)
{
    /// <param name="shape">The table's previous column names and types.</param>
    public void ThrowIfRenamed(SourceTable table, string shape)
    {
        if (ProblemWith(table, shape, []) is { } problem) throw new TableProblemException($"{table}", problem);
    }

    /// <param name="lost">Names that are known to have left their columns, although others may have them now.</param>
    public TableProblem? ProblemWith(SourceTable table, string shape, string[] lost)
    {
        if (masked.Count == 0) return null;
        var renamed = (history.Of(table)?.Columns ?? [])
            .Where(old => table.Columns.Any(column => column.Number == old.Number && column.Name != old.Name)).Select(old => old.Name);
        string[] names = [.. table.Columns.Select(column => column.Name)], added = [.. names.Where(name => !HadColumn(name))];
        string[] gone = [.. masked.Where(HadColumn).Except(names.Except(lost).Except(renamed))];
        return added.Count(masked.Contains) >= Math.Min(gone.Length, added.Length) ? null : new(
            $"{table} has lost the masked column {string.Join(", ", gone)}, and has {string.Join(", ", added)} "
            + "now: add its new name to the setting mask; if it was dropped, take it out there",
            TableProblem.Mask, gone);

        bool HadColumn(string name) => $" {shape}".Contains($" {name}:", StringComparison.Ordinal);
    }
}
