using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Search;

/// <summary>The change that a record makes to a document.</summary>
/// <param name="Origin">The partition and its topic ID. Only offsets of the same origin are comparable.</param>
/// <param name="OffsetsId">An ID that changes when the connector's offsets are reset. It identifies documents from before a reset.</param>
internal sealed record DocumentChange(RowChange Row, string Index, string Origin, string OffsetsId)
{
    /// <summary>The metadata field in which each document records its origin.</summary>
    public const string MetadataField = "actorbroker";

    /// <summary>The member of <see cref="MetadataField"/> that has the <see cref="JsonNullPointers"/>.</summary>
    public const string JsonNullsField = "json_nulls";

    /// <summary>A longer id, or an empty one, fails the whole request.</summary>
    private const int IdBytesMax = 512;

    public string Id { get; } = IdOf(Row.Key);

    /// <summary>The offset that determines the document's version. It is the record's offset, except when a record that is replayed after
    /// an offset reset replaces a document with a higher offset. Then it is that document's offset.</summary>
    public long Offset { get; init; } = Row.Record.Offset.Value;

    /// <summary>The document that unchanged fields are taken from.</summary>
    public JsonObject? Stored { get; init; }

    /// <summary>The row's <see cref="JsonNulls"/>. No field type tells a JSON null from a SQL NULL, so the document lists where the JSON
    /// nulls are.</summary>
    public string[] JsonNullPointers { get; init; } = [];

    /// <summary>Starts at 1, because a document with version 0 cannot be deleted by a query.</summary>
    public long Version => Offset + 1;

    /// <summary>Whether this change must overwrite a stored document that has a higher version. After an offset reset, a document is
    /// rebuilt from all its records, since the last record may lack unchanged fields.</summary>
    /// <param name="own">The <see cref="MetadataField"/> of a document with a higher version.</param>
    public bool Rebuilds(JsonNode own) =>
        Row.Action == RowAction.Upsert && ((string?)own["lineage"] != OffsetsId || (long?)own["replayed"] < Row.Record.Offset.Value);

    /// <summary>Returns the change's lines in a bulk request. An update cannot have an external version, so the whole document is
    /// written.</summary>
    /// <param name="masked">The masked fields. They are masked again when copied from the stored document, which may have been written
    /// before the mask was set.</param>
    public byte[] Lines(IReadOnlySet<string> masked)
    {
        var target = new JsonObject { ["_index"] = Index, ["_id"] = Id, ["version"] = Version, ["version_type"] = "external_gte" };
        if (Row.Action == RowAction.Delete) return [.. JsonText.BytesOf(new JsonObject { ["delete"] = target }), (byte)'\n'];
        var document = Row.Fields.DeepClone().AsObject();
        var own = new JsonObject { ["origin"] = Origin, ["offset"] = Offset, ["lineage"] = OffsetsId };
        if (Offset != Row.Record.Offset.Value) own["replayed"] = Row.Record.Offset.Value;
        var stored = Stored ?? [];
        List<string> jsonNulls = [.. JsonNullPointers];
        string[] storedNulls = [.. (stored[MetadataField]?[JsonNullsField] as JsonArray ?? []).Select(pointer => $"{pointer}")];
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
                if (!isHidden) jsonNulls.AddRange(JsonNulls.Below(storedNulls, part).Select(rest => JsonNulls.PointerTo(part) + rest));
            }

            if (kept.Count == 0) (own["missing"] ??= new JsonArray()).AsArray().Add((JsonNode)name);
        }

        if (jsonNulls.Count > 0) own[JsonNullsField] = JsonSerializer.SerializeToNode(jsonNulls);
        document[MetadataField] = own;
        return [.. JsonText.BytesOf(new JsonObject { ["index"] = target }), (byte)'\n', .. JsonText.BytesOf(document), (byte)'\n'];
    }

    public static string IdOf(JsonObject key)
    {
        var text = JsonText.TextOf(key.Count == 1 ? key.GetAt(0).Value ?? key : key)!;
        return Encoding.UTF8.GetByteCount(text) is > 0 and <= IdBytesMax
            ? text
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
