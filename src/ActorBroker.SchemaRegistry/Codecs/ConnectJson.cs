using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Reads what Kafka Connect's JsonConverter writes by default: an object with just <c>schema</c> and <c>payload</c>.</summary>
internal sealed class ConnectJson
{
    private const int CachedCharactersMax = 4 * ByteSizes.MiB;
    private readonly Dictionary<string, JsonShape?> _shapes = [];
    private int _cachedCharacters;

    /// <returns>Null if the bytes are anything else.</returns>
    public TypedValue? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IndexOf("\"payload\""u8) < 0 || bytes.IndexOf("\"schema\""u8) < 0 || Parse(bytes) is not { } root
            || root.GetPropertyCount() != 2 || !root.TryGetProperty("schema", out var schema)
            || !root.TryGetProperty("payload", out var payload))
        {
            return null;
        }

        // The converter writes a null schema for data that has none.
        var shape = schema.ValueKind == JsonValueKind.Null ? JsonShape.Any : Cached(schema.GetRawText());
        return shape?.Decode(payload, Budget.ForRecord(bytes.Length));
    }

    private static JsonElement? Parse(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return RowJson.ElementOf(bytes) is { ValueKind: JsonValueKind.Object } root ? root : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static JsonShape? ShapeOf(JsonNode? node)
    {
        if (node is not JsonObject schema) return null;
        var shape = schema["type"].Text() switch
        {
            "struct" => JsonShape.Row(schema["name"].Text() ?? "", FieldsOf(schema)),
            "array" => JsonShape.Array(ShapeOf(schema["items"]) ?? JsonShape.Any),
            "map" => JsonShape.Of(DataKind.Json),
            var scalar => JsonShape.OfConnect(scalar),
        };
        return shape?.As(LogicalType.Find(schema["name"].Text(), shape.Raw, schema["parameters"] as JsonObject))
            .OrNull(schema["optional"]?.GetValueKind() == JsonValueKind.True);
    }

    private static OrderedDictionary<string, JsonShape> FieldsOf(JsonObject schema)
    {
        OrderedDictionary<string, JsonShape> fields = [];
        foreach (var field in schema["fields"].Items().OfType<JsonObject>())
        {
            if (field["field"].Text() is { } name) fields[name] = ShapeOf(field) ?? JsonShape.Any;
        }

        return fields;
    }

    private JsonShape? Cached(string schema)
    {
        if (_shapes.TryGetValue(schema, out var known)) return known;
        if ((_cachedCharacters += schema.Length) > CachedCharactersMax)
        {
            _shapes.Clear();
            _cachedCharacters = schema.Length;
        }

        try
        {
            return _shapes[schema] = ShapeOf(JsonTrees.Parse(schema));
        }
        catch (JsonException cause)
        {
            throw new FormatException($"the schema in the record cannot be read: {cause.Message}", cause);
        }
    }
}
