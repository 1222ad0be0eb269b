using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>An Iceberg table's metadata JSON, format 2. The current schema and the current snapshot are the last of their lists.</summary>
internal sealed class TableMetadata(JsonNode json)
{
    public const int PartitionFieldId = 1000;
    public const int SnapshotsMax = 100;

    /// <summary>In each snapshot's summary: the next offset of each partition, comma-separated.</summary>
    public const string OffsetsProperty = "actorbroker.offsets";
    private const string TopicProperty = "actorbroker.topic", TopicIdProperty = "actorbroker.topic-id", ModeProperty = "actorbroker.mode",
        FormatProperty = "actorbroker.format", ColumnsProperty = "actorbroker.columns";

    public string Location => (string)json["location"]!;

    public string Topic => Property(TopicProperty);

    public Guid TopicId => Guid.Parse(Property(TopicIdProperty));

    public JsonNode Schema => Schemas[^1]!;

    public JsonNode PartitionFields => json["partition-specs"]![0]!["fields"]!;

    public long NextSequence => (long)json["last-sequence-number"]! + 1;

    public long UpdatedMs => (long)json["last-updated-ms"]!;

    public string[] ManifestLists => [.. Snapshots.Select(snapshot => (string)snapshot!["manifest-list"]!)];

    public long[] Offsets => TableNames.ParseOffsets((string?)Snapshots.LastOrDefault()?["summary"]![OffsetsProperty]);

    /// <summary>The partitioning cannot be changed.</summary>
    public TableLayout Layout
    {
        get => new(
            Enum.Parse<TableMode>(Property(ModeProperty), ignoreCase: true), (string)PartitionFields[0]!["transform"]!,
            Property(FormatProperty), Property(ColumnsProperty));
        set => (Properties[ModeProperty], Properties[FormatProperty], Properties[ColumnsProperty]) =
            (value.ModeName, value.Format, value.Columns);
    }

    private JsonNode Properties => json["properties"]!;

    private JsonArray Schemas => json["schemas"]!.AsArray();

    private JsonArray Snapshots => json["snapshots"]!.AsArray();

    private JsonArray SnapshotLog => json["snapshot-log"]!.AsArray();

    public static TableMetadata Create(Guid id, string location, TableOptions options)
    {
        var unit = options.Layout.Partitioning;
        var created = JsonNode.Parse($$"""
            {
              "format-version": 2, "table-uuid": "{{id}}", "last-sequence-number": 0, "last-updated-ms": 0, "schemas": [],
              "default-spec-id": 0, "last-partition-id": {{PartitionFieldId}},
              "partition-specs": [{"spec-id": 0, "fields": [{"name": "_timestamp_{{unit}}", "transform": "{{unit}}",
                "source-id": {{IcebergSchema.TimestampId}}, "field-id": {{PartitionFieldId}} }]}],
              "default-sort-order-id": 0, "sort-orders": [{"order-id": 0, "fields": []}],
              "current-snapshot-id": -1, "refs": {}, "snapshots": [], "snapshot-log": [], "metadata-log": []
            }
            """)!;
        created["location"] = location;
        created["properties"] = new JsonObject { [TopicProperty] = options.Topic, [TopicIdProperty] = $"{options.TopicId}" };
        var metadata = new TableMetadata(created) { Layout = options.Layout };
        metadata.SetColumns(IcebergSchema.RecordColumns);
        return metadata;
    }

    public void SetColumns(IReadOnlyList<Column> columns)
    {
        var schema = IcebergSchema.ToStruct(columns);
        if (Schemas.Count > 0 && JsonNode.DeepEquals(schema["fields"], Schema["fields"])) return;
        var id = Schemas.Count == 0 ? 0 : (int)Schema["schema-id"]! + 1;
        (schema["schema-id"], json["current-schema-id"], json["last-column-id"]) = (id, id, Column.LastIdOf(columns));
        Schemas.Add(schema);
    }

    /// <summary>Readers refuse a history whose times go back, as the clocks of different workers may.</summary>
    public void Touch(long nowMs) => json["last-updated-ms"] = Math.Max(nowMs, UpdatedMs + 1);

    public void AddSnapshot(long id, string manifestList, Dictionary<string, string> summary)
    {
        var snapshot = new JsonObject
        {
            ["snapshot-id"] = id,
            ["sequence-number"] = NextSequence,
            ["timestamp-ms"] = UpdatedMs,
            ["manifest-list"] = manifestList,
            ["schema-id"] = (int)Schema["schema-id"]!,
            ["summary"] = JsonSerializer.SerializeToNode(summary),
        };
        if (Snapshots.Count > 0) snapshot["parent-snapshot-id"] = (long)json["current-snapshot-id"]!;
        Snapshots.Add(snapshot);
        SnapshotLog.Add(new JsonObject { ["snapshot-id"] = id, ["timestamp-ms"] = UpdatedMs });
        (json["current-snapshot-id"], json["last-sequence-number"]) = (id, NextSequence);
        json["refs"]!["main"] = new JsonObject { ["snapshot-id"] = id, ["type"] = "branch" };
    }

    /// <summary>A snapshot's age counts from when the next one replaced it.</summary>
    public bool HasExpired(long beforeMs) =>
        Snapshots.Count > SnapshotsMax || (Snapshots.Count > 1 && (long)Snapshots[1]!["timestamp-ms"]! <= beforeMs);

    public void Expire(long beforeMs)
    {
        while (HasExpired(beforeMs))
        {
            Snapshots.RemoveAt(0);
            SnapshotLog.RemoveAt(0);
            Schemas.RemoveAll(schema => (int)schema!["schema-id"]! < (int)Snapshots[0]!["schema-id"]!);
        }
    }

    public byte[] ToBytes() => JsonText.BytesOf(json);

    private string Property(string name) => (string)Properties[name]!;
}
