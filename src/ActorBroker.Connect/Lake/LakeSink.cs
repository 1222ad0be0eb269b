using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Lake;

/// <summary>Writes the history of topics as files, one for each batch, partition and day or hour.</summary>
/// <remarks>A batch that comes again has the same records, and its files the same names: they take the place of themselves.</remarks>
internal sealed class LakeSink : SinkConnector
{
    /// <summary>Of one file: each row costs a cell in each column.</summary>
    private const int ColumnsMax = 2000;
    private readonly ILakeStore _store;
    private readonly string _format;
    private readonly string _period;
    private readonly string _lineage;

    public LakeSink(ConnectorContext context)
    {
        var settings = context.Settings;
        var to = settings.Text("to", "a folder, or s3://BUCKET/PREFIX");
        _store = to.StartsWith(S3Store.Scheme, StringComparison.Ordinal) ? new S3Store(to, settings)
            : to.Contains("://", StringComparison.Ordinal) ? throw settings.Wrong("to", "is neither a folder nor s3://BUCKET/PREFIX")
            : new FolderStore(to, settings);
        _format = settings.Choice("format", "parquet", "jsonl");
        _period = settings.Choice("by", "day", "hour") == "day" ? "'dt='yyyy-MM-dd" : "'dt='yyyy-MM-dd'/hr='HH";
        _lineage = context.Lineage;
        Batching = new SinkBatching(
            int.MaxValue,
            (int)settings.Bytes("batch-bytes", 32 * ByteSizes.MiB, 1, 256 * ByteSizes.MiB),
            settings.Duration("interval", TimeSpan.FromMinutes(1), TimeSpan.Zero, TimeSpan.FromDays(1)),
            IsRepeatable: true);
    }

    public override SinkBatching Batching { get; }

    public override Task OpenAsync(CancellationToken ct) => _store.OpenAsync(ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        var files = batch.Rows().Select(row => row.Sparing("_op", "_partition", "_offset", "_timestamp", RowChange.UnchangedField)).GroupBy(row => (row.Record.TopicPartition, Period: (row.Record.Timestamp ?? DateTimeOffset.UnixEpoch).ToString(_period, CultureInfo.InvariantCulture)));
        foreach (var changes in files)
        {
            var (partition, period) = changes.Key;
            using var content = new MemoryStream();
            if (_format == "jsonl")
            {
                foreach (var change in changes)
                {
                    JsonSerializer.Serialize(content, RowOf(change), JsonText.Options);
                    content.WriteByte((byte)'\n');
                }
            }
            else if (Fitting(batch, changes) is [_, ..] rows)
            {
                await ParquetFile.WriteAsync(rows, content, ct);
            }

            if (content.Length == 0) continue;
            content.Position = 0;
            await _store.PutAsync($"{batch.TargetOf(changes.First().Record)}/{period}/{partition}-{batch.Starts[partition].Value:D19}-{_lineage}.{_format}", content, ct);
        }
    }

    protected override ValueTask CloseAsync()
    {
        (_store as IDisposable)?.Dispose();
        return ValueTask.CompletedTask;
    }

    private static List<Dictionary<string, JsonNode?>> Fitting(SinkBatch batch, IEnumerable<RowChange> changes)
    {
        HashSet<string> columns = [];
        List<Dictionary<string, JsonNode?>> rows = [];
        foreach (var change in changes)
        {
            var row = RowOf(change);
            if (row.ContainsKey("") || columns.Count + row.Keys.Count(name => !columns.Contains(name)) > ColumnsMax)
            {
                batch.Reject(change.Record, $"it has a field without a name, or its file would have more than {ColumnsMax} columns");
                continue;
            }

            columns.UnionWith(row.Keys);
            rows.Add(row);
        }

        return rows;
    }

    private static Dictionary<string, JsonNode?> RowOf(RowChange change)
    {
        Dictionary<string, JsonNode?> row = change.Action == RowAction.Truncate || change.Record.Key is null ? [] : new(change.Key);
        foreach (var (name, value) in change.Fields) row[name] = value;
        row["_op"] = change.Action.ToString().ToLowerInvariant();
        row["_partition"] = (long)change.Record.Partition;
        row["_offset"] = change.Record.Offset.Value;
        row["_timestamp"] = change.Record.TimestampMs;
        if (change.Unchanged.Count > 0) row[RowChange.UnchangedField] = JsonSerializer.SerializeToNode(change.Unchanged);
        return row;
    }
}
