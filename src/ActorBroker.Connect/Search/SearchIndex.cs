using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Search;

/// <summary>An index or alias during one batch: creates it, extends its mapping, and notices when it was replaced.</summary>
internal sealed class SearchIndex(SearchServer server, string name, StateEditor sinkState, IReadOnlySet<string> masked)
{
    private const string MetadataField = DocumentChange.MetadataField;
    private const string MetadataMapping = $$"""
        { "properties": { "{{MetadataField}}": { "properties": { "origin": { "type": "keyword" }, "offset": { "type": "long" },
          "missing": { "type": "keyword" }, "lineage": { "type": "keyword" }, "replayed": { "type": "long" },
          "{{DocumentChange.JsonNullsField}}": { "type": "keyword" } } } } }
        """;

    /// <summary>Stored in place of the index's UUID if the name is an alias. The UUID is not checked then, because the user may point the
    /// alias at a rebuilt index.</summary>
    private const string Alias = "alias";
    private JsonObject _mapping = [];

    public bool WasWritten => sinkState.Has(StoredId);

    private StateEntry<string?> StoredId => SinkReset.Indexes[name];

    public async Task PrepareAsync(CancellationToken ct)
    {
        if (!await RefreshAsync(ct))
        {
            var mapping = JsonNode.Parse(MetadataMapping)!;
            mapping["date_detection"] = false;
            await server.CreateAsync(name, mapping, ct);
            await RefreshAsync(ct);
        }

        var own = _mapping["properties"]?[MetadataField]?["properties"];
        if ((string?)own?["origin"]?["type"] == "keyword" && own?[DocumentChange.JsonNullsField] is not null) return;
        if (await server.TryMapAsync(name, JsonNode.Parse(MetadataMapping)!, ct) is { } refusal)
        {
            throw new ConnectorException(
                $"index {name} has an unusable mapping for the field {MetadataField}: {refusal}", new RebuildException());
        }
    }

    /// <summary>Reads the mapping, and returns whether the index exists.</summary>
    /// <exception cref="ConnectorException">It is not the index that was written before.</exception>
    public async Task<bool> RefreshAsync(CancellationToken ct)
    {
        var found = await server.DescribeAsync(name, ct);
        var id = IdOf(found);
        if (sinkState[StoredId] is { } known && id != known && id != Alias)
        {
            throw new ConnectorException(
                $"the index {name} lacks what was written to it: it was deleted or replaced",
                new SinkLossException(SinkLoss.Replaced, note => StoredId.Declares(note) || LastKeys.IsOf(name, note)));
        }

        if (found is null) return false;
        sinkState[StoredId] = id!;
        var written = found.Select(index => index.Value).MaxBy(index => (bool?)index?["aliases"]?[name]?["is_write_index"] == true);
        _mapping = written?["mappings"] as JsonObject ?? [];
        return true;
    }

    /// <summary>The index that was written before counts even if it is empty, because it may still have the rows' versions.</summary>
    public async Task<bool> HasRowsAsync(TopicPartition partition, CancellationToken ct) =>
        IdOf(await server.DescribeAsync(name, ct)) is { } id
        && ((id != Alias && WasWritten && sinkState[StoredId] == id) || await server.HasDocumentsAsync(name, $"{partition}/", ct));

    /// <summary>Maps the row's new fields.</summary>
    /// <returns>Why the row cannot be indexed, or null.</returns>
    public async ValueTask<string?> MapFieldsAsync(RowChange row, CancellationToken ct)
    {
        for (var added = Additions(); added is not null;)
        {
            var refusal = await server.TryMapAsync(name, added, ct);
            await RefreshAsync(ct);
            if (refusal is null) break;

            // Another task may have mapped some of the fields first.
            var tried = added;
            if (!JsonNode.DeepEquals(tried, added = Additions())) continue;
            refusal = $"index {name} cannot map the fields of {row.Record.TopicPartition}@{row.Record.Offset}: {refusal}";
            return row.HasFixedFields ? throw new ConnectorException(refusal) : refusal;
        }

        WrapScalars(row.Fields, _mapping);
        return null;

        JsonObject? Additions() => new IndexMapping(name, _mapping, row, server.JsonType, masked).Additions();
    }

    private string? IdOf(JsonObject? found) => found is null ? null : (string?)found[name]?["settings"]?["index"]?["uuid"] ?? Alias;

    /// <summary>The field types for arbitrary JSON take only objects, so any other value becomes <c>{"value": …}</c>.</summary>
    private static void WrapScalars(JsonNode? node, JsonNode mapping)
    {
        if (mapping["properties"] is not JsonObject properties) return;
        if (node is JsonArray items)
        {
            foreach (var item in items) WrapScalars(item, mapping);
        }

        for (var i = 0; node is JsonObject fields && i < fields.Count; i++)
        {
            if (fields.GetAt(i) is not (var name, { } value) || properties[name] is not { } field) continue;
            var isObjects = value is JsonObject || (value is JsonArray all && all.All(item => item is JsonObject));
            if (!isObjects && IndexMapping.IsFlat(field)) fields.SetAt(i, new JsonObject { ["value"] = value.DeepClone() });
            else WrapScalars(value, field);
        }
    }
}
