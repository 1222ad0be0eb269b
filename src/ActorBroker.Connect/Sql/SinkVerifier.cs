using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.Verification.SinkTopics;

namespace ActorBroker.Connect.Sql;

/// <summary>Compares the tables of a SQL sink with its topics.</summary>
/// <remarks>A table is read in one transaction with the offsets that were stored with its rows. A key with a later record is counted as
/// changing.</remarks>
/// <param name="connectorId">The ID under which the sink stores its offsets in the database.</param>
internal sealed class SinkVerifier(
    ISqlTarget target, string connectorId, SqlRows changes, VerifyContext context, CommonSettings common, TopicModes modes)
{
    private const string KeylessColumn = RowChange.TextKey;
    private readonly SinkTopics _topics = new(context, common, modes);

    /// <summary>Each partition's last header, which also describes the keys of its tombstones, and its types by field.</summary>
    private readonly Dictionary<TopicPartition, (ChangeColumns? Header, Dictionary<string, DataType?> Types)> _listed = [];

    public IAsyncEnumerable<VerifyResult> RunAsync(CancellationToken ct) =>
        _topics.CompareAsync(SqlSink.TableOf, table => $"table {table}", ListWrittenAsync, ReadAsync, ct);

    private static string KeyOf(IEnumerable<string> names, Dictionary<string, string?> row) => string.Join(", ", names
        .Order(StringComparer.Ordinal).Where(name => row.GetValueOrDefault(name) is not null)
        .Select(name => $"{name}={JsonSerializer.Serialize(row[name], JsonText.Options)}"));

    private async Task<IEnumerable<string>> ListWrittenAsync(CancellationToken ct) =>
        await target.DescribeAsync(SqlSink.Positions, ct) is null ? []
            : (await target.QueryAsync($"SELECT connector, origin FROM {SqlSink.Positions}", ct))
                .Where(row => row[0]!.StartsWith($"{context.Connector.Name}.", StringComparison.Ordinal)).Select(row => row[1]!);

    private async Task<string?> ReadAsync(SinkTarget table, RowComparison comparison, CancellationToken ct)
    {
        var (topics, sinkState) = (table.Topics, new StateEditor(SinkOffsets.NotesOf(_topics.Offsets)));
        var copy =
            new VerifiedTable(table.Name, table.Partitions.ToDictionary(each => each, each => NextOf(_topics.Offsets, each)), comparison);
        if (await target.DescribeAsync(copy.Table, ct) is { } shape)
        {
            copy.Shape = shape;
            copy.Columns.UnionWith(
                table.Partitions.SelectMany(each => new TableHistory(sinkState, each, table.Name).Columns).Select(copy.ColumnOf));
            copy.IsKeyless = shape.Key is [KeylessColumn] && await RowsAsync(copy, topics, ct).FirstOrDefaultAsync(ct) is [var first, ..]
                && first is { IsDatabaseChange: true, Record.Key: null };
            await ReadTableAsync(copy, ct);
        }

        await foreach (var rows in RowsAsync(copy, topics, ct)) await AddAsync(copy, rows, ct);
        if (copy.Reader is null || (copy.HasPartialRows && await MayLackRecordsAsync(topics, ct))) return null;
        comparison.MustBeInSource = copy.Columns.Except(await copy.Reader.ListDefaultedAsync(ct)).ToHashSet().Contains;
        return null;
    }

    private async Task<bool> MayLackRecordsAsync(string[] topics, CancellationToken ct)
    {
        var compacted = new KeyedTopics(context.Client.Admin);
        foreach (var topic in topics)
        {
            if (await context.HasLostRecordsAsync(topic, ct) || await compacted.HoldsRowsAsync(topic, exists: false, ct)) return true;
        }

        return false;
    }

    private async Task ReadTableAsync(VerifiedTable copy, CancellationToken ct)
    {
        copy.Reader = await target.BeginReadAsync(copy.Table, ct);

        // Only from here on can the sink add no column.
        copy.Shape = await target.DescribeAsync(copy.Table, ct);
        var stored = await target.QueryAsync($"SELECT origin, next_offset FROM {SqlSink.Positions} WHERE connector = $1", ct, connectorId);
        var offsets = new StateView(stored.ToDictionary(row => row[0]!, row => row[1]!));

        // Use the higher offset. If the database's offset is behind the cluster's, the database has lost rows, which must count as
        // differences.
        foreach (var partition in copy.Next.Keys) copy.Next[partition] = Math.Max(copy.Next[partition], NextOf(offsets, partition));
        var count = 0L;
        await foreach (var row in copy.Reader.ScanAsync(ct))
        {
            count++;
            if (context.IsReportDue) await context.ReportAsync($"table {copy.Table}: read {MessageFormat.Count(count, "row")}", ct);
            if (_topics.IsOfOtherSink(row.GetValueOrDefault(SqlTable.Origin))) continue;
            copy.Comparison.Add(copy.IsKeyless
                ? new(KeyOf(copy.Content, row), IsSource: false, RowOperation.Add, [])
                : new(KeyOf(copy.Shape!.Key, row), IsSource: false, RowOperation.Put, CellsOf(copy, row), Identity: count));
        }

        await target.QueryAsync("COMMIT", ct);
    }

    /// <summary>Reads the changes that the topics have for the table, as the sink does.</summary>
    private IAsyncEnumerable<RowChange[]> RowsAsync(VerifiedTable copy, string[] topics, CancellationToken ct) => _topics
        .ReadAsync(topics, name => SqlSink.TableOf(name) == copy.Table, ct)
        .Select(batch => changes.Of(batch).ToArray())
        .Where(rows => rows.Length > 0);

    private async Task AddAsync(VerifiedTable copy, RowChange[] rows, CancellationToken ct)
    {
        OwnEventTable.Fit(rows, copy.Shape);
        var listed = Array.ConvertAll(rows, ListedTypesOf);
        var after = await ExpectAsync(copy, rows, listed, row => row.Fields.Concat(row.Key), ct);
        var before = copy.IsKeyless ? await ExpectAsync(copy, rows, listed, row => row.Before ?? [], ct) : [];
        foreach (var (at, row) in rows.Index())
        {
            var (partition, offset) = (row.Record.TopicPartition, row.Record.Offset.Value);
            var isInFlight = offset >= copy.Next.GetValueOrDefault(partition);
            var position = copy.Comparison.PositionOf(partition, offset);
            if (row.Action == RowAction.Truncate)
            {
                if (!isInFlight) copy.Comparison.Truncate(partition, offset);
            }
            else if (copy.IsKeyless)
            {
                if (row.Before is not null) Add(KeyOf(copy.Content, before[at]), RowOperation.Remove, []);
                if (row.Action == RowAction.Upsert) Add(KeyOf(copy.Content, after[at]), RowOperation.Add, []);
            }
            else
            {
                // A change event has the whole row, whereas other records leave the columns that they omit as they are.
                var action = row.Action == RowAction.Delete ? RowOperation.Delete
                    : row.IsDatabaseChange ? RowOperation.Put : RowOperation.Merge;
                copy.HasPartialRows |= action == RowOperation.Merge;
                after[at][SqlTable.Origin] = $"{partition}";
                Add(KeyOf(row.Key.Select(field => copy.ColumnOf(field.Key)), after[at]), action,
                    [.. copy.Comparison.Unchanged(row.Unchanged.Select(copy.ColumnOf)), .. CellsOf(copy, after[at])]);
            }

            void Add(string key, RowOperation action, Cell[] cells) => copy.Comparison.Add(
                new(key, IsSource: true, isInFlight ? RowOperation.InFlight : action, cells, position.Partition) { Position = position });
        }
    }

    private static Cell[] CellsOf(VerifiedTable copy, Dictionary<string, string?> row) =>
        [.. row.Select(cell => copy.Comparison.CellOf(cell.Key, cell.Value))];

    /// <summary>The rows as the table should hold them. A field without a column keeps its text, and so is a difference.</summary>
    private static async Task<Dictionary<string, string?>[]> ExpectAsync(
        VerifiedTable copy, RowChange[] rows, Dictionary<string, DataType?>[] listed,
        Func<RowChange, IEnumerable<KeyValuePair<string, JsonNode?>>> fieldsOf, CancellationToken ct)
    {
        var expected = Array.ConvertAll(rows, _ => new Dictionary<string, string?>());
        var columns = from row in rows.Index()
                      from cell in fieldsOf(row.Item)
                      group (row.Index, Name: cell.Key, cell.Value) by copy.ColumnOf(cell.Key);
        foreach (var column in columns)
        {
            foreach (var cell in column) expected[cell.Index][column.Key] = null;
            var cells = column.Where(cell => cell.Value is not null).ToArray();
            var values = Array.ConvertAll(cells, cell => new RecordValue(
                cell.Value!, rows[cell.Index].Types.GetValueOrDefault(cell.Name), listed[cell.Index].GetValueOrDefault(cell.Name)));
            var texts = copy.Shape?.Columns.Contains(column.Key) == true
                ? await copy.Reader!.ExpectAsync(column.Key, values, ct)
                : Array.ConvertAll(values, string? (value) => value.Text);
            foreach (var (cell, value, text) in cells.Zip(values, texts))
            {
                expected[cell.Index][column.Key] = rows[cell.Index].IsDatabaseChange && IsRounded(value, text) ? value.Text : text;
            }
        }

        return expected;
    }

    /// <summary>Whether a column keeps less of a decimal than a double would.</summary>
    private static bool IsRounded(RecordValue value, string? stored) => (value.Declared ?? value.Listed)?.Kind == DataKind.Decimal
        && double.TryParse(value.Text, CultureInfo.InvariantCulture, out var exact)
        && double.TryParse(stored, CultureInfo.InvariantCulture, out var kept) && !exact.Equals(kept);

    private Dictionary<string, DataType?> ListedTypesOf(RowChange row)
    {
        var (last, types) = _listed.GetValueOrDefault(row.Record.TopicPartition);
        try
        {
            if ((row.Record.Value is null ? last : ChangeColumns.Read(row.Record.Headers, last)) is not { } header) return [];
            if (ReferenceEquals(header, last)) return types;
            _listed[row.Record.TopicPartition] = (header, types = []);

            // A key is stored without the quotes of JSON.
            foreach (var (name, type) in changes.ListedIn(header, row.Record.Topic))
            {
                if (type.Kind != DataKind.Json || !row.Key.ContainsKey(name)) types[name] = type;
            }

            return types;
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <param name="Next">The offsets up to which the table has the records.</param>
    private sealed record VerifiedTable(string Table, Dictionary<TopicPartition, long> Next, RowComparison Comparison)
    {
        /// <summary>Null if the table does not exist.</summary>
        public TableShape? Shape { get; set; }

        /// <inheritdoc cref="Shape"/>
        public ITableReader? Reader { get; set; }

        /// <summary>Whether a row may have values from earlier records than its last.</summary>
        public bool HasPartialRows { get; set; }

        /// <summary>The columns that the sink has written.</summary>
        public HashSet<string> Columns { get; } = [];

        /// <summary>Whether the records are the changes of a table without a key, whose rows are told apart by all their values.</summary>
        public bool IsKeyless { get; set; }

        public IEnumerable<string> Content => Columns.Where(name => name != KeylessColumn);

        public string ColumnOf(string name) => Shape is not null && Shape.Columns.TryGetValue(name, out var column) ? column : name;
    }
}
