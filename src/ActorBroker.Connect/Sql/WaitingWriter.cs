using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Sql;

/// <summary>Writes those <see cref="WaitingRows"/> of a table whose conflicts have ended, inside the sink's transaction.</summary>
/// <param name="table">Writes the table that has this name.</param>
internal sealed class WaitingWriter(ISqlTarget target, string name, SqlTable table, WaitingRows waiting, WaitAges ages)
{
    /// <summary>A row that is written can free another. A longer chain of them is left to <see cref="ExchangeAsync"/>.</summary>
    private const int PassesMax = 4;

    /// <summary>Leaves overdue rows to the regular check, because real duplicates would slow down every batch.</summary>
    public Task AfterBatchAsync(CancellationToken ct) => WriteAsync(row => !ages.IsOverdue(WaitingRows.NameOf(row)), ct);

    /// <returns>Null if no row waits any more.</returns>
    public async Task<RowWait?> CheckAsync(CancellationToken ct)
    {
        await WriteAsync(_ => true, ct);
        if (waiting.Count > 1) await ExchangeAsync(ct);
        var isSpelling = waiting.Count > 0 && await table.FindBlockedAsync(waiting.Rows, ct) is not [];
        var (isOverdue, rows) = (ages.Count(waiting.Rows.Select(WaitingRows.NameOf)), MessageFormat.Count(waiting.Count, "row"));
        return waiting.Count == 0 ? null : new(
            $"table {name} waits with {rows} for the changes that free their {(isSpelling ? "keys" : "unique values")}",
            $"table {name} lacks {rows}, because " + (isSpelling
                ? "it has equal keys of another spelling, like a and A. If this lasts, the source has both: give the table's key a binary "
                    + "collation"
                : "other rows have their values in a unique column. If this lasts, change those values in the source, or drop the unique "
                    + "index"),
            isOverdue);
    }

    private async Task WriteAsync(Func<RowChange, bool> isTried, CancellationToken ct)
    {
        for (var pass = 0; pass < PassesMax; pass++)
        {
            var (rows, count) = (waiting.Rows.Where(isTried).ToArray(), waiting.Count);
            if (rows is []) return;

            // After the deletes of a nightly job, all rows of a partition fit at once.
            foreach (var alike in rows.Except(await table.FindBlockedAsync(rows, ct)).GroupBy(row => row.Record.TopicPartition))
            {
                await WriteEachAsync([.. alike], waiting.Remove, ct);
            }

            if (waiting.Count == count) return;
        }
    }

    private async Task WriteEachAsync(RowChange[] rows, Action<RowChange> onWritten, CancellationToken ct)
    {
        if (rows.Length > 1 && await table.TryWriteAsync(rows, ct))
        {
            Array.ForEach(rows, onWritten);
            return;
        }

        foreach (var row in rows)
        {
            if (await table.TryWriteAsync([row], ct)) onWritten(row);
        }
    }

    /// <summary>Rows that swap their values wait for each other. So their old versions are deleted first, where that loses nothing.
    /// </summary>
    private async Task ExchangeAsync(CancellationToken ct)
    {
        if (await target.DescribeAsync(name, ct) is not { } shape || await target.HasDependentsAsync(name, ct)) return;
        var columns = shape.Columns.Except([SqlTable.Origin, PostgresSchema.Search]).ToArray();
        var rows = Array.FindAll(waiting.Rows, row => row.Unchanged.Count == 0 && columns.All(row.Has));
        for (var pass = 0; pass < PassesMax && rows.Length > 1; pass++)
        {
            List<RowChange> written = [];
            await target.QueryAsync("SAVEPOINT exchange", ct);
            foreach (var row in rows) await table.TryWriteAsync([row with { Action = RowAction.Delete, Fields = [] }], ct);
            foreach (var row in rows) await WriteEachAsync([row], written.Add, ct);
            if (written.Count == rows.Length)
            {
                written.ForEach(waiting.Remove);
                return;
            }

            // A row that is still refused must keep its old version.
            await target.QueryAsync("ROLLBACK TO exchange", ct);
            rows = [.. written];
        }
    }
}
