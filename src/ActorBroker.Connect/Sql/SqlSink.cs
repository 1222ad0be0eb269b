using System.Globalization;
using System.Text.Json;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>Keeps a table for each topic, with a row for each event or the last row of each key.</summary>
/// <remarks>Offsets are stored in the rows' transaction, so a repeated batch, or a late one from a replaced worker,
/// changes nothing.</remarks>
internal sealed class SqlSink : SinkConnector, IVerifiable
{
    public const string Positions = "actorbroker_positions";

    private readonly ISqlTarget _target;
    private readonly SqlRows _rows;
    private readonly SourceTypes _sourceTypes;
    private readonly string _name;
    private readonly string _connectorId;
    private readonly HashSet<string> _claimed = [];
    private readonly Dictionary<string, WaitAges> _ages = [];
    private bool _isInTransaction;

    /// <summary>The table that the sink works on, for the status of a wait.</summary>
    private string? _table;

    public SqlSink(ConnectorContext context)
    {
        const string Forms = "sqlite:FILE, PostgreSQL's like 'Host=db;Database=search;Username=me', or that after mysql: or mariadb:";
        var to = context.Settings.Text("to", $"the database: {Forms}");
        Address = context.Settings.Unresolved("to");
        _target = to.Split(':', 2) switch
        {
            ["sqlite", var file] => new SqliteTarget(context.Settings.AllowedPath(file)),
            [("mysql" or "mariadb") and var kind, _] => new MySqlTarget(context, $"{kind}:"),
            [var prefix, not ['/', '/', ..]] when prefix.All(char.IsAsciiLetterOrDigit) =>
                throw new ConnectorException($"the database has the unknown prefix {prefix}:. Write {Forms}"),
            _ => new PostgresTarget(context),
        };
        (_rows, Modes) = (new(context.Settings, _target is PostgresTarget), new(context));

        // A column that cannot be widened later must begin as wide as possible.
        _sourceTypes = new(_rows, _target is MySqlTarget && context.Settings.Flag("retype", byDefault: true));

        (_name, _connectorId) = (context.Name, $"{context.Name}.{context.OffsetsId}");
    }

    public override bool KeepsCurrentRows => true;

    internal override bool IsolatesTargets => true;

    internal override bool AlignsTruncates => true;

    internal override string Address { get; }

    internal override TopicModes Modes { get; }

    public static string TableOf(string target) => target.Replace('.', '_').Replace('-', '_');

    public IAsyncEnumerable<VerifyResult> VerifyAsync(VerifyContext context, CommonSettings common, CancellationToken ct) =>
        new SinkVerifier(_target, _connectorId, _rows, context, common, Modes).RunAsync(ct);

    public override async Task OpenAsync(CancellationToken ct)
    {
        await _target.LimitWaitsAsync(ct);
        if (await _target.DescribeAsync(Positions, ct) is null) await _target.CreatePositionsAsync(ct);
    }

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        Dictionary<string, string> notes = [];
        await GiveWayAsync(null, () => TransactAsync(
            batch.Task.Count > 1 ? batch.Starts.Keys : null,
            isShared => WriteAsync(batch, new(notes = batch.Notes.ToDictionary()), isShared, ct),
            ct), ct);
        foreach (var (name, note) in notes) batch.Notes[name] = note;
    }

    internal override async Task CheckServerAsync(CancellationToken ct)
    {
        _target.Revalidate();
        if (_isInTransaction)
        {
            // A database that takes no write at all, as when it is read-only, is not the problem of one table.
            await RollBackAsync(ct);
            await TransactAsync(null, _ => StoreAsync("lock", 0, "", ct), ct);
        }

        await OpenAsync(ct);
    }

    internal override async Task<RowWait?> CheckAsync(
        StateEditor sinkState, IGrouping<string, TopicPartition> target, CancellationToken ct)
    {
        var (table, wait) = (TableOf(target.Key), (RowWait?)null);
        await GiveWayAsync(table, async () =>
        {
            var shape = await _target.DescribeAsync(table, ct);
            foreach (var partition in target)
            {
                var (history, next) = (new TableHistory(sinkState, partition, table), (await ReadAsync($"{partition}", ct)).Next);
                history.Check(shape, next, []);
                var last = new LastRow(_target, sinkState, partition, table);
                if (shape is not null) await last.FindRowsAsync(shape, next, ct);
                await last.CheckAsync(shape, next, history.IsCleared, ct);
            }

            if (new WaitingRows((await ReadAsync(WaitingOf(table), ct)).Text).Count == 0) _ages.Remove(table);
            else await TransactAsync(null, isShared => WriteWaitingAsync(table, sinkState, CheckWaitingAsync, isShared, ct), ct);
        }, ct);
        return wait;

        async Task CheckWaitingAsync(WaitingWriter rows) => wait = await rows.CheckAsync(ct);
    }

    internal override async Task<bool> HasRowsAsync(
        string target, TopicPartition partition, StateEditor earlierState, CancellationToken ct)
    {
        if (await _target.DescribeAsync(TableOf(target), ct) is not { } shape) return false;

        // Topic names need no escapes.
        var own = shape.Columns.Contains(SqlTable.Origin) ? $"WHERE {SqlTable.Origin} = '{partition}' OR {SqlTable.Origin} IS NULL" : "";
        return await _target.QueryAsync($"SELECT 1 FROM {_target.QuoteName(TableOf(target))} {own} LIMIT 1", ct) is not [];
    }

    protected override ValueTask CloseAsync() => _target.DisposeAsync();

    /// <summary>Names the entry of the table of positions that has a table's <see cref="WaitingRows"/>.</summary>
    private static string WaitingOf(string table) => $"waiting {table}";

    private async Task StoreWaitingAsync(string table, string? stored, WaitingRows? waiting, bool isShared, CancellationToken ct)
    {
        if (waiting?.ToString() is not { } text || text == stored) return;
        await StoreAsync(isShared ? throw new ExclusiveAccessException() : WaitingOf(table), 0, text, ct);
    }

    private async Task WriteWaitingAsync(
        string table, StateEditor sinkState, Func<WaitingWriter, Task> write, bool isShared, CancellationToken ct)
    {
        var stored = (await ReadAsync(WaitingOf(_table = table), ct)).Text;
        var waiting = new WaitingRows(stored);
        var writer = new SqlTable(_target, table, [], [], isShared)
        {
            Connector = _name,
            Waiting = waiting,
            HasDecimalKeys = waiting.Topics.Any(topic => DecimalKeys.WereIn(topic, sinkState)),
        };
        await write(new(_target, table, writer, waiting, _ages.GetValueOrDefault(table) ?? (_ages[table] = new())));
        await StoreWaitingAsync(table, stored, waiting, isShared, ct);
    }

    /// <summary>Releases all locks if the work has to wait for one, so that neither the application nor the other tables wait too.
    /// </summary>
    private async Task GiveWayAsync(string? table, Func<Task> work, CancellationToken ct)
    {
        try
        {
            _table = table;
            await work();
        }
        catch (Exception failure) when (_target.IsBusy(failure))
        {
            await RollBackAsync(ct);
            _isInTransaction = false;
            var locker = (_table is null ? null : await _target.FindLockerAsync(_table, ct)) ?? "another session";
            throw new TargetBusyException($"{(_table is null ? "the sink" : $"table {_table}")} waits for a lock of {locker}", failure);
        }
    }

    /// <param name="partitions">See <see cref="ISqlTarget.BeginAsync"/>.</param>
    /// <param name="write">Is told whether other tasks are writing too. It may be called again.</param>
    private async Task TransactAsync(IEnumerable<TopicPartition>? partitions, Func<bool, Task> write, CancellationToken ct)
    {
        for (_isInTransaction = true; _isInTransaction;)
        {
            try
            {
                await _target.BeginAsync(partitions, ct);
                await write(partitions is not null);
                await _target.QueryAsync("COMMIT", ct);
                _isInTransaction = false;
            }
            catch (Exception retry) when (retry is TableAlteredException
                || (partitions is not null && (retry is ExclusiveAccessException || _target.IsBusy(retry))))
            {
                // The lock may be that of another task.
                await RollBackAsync(ct);
                if (retry is not TableAlteredException) partitions = null;
            }
        }
    }

    private async Task RollBackAsync(CancellationToken ct)
    {
        _claimed.Clear();
        await _target.RollBackAsync(ct);
    }

    /// <summary>Change path 9/10: skips what the database has, and stores each partition's offset in the transaction of its rows. Next:
    /// <c>SqlTable.ApplyAsync</c>.</summary>
    private async Task WriteAsync(SinkBatch batch, StateEditor sinkState, bool isShared, CancellationToken ct)
    {
        HashSet<string> tablesWaiting = [];
        foreach (var partition in _rows.Of(batch).GroupBy(row => row.Record.TopicPartition))
        {
            var targets = partition.GroupBy(row => batch.TargetOf(row.Record)).ToDictionary(rows => rows.Key, rows => rows.ToArray());
            var stored = await ReadAsync([$"{partition.Key}", .. targets.Keys.Select(target => WaitingOf(TableOf(target)))], ct);

            // A rejection is remembered until its dead letter is committed.
            var (next, json) = stored.GetValueOrDefault($"{partition.Key}");
            var rejected = JsonSerializer.Deserialize<Dictionary<long, string>>(json ?? "{}")!;
            var end = Math.Max(next, partition.Last().Record.Offset.Value + 1);
            foreach (var (target, rows) in targets)
            {
                var table = _table = await ClaimAsync(target, isShared, ct);
                var (history, shape) = (new TableHistory(sinkState, partition.Key, table), await _target.DescribeAsync(table, ct));
                _sourceTypes.Declare(rows, shape, history);
                if (_target is not PostgresTarget) Array.ConvertAll(rows, new ColumnSpelling(shape).Apply).CopyTo(rows, 0);
                OwnEventTable.Fit(rows, shape);
                history.Check(shape, next, rows);
                var last = new LastRow(_target, sinkState, partition.Key, table);
                if (rows.All(row => row.Action != RowAction.Truncate)) await last.CheckAsync(shape, next, history.IsCleared, ct);
                history.ClearMissingFields(rows, shape);
                var waiting = stored.GetValueOrDefault(WaitingOf(table)).Text;
                var writer = new SqlTable(_target, table, [.. history.Columns, .. TableHistory.NamesOf(rows)], rejected, isShared)
                {
                    Connector = _name,
                    Key = shape?.Key,
                    RefusesIncompleteRows = batch.MovesRows,
                    HasDecimalKeys = DecimalKeys.AreIn(rows, sinkState),
                    Waiting = waiting is not null || rows.Any(row => row.IsDatabaseChange) ? new(waiting) : null,
                };
                await writer.WriteAsync([.. rows.Where(row => row.Record.Offset.Value >= next)], ct);
                await StoreWaitingAsync(table, waiting, writer.Waiting, isShared, ct);
                if (writer.Waiting?.Count > 0) tablesWaiting.Add(table);
                else tablesWaiting.Remove(table);
                if (await _target.DescribeAsync(table, ct) is not { } after) continue;
                var accepted = Array.FindAll(rows, row => !rejected.ContainsKey(row.Record.Offset.Value));
                history.Store(after, end, accepted);
                if (writer.Waiting?.HasAnyOf(partition.Key) == true) last.Suspend(end);
                else await last.StoreAsync(after, end, accepted.Reverse().TakeWhile(row => row.Record.Offset.Value >= next), ct);
            }

            foreach (var row in partition)
            {
                if (rejected.TryGetValue(row.Record.Offset.Value, out var reason)) batch.Reject(row.Record, reason);
            }

            var pending = rejected.Where(each => each.Key >= batch.Starts[partition.Key].Value).ToDictionary();
            await StoreAsync($"{partition.Key}", end, JsonSerializer.Serialize(pending), ct);
        }

        // Only now, because the delete that a row waits for is usually in another partition of the same batch.
        foreach (var table in tablesWaiting)
        {
            await WriteWaitingAsync(table, sinkState, rows => rows.AfterBatchAsync(ct), isShared, ct);
        }
    }

    /// <summary>Reserves the table for its target, because <c>x-y</c> and <c>x.y</c> give the same table name.</summary>
    private async Task<string> ClaimAsync(string target, bool isShared, CancellationToken ct)
    {
        var table = TableOf(target);
        if (_claimed.Contains(target)) return table;
        if (!SqlTable.IsName(table) || table.Equals(Positions, StringComparison.OrdinalIgnoreCase))
        {
            throw new ConnectorException($"{table} cannot be the name of a table: give another one with the setting routes.TOPIC");
        }

        var claim = $"table {(_target is PostgresTarget ? table : table.ToLowerInvariant())}";
        if ((await ReadAsync(claim, ct)).Text is not { } owner)
        {
            await StoreAsync(isShared ? throw new ExclusiveAccessException() : claim, 0, target, ct);
        }
        else if (owner != target)
        {
            throw new ConnectorException($"{owner} and {target} would share the table {table} and overwrite each other's rows: "
                + $"route {target} to another name, or to {owner} to merge them (setting routes.TOPIC)");
        }

        _claimed.Add(target);
        return table;
    }

    private async Task<(long Next, string? Text)> ReadAsync(string origin, CancellationToken ct) =>
        (await ReadAsync([origin], ct)).GetValueOrDefault(origin);

    private async Task<Dictionary<string, (long Next, string? Text)>> ReadAsync(string[] origins, CancellationToken ct)
    {
        var list = string.Join(", ", origins.Select((_, at) => $"${at + 2}"));
        var sql = $"SELECT origin, next_offset, rejected FROM {Positions} WHERE connector = $1 AND origin IN ({list})";
        return (await _target.QueryAsync(sql, ct, [_connectorId, .. origins]))
            .ToDictionary(row => row[0]!, row => (long.Parse(row[1] ?? "0", CultureInfo.InvariantCulture), row[2]));
    }

    private async Task StoreAsync(string origin, long next, string text, CancellationToken ct) =>
        await _target.QueryAsync(_target.StorePositionSql, ct, _connectorId, origin, $"{next}", text);
}
