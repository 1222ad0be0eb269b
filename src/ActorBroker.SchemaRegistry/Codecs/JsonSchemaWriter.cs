using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Writes the JSON Schema of a row type. Objects are closed, because only then is a new property compatible.</summary>
internal static class JsonSchemaWriter
{
    /// <summary>Marks a property that is no longer written. Removing it from a closed object would be incompatible.</summary>
    public const string Dropped = "actorbroker.dropped";

    /// <param name="previous">The subject's latest schema.</param>
    public static string Write(DataType type, string? previous)
    {
        var schema = Of(type, previous is null ? null : JsonTrees.Parse(previous) as JsonObject);
        schema.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
        return schema.ToJsonString(JsonText.Options);
    }

    /// <summary>The type with which values are written. A value of the type JSON is written as a string, so that the JSON literal
    /// <c>null</c> stays distinct from a missing value.</summary>
    public static DataType Written(DataType type) => type.Kind switch
    {
        DataKind.Json => type with { Kind = DataKind.String },
        DataKind.Array => DataType.Array(Written(type.Item!)).OrNull(type.IsNullable),
        _ => type with { Fields = [.. type.Fields.Select(field => field with { Type = Written(field.Type) })] },
    };

    private static JsonObject Of(DataType type, JsonObject? previous)
    {
        var schema = type.Kind switch
        {
            DataKind.Boolean => new() { ["type"] = "boolean" },
            DataKind.Int16 or DataKind.Int32 or DataKind.Int64 =>
                new() { ["type"] = "integer", ["connect.type"] = $"{type.OrNull(false)}" },
            DataKind.Float32 or DataKind.Float64 => Number("connect.type", $"{type.OrNull(false)}"),
            DataKind.Decimal => Number(LogicalType.TypeProperty, "decimal"),
            DataKind.String => new() { ["type"] = "string" },
            DataKind.Bytes => Text("contentEncoding", "base64"),
            DataKind.Date => Text("format", "date"),
            DataKind.Time => Text(LogicalType.TypeProperty, "local-time"),
            DataKind.Timestamp => Text(LogicalType.TypeProperty, "local-date-time"),
            DataKind.TimestampTz => Text("format", "date-time"),
            DataKind.Uuid => Text("format", "uuid"),
            DataKind.Json => Text("title", LogicalType.Json),
            DataKind.Array => new() { ["type"] = "array", ["items"] = Of(type.Item!, previous?["items"] as JsonObject) },
            DataKind.Row => Row(type, previous?["properties"] as JsonObject ?? []),
        };
        if (type.Precision > 0) (schema["precision"], schema["scale"]) = (type.Precision, type.Scale);
        if (type.IsNullable) schema["type"] = new JsonArray([.. schema["type"].Items().Select(each => each.DeepClone()), "null"]);
        return schema;
    }

    private static JsonObject Text(string keyword, string value) => new() { ["type"] = "string", [keyword] = value };

    private static JsonObject Number(string keyword, string value) =>
        new() { ["type"] = new JsonArray("number", "string"), ["pattern"] = "^(NaN|-?Infinity)$", [keyword] = value };

    private static JsonObject Row(DataType type, JsonObject previous)
    {
        JsonObject properties = [];
        foreach (var field in type.Fields)
        {
            var property = Of(field.Type, previous[field.Name] as JsonObject);
            property["connect.index"] = properties.Count;
            properties[field.Name] = property;
        }

        foreach (var (name, old) in previous)
        {
            if (properties.ContainsKey(name) || old?.DeepClone() is not JsonObject kept) continue;
            (kept[Dropped], kept["connect.index"]) = (true, properties.Count);
            properties[name] = kept;
        }

        return new()
        {
            ["type"] = "object",
            ["title"] = type.Name,
            ["properties"] = properties,
            ["required"] = new JsonArray([.. type.Fields.Where(field => !field.Type.IsNullable).Select(field => (JsonNode)field.Name)]),
            ["additionalProperties"] = false,
        };
    }
}
