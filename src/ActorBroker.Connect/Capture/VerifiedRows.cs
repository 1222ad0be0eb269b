using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Adds the rows of a database table, and those of its topic or Iceberg table, to a comparison.</summary>
internal sealed class VerifiedRows(
    ChangeCapture capture, VerifyContext context, Transforms transforms, SourceTable table, RowComparison comparison)
{
    private readonly RecordCodecs _codecs = new(context.Client);
    private readonly OriginalValues _originals = new(capture, table);
    private IReadOnlyDictionary<string, DataType>? _types;

    /// <summary>The column types of the Iceberg table; null if the topic is compared.</summary>
    public IReadOnlyDictionary<string, DataType>? StoredTypes { get; set; }

    /// <summary>Transforms each row as a snapshot does, so that masks, filters and renames do not count as differences. The values that
    /// no rule changes are taken from its originals, so that a wrong conversion is not repeated.</summary>
    public async Task ReadDatabaseAsync(IAsyncEnumerable<DatabaseRow> rows, CancellationToken ct)
    {
        var (headers, count) = (capture.History.Adopt(table), 0L);
        await foreach (var read in rows.WithCancellation(ct))
        {
            var (values, originals) = read;
            count++;
            if (context.IsReportDue) await context.ReportAsync($"{table}: read {MessageFormat.Count(count, "row")}", ct);

            // A row with a value that does not fit the schema gives two records. Use the first, the dead letter, which keeps that value.
            var batch = new SourceBatch();
            capture.Records.Add(batch, new(table, default, "r", After: values), headers);
            var (first, details) = (batch.Records[0], batch.Details[0]);
            var record = new TransformRecord(first.Topic, first.Key, first.Value, first.Headers)
            {
                TypedKey = details.Key,
                TypedValue = details.Value,
                IsRouted = read.IsChanging,
            };
            transforms.Apply(ref record);
            if (record.IsDropped) continue;
            var content = DecodedRecord.Of(record.Key, record.TypedKey, record.Value, record.TypedValue);
            if (read.IsChanging)
            {
                comparison.Add(new(KeyOf(content.Key), IsSource: false, RowOperation.InFlight, []));
                continue;
            }

            _types ??= content.ValueType is not null ? content.ColumnTypes(!capture.Settings.OmitsEnvelope)
                : ChangeColumns.Read(headers)!.Columns.ToDictionary(column => column.Name, column => column.Type!);
            var value = Row.Of(content, record.Headers);
            var row = capture.Settings.OmitsEnvelope ? value : value.Part("after");
            row = row with { Originals = _originals.Of(originals) };
            comparison.Add(table.HasKey
                ? new(KeyOf(content.Key), IsSource: true, RowOperation.Put, CellsOf(row))
                : new(ContentOf(row), IsSource: true, RowOperation.Add, []));
        }
    }

    /// <param name="inFlightFrom">Records from these offsets on only mark their keys as changing.</param>
    /// <returns>False if a record at or after <paramref name="inFlightFrom"/> is a truncate event.</returns>
    public async Task<bool> ReadTopicAsync(
        IAsyncEnumerable<ConsumeResult<byte[], byte[]>> records, Dictionary<TopicPartition, long> inFlightFrom, CancellationToken ct)
    {
        await foreach (var record in records.WithCancellation(ct))
        {
            var isInFlight = record.Offset.Value >= inFlightFrom.GetValueOrDefault(record.TopicPartition);
            var value = Row.Of(await DecodeAsync(record.Value, ct), record.Headers);
            var isEnvelope = record.Value is not null && !RowChange.IsPlainRow(record.Headers);
            var operation = record.Value is null ? "d" : isEnvelope ? $"{Member(value.Json, "op")}" : "c";
            var (before, after) = (value.Part("before"), isEnvelope ? value.Part("after") : value);
            var entry = new RowEntry("", IsSource: false, RowOperation.InFlight, [])
            {
                Position = comparison.PositionOf(record.TopicPartition, record.Offset.Value),
            };
            if (operation == "t")
            {
                if (isInFlight) return false;
                comparison.Truncate(record.TopicPartition, record.Offset.Value);
            }
            else if (record.Key is not null)
            {
                var action = isInFlight ? RowOperation.InFlight : operation == "d" ? RowOperation.Delete : RowOperation.Put;
                comparison.Add(entry with
                {
                    Key = KeyOf((await DecodeAsync(record.Key, ct)).Value),
                    Operation = action,
                    Cells = action == RowOperation.Put ? CellsOf(after) : [],
                    Identity = (long)XxHash3.HashToUInt64(record.Key, seed: record.Partition),
                });
            }
            else
            {
                if (operation is "u" or "d") AddKeyless(ContentOf(before), RowOperation.Remove);
                if (operation != "d") AddKeyless(ContentOf(after), RowOperation.Add);
            }

            void AddKeyless(string content, RowOperation action) =>
                comparison.Add(entry with { Key = content, Operation = isInFlight ? RowOperation.InFlight : action });
        }

        return true;
    }

    public Task ReadTableAsync(ITableContent content, string name, CancellationToken ct)
    {
        var count = 0L;
        return content.ScanAsync(async (key, row) =>
        {
            count++;
            if (context.IsReportDue) await context.ReportAsync($"table {name}: read {MessageFormat.Count(count, "row")}", ct);
            var cells = CellsOf(new(CanonicalText.Parse(row) ?? default, []) { HasJsonAsText = true });
            comparison.Add(new(KeyOf((await DecodeAsync(key, ct)).Value), IsSource: false, RowOperation.Put, cells, Identity: count));
        }, ct);
    }

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    private static string KeyOf(byte[]? json) =>
        CanonicalText.Parse(json) is { } key ? CanonicalText.OfJson(key) : $"\\x{Convert.ToHexStringLower(json ?? [])}";

    private static IEnumerable<JsonProperty> FieldsOf(JsonElement row) =>
        row.ValueKind == JsonValueKind.Object ? row.EnumerateObject().Where(field => !field.NameEquals(RowChange.UnchangedField)) : [];

    private static string[] UnchangedOf(JsonElement row) =>
        Member(row, RowChange.UnchangedField) is { ValueKind: JsonValueKind.Array } names
            ? [.. names.EnumerateArray().Select(name => $"{name}")]
            : [];

    /// <summary>Bytes that cannot be decoded stay as they are, and so differ from every row.</summary>
    private async ValueTask<DecodedRecord> DecodeAsync(byte[]? bytes, CancellationToken ct)
    {
        try
        {
            return DecodedRecord.Of(null, null, bytes, bytes is [0, ..] ? await _codecs.DecodeAsync(bytes, ct) : null);
        }
        catch (FormatException)
        {
            return new(null, bytes);
        }
    }

    private Cell[] CellsOf(Row row)
    {
        var unchanged = UnchangedOf(row.Json);
        return
        [
            .. FieldsOf(row.Json).Where(field => !unchanged.Contains(field.Name))
                .Select(field => comparison.CellOf(field.Name, TextOf(row, field))),
            .. unchanged.Select(comparison.Unchanged),
        ];
    }

    /// <summary>A row without a key is identified by all its values.</summary>
    private string ContentOf(Row row) => string.Join(", ", FieldsOf(row.Json).Select(field => (field.Name, Text: TextOf(row, field)))
        .Where(field => field.Text is not null).Select(field => $"{field.Name}={JsonSerializer.Serialize(field.Text, JsonText.Options)}"));

    private string? TextOf(Row row, JsonProperty field)
    {
        var (type, stored) = (_types?.GetValueOrDefault(field.Name), StoredTypes?.GetValueOrDefault(field.Name));
        type ??= _originals.MemberTypes.GetValueOrDefault(field.Name);

        // The setting table.columns can give text a type.
        if (type?.Kind == DataKind.String && stored is { Kind: not (DataKind.Array or DataKind.Row) }) type = stored;

        // table.columns can also choose a type that cannot tell a JSON null from a SQL NULL, or store a nested value as JSON text.
        var jsonNulls = JsonNulls.Below(row.Nulls, field.Name);
        var keepsJsonNulls = stored is null || (jsonNulls is [""] ? stored.Kind == DataKind.String : stored.Kind != DataKind.String);
        var value = row.Originals?.GetValueOrDefault(field.Name, field.Value) ?? field.Value;
        if (type?.Kind == DataKind.Json && stored?.Kind is null or DataKind.String)
        {
            // A JSON string differs from its content, so only the text of an Iceberg column is parsed, and only once.
            var isText = row.HasJsonAsText && value.ValueKind == JsonValueKind.String;
            var json = (isText ? CanonicalText.Parse(Encoding.UTF8.GetBytes(value.GetString()!)) : null) ?? value;
            if (json.ValueKind == JsonValueKind.String) return CanonicalText.OfJson(json);
        }

        return CanonicalText.Of(value, type, keepsJsonNulls ? jsonNulls : []);
    }

    /// <summary>A row or a change event, with its <see cref="JsonNulls"/>.</summary>
    private readonly record struct Row(JsonElement Json, string[] Nulls)
    {
        /// <summary>Values from the database, which replace those in <see cref="Json"/>.</summary>
        public Dictionary<string, JsonElement>? Originals { get; init; }

        /// <summary>True for a row of an Iceberg table.</summary>
        public bool HasJsonAsText { get; init; }

        public static Row Of(DecodedRecord content, IReadOnlyList<RecordHeader>? headers) =>
            new(CanonicalText.Parse(WithInfinities(content, headers)) ?? default, content.JsonNullsWith(headers));

        public Row Part(string name) => new(Member(Json, name), JsonNulls.Below(Nulls, name));

        private static byte[]? WithInfinities(DecodedRecord content, IReadOnlyList<RecordHeader>? headers)
        {
            if (!Infinities.MayBeExtreme(content.Value) || JsonText.ObjectOf(content.Value!, out _) is not { } value) return content.Value;
            var isEnvelope = !RowChange.IsPlainRow(headers);
            foreach (var image in isEnvelope ? ["before", "after"] : (string[])["after"])
            {
                if ((isEnvelope ? value[image] : value) is not JsonObject row) continue;
                Infinities.Restore(row, image, headers, content.ColumnTypes(isEnvelope));
            }

            return JsonText.BytesOf(value);
        }
    }
}
