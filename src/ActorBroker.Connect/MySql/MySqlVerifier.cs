using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

internal sealed class MySqlVerifier(MySqlCapture capture, VerifyContext context, Transforms transforms)
    : SourceVerifier(capture, context, transforms)
{
    private readonly MySqlCapture _capture = capture;
    private readonly Dictionary<TableName, (CatalogTable Table, TableDefinition Definition)> _stable = [];

    protected override async Task<SourceTable[]> TablesAsync(CancellationToken ct)
    {
        var plan = new TablePlan(_capture) { IsPatient = true };
        await plan.CheckAsync(ct);
        return plan.Tables;
    }

    protected override async Task<(SourceTable, Func<StateView, Task<bool>>)> AwaitStableAsync(
        SourceTable table, CancellationToken ct)
    {
        var (name, offset) = (TableName.Of(table), TableDefinition.All[table]);
        while (true)
        {
            var before = await CatchUpAsync(_ => true, ct);
            var found = await CatalogTable.ReadAsync(_capture.Database, name, ct);
            if (found.Columns is []) throw new ConnectorException($"{table} was dropped or renamed during the comparison");
            var partitions = await _capture.Records.PartitionsAsync(table, ct);
            if (before[offset] is { } known && PositionOf(table, before) is { IsDone: true } at
                && (!_capture.RepeatsSnapshots(table) || !table.HasKey || at.Layout?.TopicPartitions == partitions))
            {
                var definition = found.Redefine(known, out _);
                _stable[name] = (found, definition);
                return (definition.ToSource(_capture.Settings), after => Task.FromResult(
                    after[offset] is { } now && (now.Id, now.Edits) == (known.Id, known.Edits)));
            }

            var since = _capture.Clock.GetTimestamp();
            await Context.AwaitOffsetsAsync(Context.Connector, $"take a snapshot of {table}", each =>
                !each.AgreesWith(before, SnapshotPosition.All[table])
                || _capture.Clock.GetElapsedTime(since) > TimeSpan.FromMinutes(1), ct);
        }
    }

    protected override async Task AwaitCommitsAsync(SourceTable table, CancellationToken ct) =>
        await _capture.Binlog.AwaitVisibleAsync((await CatchUpAsync(_ => true, ct))[BinlogPosition.Entry]!, _capture.Clock, ct);

    protected override async Task<bool> TryReadDatabaseAsync(SourceTable table, VerifiedRows rows, CancellationToken ct)
    {
        var name = TableName.Of(table);
        await using var session = _capture.NewSession();
        try
        {
            await session.QueryAsync("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", ct);
            var id = await session.QueryAsync($"BEGIN; SELECT 1 FROM {name.Sql} LIMIT 0; SELECT CONNECTION_ID()", ct);
            await using var watch = new LockWatch(_capture, id[0][0]!, [name]);
            try
            {
                await rows.ReadDatabaseAsync(RowsAsync(session, name, ct), ct);
                return true;
            }
            catch (Exception cause) when (watch.Explains(cause))
            {
                return false;
            }
        }
        catch (Exception altered) when (altered is InvalidCastException or MySqlException
        {
            ErrorCode: MySqlErrorCode.BadFieldError or MySqlErrorCode.NoSuchTable or MySqlErrorCode.TableDefinitionChanged,
        })
        {
            return false;
        }
    }

    protected override async Task<StoredState> CatchUpAsync(
        Func<StoredState, bool> isReady, CancellationToken ct)
    {
        var end = await _capture.Server.EndAsync(_capture.Database, ct);
        return await Context.AwaitOffsetsAsync(Context.Connector, "catch up", state =>
            state[BinlogPosition.Entry] is { } at && at.Server == _capture.Server.Id && !at.Reached.IsBefore(end) && isReady(state), ct);
    }

    private async IAsyncEnumerable<DatabaseRow> RowsAsync(
        MySqlDatabase session, TableName name, [EnumeratorCancellation] CancellationToken ct)
    {
        var (table, definition) = _stable[name];
        await foreach (var row in table.OriginalsAsync(session, ct))
        {
            if (_capture.Settings.NullsZeroDates) definition.NullZeroDates(row);
            yield return new(row, row);
        }
    }
}
