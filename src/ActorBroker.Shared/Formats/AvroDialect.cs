using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker;

/// <summary>Removes what other Avro libraries accept and Apache's .NET parser refuses: a null namespace, and a field's alias that its
/// record already uses. Neither affects the encoding.</summary>
internal static class AvroDialect
{
    public static string ForParser(string schema)
    {
        try
        {
            var tree = JsonNode.Parse(schema, null, new() { AllowDuplicateProperties = false, CommentHandling = JsonCommentHandling.Skip });
            return Trim(tree) > 0 ? tree!.ToJsonString() : schema;
        }
        catch (JsonException)
        {
            return schema;    // Avro's parser is more lenient, and reports its own errors
        }
    }

    /// <returns>The number of removals.</returns>
    private static int Trim(JsonNode? node)
    {
        if (node is JsonArray list) return list.Sum(Trim);
        if (node is not JsonObject type) return 0;

        var fields = (type["fields"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        var taken = fields.Select(field => $"{field["name"]}").ToHashSet();
        return (type["namespace"] is null && type.Remove("namespace") ? 1 : 0)
            + fields.Sum(field => (field["aliases"] as JsonArray)?.RemoveAll(alias => !taken.Add($"{alias}")) ?? 0)
            + fields.Sum(field => Trim(field["type"])) + Trim(type["type"]) + Trim(type["items"]) + Trim(type["values"]);
    }
}
