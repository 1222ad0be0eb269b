using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Search;

/// <summary>The change that a record makes to a document.</summary>
/// <param name="Origin">The partition and its topic ID. Only offsets of the same origin are comparable.</param>
/// <param name="Lineage">Tells documents from before an offset reset apart.</param>
internal sealed record DocumentChange(RowChange Row, string Index, string Origin, string Lineage)
{
    /// <summary>The metadata field in which each document records its origin.</summary>
    public const string OwnField = "actorbroker";

    /// <summary>A longer id, or an empty one, fails the whole request.</summary>
    private const int IdBytesMax = 512;

    public string Id { get; } = IdOf(Row.Key);

    /// <summary>The record's offset, or after a reset the offset of the newer document that it replaces.</summary>
    public long Offset { get; init; } = Row.Record.Offset.Value;

    /// <summary>The document that unchanged fields are taken from.</summary>
    public JsonObject? Stored { get; init; }

    /// <summary>Starts at 1, because a document with version 0 cannot be deleted by a query.</summary>
    public long Version => Offset + 1;

    /// <summary>After a reset a document is rebuilt from all its records, since the last one may lack unchanged fields.</summary>
    /// <param name="own">The <see cref="OwnField"/> of a document with a higher version.</param>
    public bool Rebuilds(JsonNode own) =>
        Row.Action == RowAction.Upsert && ((string?)own["lineage"] != Lineage || (long?)own["replayed"] < Row.Record.Offset.Value);

    /// <summary>Returns the change's lines in a bulk request. An update cannot have an external version, so the whole document is
    /// written.</summary>
    /// <param name="masked">These fields may be stored in the clear, from before the mask was set.</param>
    public byte[] Lines(IReadOnlySet<string> masked)
    {
        var target = new JsonObject { ["_index"] = Index, ["_id"] = Id, ["version"] = Version, ["version_type"] = "external_gte" };
        if (Row.Action == RowAction.Delete) return [.. JsonText.BytesOf(new JsonObject { ["delete"] = target }), (byte)'\n'];
        var document = Row.Fields.DeepClone().AsObject();
        var own = new JsonObject { ["origin"] = Origin, ["offset"] = Offset, ["lineage"] = Lineage };
        if (Offset != Row.Record.Offset.Value) own["replayed"] = Row.Record.Offset.Value;
        var stored = Stored ?? [];
        foreach (var name in Row.Unchanged)
        {
            // A flattened field is stored as its members.
            var kept = stored.ContainsKey(name)
                ? stored.Where(field => field.Key == name).ToList()
                : [.. stored.Where(
                    field => field.Key.StartsWith($"{name}_", StringComparison.Ordinal) && !Row.Fields.ContainsKey(field.Key))];
            foreach (var (part, content) in kept)
            {
                var isHidden = content is not null && (masked.Contains(name) || masked.Contains(part));
                document[part] = !isHidden ? content?.DeepClone() : content is JsonValue ? (JsonNode)"***" : null;
            }

            if (kept.Count == 0) (own["missing"] ??= new JsonArray()).AsArray().Add((JsonNode)name);
        }

        document[OwnField] = own;
        return [.. JsonText.BytesOf(new JsonObject { ["index"] = target }), (byte)'\n', .. JsonText.BytesOf(document), (byte)'\n'];
    }

    private static string IdOf(JsonObject key)
    {
        var text = JsonText.TextOf(key.Count == 1 ? key.GetAt(0).Value ?? key : key)!;
        return Encoding.UTF8.GetByteCount(text) is > 0 and <= IdBytesMax
            ? text
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
