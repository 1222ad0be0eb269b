using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Lake;

/// <summary>Writes the history of topics as files, one for each batch, partition and day or hour.</summary>
/// <remarks>A replayed batch has the same records and file names, so it overwrites its earlier files. The names include the lineage, an ID
/// that changes when the connector's offsets are reset.</remarks>
internal sealed class LakeSink : SinkConnector
{
    private const string Timestamp = "_timestamp", Before = "_before", JsonNullsColumn = "_json_nulls";
    private static readonly DataType Instant = DataType.Of(DataKind.TimestampTz);

    /// <summary>The column names that the sink uses itself. A record's fields with these names are renamed. They include <c>dt</c> and
    /// <c>hr</c>, which readers take from the directory names. Case is ignored, as it is by most readers.</summary>
    private readonly HashSet<string> _reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "_op", "_partition", "_offset", Timestamp, RowChange.UnchangedField, Before, JsonNullsColumn, "dt",
    };

    private readonly LakeStore _store;
    private readonly JsonColumns _jsonColumns;
    private readonly string _format;
    private readonly string _period;
    private readonly string _offsetsId;
    private readonly Dictionary<string, DataType> _published = [];

    public LakeSink(ConnectorContext context)
    {
        var settings = context.Settings;
        _store = new LakeStore(settings);
        _jsonColumns = new(new(settings));
        _format = settings.Choice("format", "parquet", "jsonl");
        _period = settings.Choice("by", "day", "hour") == "day" ? "'dt='yyyy-MM-dd" : "'dt='yyyy-MM-dd'/hr='HH";
        if (_period.EndsWith('H')) _reserved.Add("hr");
        _offsetsId = context.OffsetsId;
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
        var all = batch.Rows(marksJsonNulls: true).Select(Infinities.RestoreListed).Select(WithQuotes).Select(RenameReserved);
        foreach (var changes in all.GroupBy(change => batch.TargetOf(change.Record)))
        {
            var hasInstants = _format == "parquet" && !batch.IsOfFirstRelease;
            List<(RowChange Change, Dictionary<string, JsonNode?> Row)> rows =
                [.. changes.Select(each => (each, RowOf(each, hasInstants)))];
            DataType? type = null;
            if (_format == "parquet")
            {
                var schema = new LakeSchema(batch, changes.Key);
                rows = rows.FindAll(each => schema.TryAdd(each.Change, each.Row, name => TypeOf(each.Change, name, hasInstants)));
                type = schema.Store(rows.Select(each => each.Row));
                if (schema.HasWidened) await PublishAsync(changes.Key, type, ct);
            }

            foreach (var file in rows.GroupBy(each => FileOf(each.Change, batch), each => each.Row))
            {
                using var content = new MemoryStream();
                if (type is null) WriteLines(file, content);
                else await LakeFile.WriteAsync(type.Fields, file.Count(), column => ValuesOf(column, file), content, ct);
                await PutAsync($"{changes.Key}/{file.Key}", content, ct);
            }
        }
    }

    protected override ValueTask CloseAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    private static void WriteLines(IEnumerable<Dictionary<string, JsonNode?>> rows, MemoryStream to)
    {
        foreach (var row in rows)
        {
            JsonSerializer.Serialize(to, row, JsonText.Options);
            to.WriteByte((byte)'\n');
        }
    }

    private static object?[] ValuesOf(DataField column, IEnumerable<Dictionary<string, JsonNode?>> rows) =>
        [.. rows.Select(row => LakeTypes.ValueOf(column.Type, row.GetValueOrDefault(column.Name)))];

    private static DataType? TypeOf(RowChange change, string name, bool hasInstants) => name switch
    {
        Timestamp => hasInstants ? Instant : null,
        RowChange.UnchangedField or Before or JsonNullsColumn => TypeWidening.Text,
        "_op" or "_partition" or "_offset" => null,
        _ => change.Types.GetValueOrDefault(name),
    };

    /// <param name="isTyped">True for Parquet with logical types. The timestamp is then a date and time instead of milliseconds, and a
    /// database change always gets the column for its old row or its unchanged fields, so that the first file already has that
    /// column.</param>
    private Dictionary<string, JsonNode?> RowOf(RowChange change, bool isTyped)
    {
        Dictionary<string, JsonNode?> row = change.Action == RowAction.Truncate || change.Record.Key is null ? [] : new(change.Key);
        foreach (var (name, value) in change.Fields) row[name] = value;
        row["_op"] = change.Action.ToString().ToLowerInvariant();
        row["_partition"] = (long)change.Record.Partition;
        row["_offset"] = change.Record.Offset.Value;
        row[Timestamp] = isTyped ? (JsonNode?)RowJson.ToText(Instant, change.Record.Timestamp?.UtcDateTime) : change.Record.TimestampMs;
        if (isTyped && change.IsDatabaseChange) row[change.Record.Key is null ? Before : RowChange.UnchangedField] = null;
        if (change.Unchanged.Count > 0) row[RowChange.UnchangedField] = JsonSerializer.SerializeToNode(change.Unchanged);
        if (change.Before is not null) row[Before] = change.Before;
        if (change.HasJsonNulls && JsonNullsOf(change, row) is [_, ..] pointers)
        {
            row[JsonNullsColumn] = JsonSerializer.SerializeToNode(pointers);
        }

        return row;
    }

    /// <summary>Locates JSON's nulls wherever a row is written as JSON. A Parquet column has them as text instead.</summary>
    private string[] JsonNullsOf(RowChange change, Dictionary<string, JsonNode?> row) =>
    [
        .. row.Where(field => _format != "parquet" || !(JsonNulls.IsMark(field.Value) || change.Types.ContainsKey(field.Key)))
            .SelectMany(field => JsonNulls.MarksIn(field.Value), (field, rest) => JsonNulls.PointerTo(field.Key) + rest),
    ];

    /// <summary>Without a schema, a JSON column of Parquet is one of text.</summary>
    private RowChange WithQuotes(RowChange change)
    {
        if (_format != "parquet" || change.Types.Count > 0) return change;
        var isJson = _jsonColumns.Of(change);
        return change with { Fields = JsonColumns.WithQuotes(change.Fields, name => isJson(name) && !change.Key.ContainsKey(name)) };
    }

    private RowChange RenameReserved(RowChange change) =>
        change.RenameReserved(
            [.. change.Key.Concat(change.Fields).Select(field => field.Key).Concat(change.Unchanged).Where(_reserved.Contains)]);

    private string PeriodOf(DateTimeOffset time) => time.ToString(_period, CultureInfo.InvariantCulture);

    private string FileOf(RowChange change, SinkBatch batch)
    {
        var (partition, time) = (change.Record.TopicPartition, change.Record.Timestamp ?? DateTimeOffset.UnixEpoch);
        return $"{PeriodOf(time)}/{partition}-{batch.Starts[partition].Value:D19}-{_offsetsId}.{_format}";
    }

    /// <summary>Writes a file without rows that has the widened types and sorts first. Readers take the types from the first file, and
    /// would otherwise round later values to narrower ones.</summary>
    private async Task PublishAsync(string target, DataType type, CancellationToken ct)
    {
        if (_published.GetValueOrDefault(target) == type) return;
        using var content = new MemoryStream();
        await LakeFile.WriteAsync(type.Fields, 0, _ => [], content, ct);
        await PutAsync($"{target}/{PeriodOf(DateTimeOffset.UnixEpoch.AddDays(-1))}/schema.parquet", content, ct);
        _published[target] = type;
    }

    private Task PutAsync(string name, MemoryStream content, CancellationToken ct)
    {
        content.Position = 0;
        return _store.PutAsync(name, content, ct);
    }
}
