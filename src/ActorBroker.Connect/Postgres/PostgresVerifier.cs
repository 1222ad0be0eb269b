using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

internal sealed class PostgresVerifier(CaptureContext capture, VerifyContext context, Transforms transforms)
    : SourceVerifier(capture, context, transforms)
{
    /// <summary>A wait for a snapshot restarts after this time, because the table may have been altered again.</summary>
    private static readonly TimeSpan DescribeInterval = TimeSpan.FromSeconds(5);
    private readonly CaptureContext _capture = capture;
    private readonly Database _database = capture.Database;

    /// <param name="isTyped">Whether the encoding parses the types that have a notation of their own.</param>
    public static async IAsyncEnumerable<DatabaseRow> RowsAsync(
        Database database, SourceTable table, bool isTyped, [EnumeratorCancellation] CancellationToken ct)
    {
        var converted = table.Columns.Index().Where(each => isTyped && each.Item.Type.Conversion is not null).ToArray();
        var values = table.Columns.Select(column => Database.Quote(column.Name))
            .Concat(converted.Select(each => each.Item.Type.Conversion!(Database.Quote(each.Item.Name))));
        await using var command = await database.CommandAsync(table.SelectSqlOf(string.Join(", ", values)), ct);
        await using var reader = await command.ExecuteReaderAsync(ct);
        while (await reader.ReadAsync(ct))
        {
            var all = Database.ValuesOf(reader);
            var row = new DatabaseRow(all[..table.Columns.Length], all[..table.Columns.Length]);
            foreach (var ((at, column), original) in converted.Zip(all.Skip(table.Columns.Length)))
            {
                // A value that does not fit its type is published as the server's text, if at all.
                string? problem = null;
                if (all[at] is { } text) column.Type.ParseOrKeep(text, out problem);
                if (problem is null) row.Originals[at] = original;
            }

            yield return row;
        }
    }

    protected override async Task<SourceTable[]> TablesAsync(CancellationToken ct)
    {
        await using var plan = new CapturePlan(_capture);
        await plan.CheckAsync(ct);
        return plan.Tables;
    }

    protected override async Task<bool> TryReadDatabaseAsync(SourceTable table, VerifiedRows rows, CancellationToken ct)
    {
        await using var watcher = new Database(_capture.Settings.Address);
        try
        {
            var process = (await _database.QueryAsync("SELECT pg_backend_pid()", ct))[0][0]!;
            await using var watch = new ReadWatch(watcher, process, _capture.Clock, ct);
            await rows.ReadDatabaseAsync(RowsAsync(_database, table, _capture.Settings.IsTyped, ct), ct);
            return true;
        }
        catch (PostgresException altered) when (altered.SqlState is PostgresErrorCodes.UndefinedColumn or PostgresErrorCodes.CannotCoerce
            or PostgresErrorCodes.UndefinedFunction or PostgresErrorCodes.WrongObjectType or PostgresErrorCodes.DatatypeMismatch
            or PostgresErrorCodes.QueryCanceled)
        {
            await _database.QueryAsync("ROLLBACK", ct);
            return false;
        }
    }

    /// <summary>A partition's new file may lack rows, which the connector has to judge first.</summary>
    private static bool IsSame(SourceTable table, TableLayout now, TableLayout before) => now.ReadsSameAs(before)
        && (before.Edits is null || !table.IsPartitioned || before.Edits.Storage.Files.ToHashSet().SetEquals(now.Edits!.Storage.Files));

    protected override async Task<(SourceTable, Func<StateView, Task<bool>>)> AwaitStableAsync(
        SourceTable table, CancellationToken ct)
    {
        while (true)
        {
            var (now, layout) = await DescribeAsync(table, ct);
            var since = _capture.Clock.GetTimestamp();
            var offsets = await CatchUpAsync(each => IsUpToDate(each) || _capture.Clock.GetElapsedTime(since) > DescribeInterval, ct);
            if (IsUpToDate(offsets)) return (now, IsUnchangedAsync);
            await Context.ReportAsync($"waiting for {Context.Connector.Name} to take a snapshot of {table}", ct);

            bool IsUpToDate(StoredState each) => IsComplete(table, each) && PositionOf(table, each) is var at
                && !FilledPartitions.AwaitsReview(each, table, layout.Edits!.Storage)
                && (!_capture.RepeatsSnapshots(table)
                    || (IsSame(table, layout, at.Layout ?? layout) && AddedColumns.ToShape(at.Shape, now.Columns) is not null));

            async Task<bool> IsUnchangedAsync(StateView _) =>
                (await DescribeAsync(now, ct)).Layout is var later && later.Columns == layout.Columns && IsSame(table, later, layout);
        }
    }

    private async Task<(SourceTable Table, TableLayout Layout)> DescribeAsync(SourceTable table, CancellationToken ct)
    {
        if (!await table.HasNameAsync(_database, ct))
        {
            throw new ConnectorException($"{table} was dropped or renamed during the comparison");
        }

        table = await table.DescribeAsync(_database, _capture.Settings, new(_database, _capture.Settings), ct);
        return (table, await _capture.LayoutAsync(table, ct));
    }

    protected override async Task<StoredState> CatchUpAsync(
        Func<StoredState, bool> isReady, CancellationToken ct)
    {
        var position = await _capture.Slot.WatermarkAsync(ct);
        return await Context.AwaitOffsetsAsync(
            Context.Connector, "catch up", offsets => offsets[ChangePosition.Entry]?.Commit > position && isReady(offsets), ct);
    }

    /// <summary>Waits for the transactions that are writing to the table. A commit can be in the topic before other sessions see it, long
    /// before with a synchronous standby. Idle sessions are ignored, because they are not committing.</summary>
    protected override async Task AwaitCommitsAsync(SourceTable table, CancellationToken ct)
    {
        const string Writers = """
            SELECT DISTINCT virtualtransaction FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
            WHERE mode = 'RowExclusiveLock' AND granted AND (state LIKE 'idle%') IS NOT TRUE AND pid IS NOT NULL
            AND (relation = $1 OR relation IN (SELECT relid FROM pg_partition_tree($1)))
            """;
        for (HashSet<string?>? waiting = null; ;)
        {
            waiting = [.. (await _database.QueryAsync(Writers, ct, $"{table.Id}")).Select(row => row[0])
                .Where(writer => waiting?.Contains(writer) != false)];
            if (waiting.Count == 0) return;
            await Context.ReportAsync($"waiting for {MessageFormat.Count(waiting.Count, "running transaction")} on {table}", ct);
            await _database.QueryAsync("SELECT pg_sleep(0.05)", ct);
        }
    }
}
