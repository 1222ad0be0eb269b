using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Turns the rows that a sink gets into documents.</summary>
/// <remarks>Methods throw <see cref="FormatException"/> for a value that BSON cannot hold.</remarks>
internal sealed class RowDocuments(ConnectorSettings settings)
{
    public const string Id = "_id";

    /// <summary>The partition that a document came from, because a truncate deletes only the rows of its own partition.</summary>
    public const string Origin = "_origin";

    /// <summary>The column that has the whole document with <c>documents=extended-json</c>.</summary>
    public const string Document = "document";

    /// <summary>Ends the name of the field that has another one's timestamps as text, because a BSON date has only milliseconds.</summary>
    public const string ExactSuffix = "_exact";

    private readonly bool _isExtendedJson = IsExtendedJson(settings);
    private readonly bool _hasTextTimestamps = settings.Choice("timestamps", "date", "text") == "text";

    public static bool IsExtendedJson(ConnectorSettings settings) => settings.Choice("documents", "fields", "extended-json") != "fields";

    /// <summary>The key's only field, or a document of its fields. Only the key's own schema counts, because a delete has no
    /// other.</summary>
    public BsonValue IdOf(StoreChange change)
    {
        if (change.Row.Before is not null) throw new FormatException("an update or delete without a key identifies no document");
        if (_isExtendedJson) return Parse(JsonText.TextOf(change.Row.Key[Id]));
        var types = change.Content.ColumnTypesOfKey();

        // BSON dates have milliseconds, so two keys could become one.
        var key = DocumentOf(change.Row.Key, types.GetValueOrDefault, hasTextTimestamps: true);
        var id = key.ElementCount == 1 ? key[0] : key;
        return id.IsBsonArray || (id as BsonDocument)?.Names.Any(name => name.StartsWith('$')) == true
            ? throw new FormatException("its key is an array, or has a field that begins with $, which an _id cannot")
            : id;
    }

    /// <summary>The document, without the fields that the change omits as unchanged.</summary>
    public BsonDocument DocumentOf(StoreChange change, BsonValue id)
    {
        var (row, hasOwnId) = (change.Row, change.Row.Key is { Count: 1 } key && key.ContainsKey(Id));
        var fields = !_isExtendedJson ? DocumentOf(row.Fields, row.Types.GetValueOrDefault, _hasTextTimestamps)
            : row.Action == RowAction.Delete ? []
            : Parse(JsonText.TextOf(row.Fields[Document])) as BsonDocument ?? throw new FormatException($"its {Document} is none");
        if (!_isExtendedJson && !_hasTextTimestamps && row.Types.Count > 0) AddExactTimestamps(fields, row);
        var document = new BsonDocument(Id, id);
        foreach (var field in fields.Where(field => !hasOwnId || field.Name != Id))
        {
            var name = field.Name.StartsWith('$')
                ? throw new FormatException($"MongoDB takes no top-level field that begins with $: rename {field.Name}")
                : field.Name;
            while (name is Id or Origin || (name != field.Name && fields.Contains(name))) name += "_";
            document[name] = field.Value;
        }

        return document.Add(Origin, $"{row.Record.TopicPartition}");
    }

    public static bool HasMicroseconds(JsonNode? value, DataType? type) => (value, type?.Kind) switch
    {
        (JsonArray items, DataKind.Array) => items.Any(item => HasMicroseconds(item, type!.Item)),
        (JsonObject fields, DataKind.Row) => type!.Fields.Any(field => HasMicroseconds(fields[field.Name], field.Type)),
        (JsonValue, DataKind.Timestamp or DataKind.TimestampTz) => !Infinities.IsInfinite(value)
            && IsoTime.ParseTimestamp(JsonText.TextOf(value)!, isUtc: true)?.Ticks % TimeSpan.TicksPerMillisecond > 0,
        _ => false,
    };

    private static void AddExactTimestamps(BsonDocument fields, RowChange row)
    {
        foreach (var (field, value) in row.Fields)
        {
            var type = row.Types.GetValueOrDefault(field);
            if (!HasMicroseconds(value, type)) continue;
            var name = field + ExactSuffix;
            while (fields.Contains(name)) name += "_";
            fields[name] = ValueOf(value, type, hasTextTimestamps: true);
        }
    }

    private static BsonValue Parse(string? json)
    {
        try
        {
            var text = json ?? throw new FormatException($"it lacks {Id} or {Document}");
            var value = BsonDocument.Parse($$"""{"value":{{text}}}""")["value"];
            if (!text.Contains("\"-0.0\"", StringComparison.Ordinal)) return value;
            using var source = JsonDocument.Parse(text, new() { MaxDepth = 256 });
            return WithNegativeZeros(value, source.RootElement);
        }
        catch (Exception cause)
            when (cause is BsonException or InvalidOperationException or ArgumentException or OverflowException or JsonException)
        {
            throw new FormatException($"the record is not Extended JSON: {cause.Message}", cause);
        }
    }

    /// <summary>The driver's parser turns -0.0 into 0.0.</summary>
    private static BsonValue WithNegativeZeros(BsonValue value, JsonElement source) => (value, source.ValueKind) switch
    {
        (BsonDouble, JsonValueKind.Object) when source.GetProperty("$numberDouble").ToString() == "-0.0" => new BsonDouble(-0.0),
        (BsonArray items, JsonValueKind.Array) => new BsonArray(items.Zip(source.EnumerateArray(), WithNegativeZeros)),
        (BsonDocument fields, JsonValueKind.Object) => new BsonDocument(fields.Zip(
            source.EnumerateObject(), (field, each) => new BsonElement(field.Name, WithNegativeZeros(field.Value, each.Value)))),
        _ => value,
    };

    private static BsonDocument DocumentOf(JsonObject fields, Func<string, DataType?> typeOf, bool hasTextTimestamps)
    {
        BsonDocument document = [];
        foreach (var (name, value) in fields)
        {
            if (name.Contains('\0', StringComparison.Ordinal)) throw new FormatException("a field name has a NUL character");
            document.Add(name, ValueOf(value, typeOf(name), hasTextTimestamps));
        }

        return document;
    }

    private static BsonValue ValueOf(JsonNode? value, DataType? type, bool hasTextTimestamps) => (value, type?.Kind) switch
    {
        _ when value is null || JsonNulls.IsMark(value) => BsonNull.Value,
        (JsonObject fields, _) =>
            DocumentOf(fields, name => type?.IndexOf(name) is >= 0 and var at ? type.Fields[at].Type : null, hasTextTimestamps),
        (JsonArray items, _) => new BsonArray(items.Select(item => ValueOf(item, type?.Item, hasTextTimestamps))),
        (_, null or DataKind.Json) => PlainOf(value),
        (_, DataKind.Timestamp or DataKind.TimestampTz) when hasTextTimestamps => PlainOf(value),
        (_, DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz) when Infinities.IsInfinite(value) => PlainOf(value),
        _ => RowJson.Parse(type!, JsonText.TextOf(value)!) switch
        {
            long number => type!.Kind == DataKind.Int64 ? new BsonInt64(number) : new BsonInt32((int)number),
            float => new BsonDouble(double.Parse(JsonText.TextOf(value)!, CultureInfo.InvariantCulture)),
            double number => new BsonDouble(number),
            DecimalValue number => DecimalOf(number.Text),
            byte[] bytes => new BsonBinaryData(bytes),
            Guid id => new BsonBinaryData(id, GuidRepresentation.Standard),
            DateOnly date => new BsonDateTime(date.ToDateTime(default, DateTimeKind.Utc)),
            DateTime time => new BsonDateTime(new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds()),
            _ => PlainOf(value),
        },
    };

    /// <summary>A number without a schema gets the first of int, long, double and decimal that holds it exactly.</summary>
    private static BsonValue PlainOf(JsonNode value) => (value.GetValueKind(), JsonText.TextOf(value)!) switch
    {
        (JsonValueKind.True or JsonValueKind.False, var text) => (BsonBoolean)(text == "true"),
        (JsonValueKind.Number, NegativeZero.Text) => new BsonDouble(-0.0),
        (JsonValueKind.Number, var text) when long.TryParse(text, CultureInfo.InvariantCulture, out var number) =>
            number is >= int.MinValue and <= int.MaxValue ? new BsonInt32((int)number) : new BsonInt64(number),
        (JsonValueKind.Number, var text) => TypeWidening.ExactDouble(text) is { } number ? new BsonDouble(number) : DecimalOf(text),
        (_, var text) => new BsonString(text),
    };

    /// <summary>A number with more than 34 digits stays text.</summary>
    private static BsonValue DecimalOf(string text) =>
        Decimal128.TryParse(text, out var number) ? new BsonDecimal128(number) : new BsonString(text);
}
