using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Helpers for JSON trees. Parsing limits the depth, so that recursive traversals are safe.</summary>
internal static class JsonTrees
{
    private const int DepthMax = 64;

    public static JsonNode Parse(string text) =>
        JsonNode.Parse(
            text,
            documentOptions: new() { MaxDepth = DepthMax, AllowDuplicateProperties = false, CommentHandling = JsonCommentHandling.Skip })
        ?? throw new FormatException("null is not a schema.");

    /// <summary>Serializes without white space and with sorted property names.</summary>
    public static string Canonical(this JsonNode? node) => Sorted(node)?.ToJsonString() ?? "null";

    /// <summary>Returns null if the node is not a string.</summary>
    public static string? Text(this JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string?)node : null;

    /// <summary>Returns the items of an array, or else the node itself.</summary>
    public static IEnumerable<JsonNode> Items(this JsonNode? node) =>
        node is JsonArray list ? list.OfType<JsonNode>() : node is null ? [] : [node];

    private static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonObject members => new JsonObject(
            members.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => KeyValuePair.Create(each.Key, Sorted(each.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Sorted)]),
        _ => node?.DeepClone(),
    };
}
