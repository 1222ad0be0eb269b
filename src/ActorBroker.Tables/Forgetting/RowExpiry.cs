namespace ActorBroker.Tables.Forgetting;

/// <summary>Takes rows out of a table's files because time has passed: those beyond its retention, and deleted ones.</summary>
internal static class RowExpiry
{
    /// <summary>With the default snapshot retention and cleanup delay, a deleted row has left the store within a week. A shorter time would
    /// rewrite a large table with scattered updates too often.</summary>
    public static readonly TimeSpan DeletedRowsMax = TimeSpan.FromDays(5);

    /// <summary>Rows may outlast their retention by this much, or by a tenth of it, so that most files expire whole.</summary>
    private static readonly TimeSpan SlackMax = TimeSpan.FromDays(1);

    /// <returns>One bounded step of work; null if none is due.</returns>
    public static Func<CancellationToken, Task>? NextStep(TableWriter table, TimeSpan? retention, long nowMs) =>
        (retention is { } age ? ExpiryStep(table, age, nowMs) : null) ?? DeletedRowsStep(table, nowMs);

    /// <summary>Starts the clock of the first deleted row that no running rewrite covers. Call it before each commit.</summary>
    public static void StampDeletes(TableState state, IReadOnlyCollection<TableFile> deletes, long nowMs)
    {
        var isWaiting = deletes.Any(file => TableFolder.VersionOf(file.ReferencedDataFile!) >= state.RewriteBefore);
        if (!isWaiting) state.DeletedSinceMs = 0;
        else if (state.DeletedSinceMs == 0) state.DeletedSinceMs = nowMs;
    }

    private static Func<CancellationToken, Task>? ExpiryStep(TableWriter table, TimeSpan retention, long nowMs)
    {
        var cutoff = (nowMs - (long)retention.TotalMilliseconds) * 1000;
        var overdue = cutoff - (long)Math.Min(SlackMax.TotalMicroseconds, retention.TotalMicroseconds / 10);
        List<TableFile> whole = [.. table.DataFiles.Where(file => file.NewestMicroseconds < cutoff)];
        var partly = MergePlan.FirstStepOf(table.DataFiles.Where(file => file.OldestMicroseconds < overdue));
        if (whole is [] && partly is []) return null;
        return async ct =>
        {
            whole.ForEach(table.RemoveFile);
            foreach (var file in partly.Except(whole))
            {
                await table.RemoveRowsAsync(file, (rows, row) => rows.Timestamp.Has(row) && rows.Timestamp[row] < cutoff, ct);
            }
        };
    }

    private static Func<CancellationToken, Task>? DeletedRowsStep(TableWriter table, long nowMs)
    {
        // Deletes without a time are from an earlier release, and count as overdue.
        var state = table.State;
        if (state.RewriteBefore == 0 && nowMs - state.DeletedSinceMs < DeletedRowsMax.TotalMilliseconds) return null;
        if (state.RewriteBefore == 0) (state.RewriteBefore, state.DeletedSinceMs) = (table.Folder.NextVersion, 0);

        var files = MergePlan.FirstStepOf(
            table.DataFiles.Where(file => table.DeletesOf(file) is not null && TableFolder.VersionOf(file.Path) < state.RewriteBefore));
        if (files is not []) return ct => table.RewriteEachAsync(files, ct);
        state.RewriteBefore = 0;
        return null;
    }
}
