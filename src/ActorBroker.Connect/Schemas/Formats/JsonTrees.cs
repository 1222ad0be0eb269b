using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Schemas.Formats;

/// <summary>JSON of a depth that every parser and walk can bear.</summary>
internal static class JsonTrees
{
    private const int DepthMax = 64;

    public static JsonNode Parse(string text) =>
        JsonNode.Parse(text, documentOptions: new() { MaxDepth = DepthMax, AllowDuplicateProperties = false, CommentHandling = JsonCommentHandling.Skip })
        ?? throw new FormatException("null is not a schema.");

    /// <summary>Without spaces, and with names in order.</summary>
    public static string Canonical(this JsonNode? node) => Sorted(node)?.ToJsonString() ?? "null";

    /// <summary>Null: it is no text.</summary>
    public static string? Text(this JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string?)node : null;

    /// <summary>Those of a list, or the thing itself.</summary>
    public static IEnumerable<JsonNode> Items(this JsonNode? node) => node is JsonArray list ? list.OfType<JsonNode>() : node is null ? [] : [node];

    private static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonObject members => new JsonObject(members.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => KeyValuePair.Create(each.Key, Sorted(each.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Sorted)]),
        _ => node?.DeepClone(),
    };
}
