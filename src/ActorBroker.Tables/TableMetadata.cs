using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry;

namespace ActorBroker.Tables;

/// <summary>An Iceberg table's metadata JSON, format 2. The current schema and the current snapshot are the last of their lists.</summary>
internal sealed class TableMetadata(JsonNode json)
{
    /// <summary>Enough for a day of commits at the default interval, with their merges. The number is limited because every commit writes
    /// the whole list of snapshots.</summary>
    public const int SnapshotsMax = 2000;

    /// <summary>The newest snapshots are never thinned out.</summary>
    public const int SnapshotsMin = 100;

    /// <summary>In each snapshot's summary: the next offset of each partition, comma-separated.</summary>
    public const string OffsetsProperty = "actorbroker.offsets";
    public const string TopicProperty = "actorbroker.topic", TopicIdProperty = "actorbroker.topic-id";
    private const string ModeProperty = "actorbroker.mode",
        FormatProperty = "actorbroker.format", ColumnsProperty = "actorbroker.columns", StateProperty = "actorbroker.state";

    /// <summary>A suffix for the stored mode that locks out releases before 1.3: they fail at an unknown mode, and quote it in their error.
    /// See <see cref="TableState.IsEvolved"/>.</summary>
    private const string NewerMode = " (this table needs ActorBroker 1.3 or later)";
    private const int PartitionFieldId = 1000, OffsetsCharactersMax = 2 * ByteSizes.MiB;

    public string Location => (string)json["location"]!;

    public string Topic => Property(TopicProperty);

    public Guid TopicId => Guid.Parse(Property(TopicIdProperty));

    public JsonNode Schema => Schemas[^1]!;

    public IEnumerable<PartitionSpec> Specs => SpecNodes.Select(spec => spec!["fields"]![0]!).Select((each, id) =>
        new PartitionSpec(id, (int)each["source-id"]!, (string)each["transform"]!, (string)each["name"]!));

    public long NextSequence => (long)json["last-sequence-number"]! + 1;

    public long UpdatedMs => (long)json["last-updated-ms"]!;

    public string[] ManifestLists => [.. Snapshots.Select(snapshot => (string)snapshot!["manifest-list"]!)];

    public long[] Offsets => TableNames.ParseOffsets((string?)Snapshots.LastOrDefault()?["summary"]![OffsetsProperty]);

    /// <summary>The partitioning by time cannot be changed.</summary>
    public TableLayout Layout
    {
        get => new(
            Enum.Parse<TableMode>(Property(ModeProperty).Split(' ')[0], ignoreCase: true), Specs.First().Transform,
            Property(FormatProperty), Property(ColumnsProperty));
        set => (Properties[ModeProperty], Properties[FormatProperty], Properties[ColumnsProperty]) =
            (value.ModeName, value.Format, value.Columns);
    }

    private JsonNode Properties => json["properties"]!;

    private JsonArray Schemas => json["schemas"]!.AsArray();

    private JsonArray SpecNodes => json["partition-specs"]!.AsArray();

    private JsonArray Snapshots => json["snapshots"]!.AsArray();

    private JsonArray SnapshotLog => json["snapshot-log"]!.AsArray();

    /// <summary>Each snapshot has the offsets of all partitions, so a topic with many gets fewer snapshots.</summary>
    private int SnapshotLimit => Snapshots.Count <= SnapshotsMin ? SnapshotsMax : Math.Clamp(
        OffsetsCharactersMax / (((string)Snapshots[^1]!["summary"]![OffsetsProperty]!).Length + 1), 2 * SnapshotsMin, SnapshotsMax);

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

    public TableState ReadState() => (string?)Properties[StateProperty] is { } stored
        ? TableState.Parse(stored)
        : new() { Declared = Layout.Columns, TakesAnyEnvelope = Layout.Mode == TableMode.Upsert && Snapshots.Count > 0 };

    public void SetState(TableState state)
    {
        json["last-column-id"] = Math.Max((int)json["last-column-id"]!, state.LastColumnId);
        Properties[StateProperty] = $"{state}";
        Properties[ModeProperty] = Layout.ModeName + (state.IsEvolved ? NewerMode : "");

        // Engines then refuse to expire snapshots and to delete orphan files.
        Properties["gc.enabled"] = "false";
    }

    public JsonNode PartitionFieldsOf(PartitionSpec spec) => SpecNodes[spec.Id]!["fields"]!;

    /// <summary>Makes a spec the default, and adds it if it is new. Existing files keep their spec.</summary>
    /// <param name="isTaken">Returns whether a column already has the given name.</param>
    public PartitionSpec UseSpec(int sourceId, string column, string transform, Func<string, bool> isTaken)
    {
        if (Specs.FirstOrDefault(each => (each.SourceId, each.Transform) == (sourceId, transform)) is not { } spec)
        {
            // The name is also that of an Avro field.
            var name = $"_{string.Concat(column.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'))}_{transform}";
            while (isTaken(name) || Specs.Any(each => each.Name == name)) name += "_";
            spec = new(SpecNodes.Count, sourceId, transform, name);
            JsonObject field = new() { ["name"] = name, ["transform"] = transform, ["source-id"] = sourceId, ["field-id"] = spec.FieldId };
            SpecNodes.Add(new JsonObject { ["spec-id"] = spec.Id, ["fields"] = new JsonArray(field) });
            json["last-partition-id"] = spec.FieldId;
        }

        json["default-spec-id"] = spec.Id;
        return spec;
    }

    public void SetColumns(IReadOnlyList<Column> columns)
    {
        var schema = IcebergSchema.ToStruct(columns);
        if (Schemas.Count > 0 && JsonNode.DeepEquals(schema["fields"], Schema["fields"])) return;
        var id = Schemas.Count == 0 ? 0 : (int)Schema["schema-id"]! + 1;
        (schema["schema-id"], json["current-schema-id"]) = (id, id);
        json["last-column-id"] = Math.Max((int?)json["last-column-id"] ?? 0, Column.LastIdOf(columns));
        Schemas.Add(schema);
    }

    /// <summary>Sets the time of the last update, which always increases. Workers' clocks may differ, and readers refuse a history whose
    /// times go backwards.</summary>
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
    public bool HasExpired(long beforeMs) => Snapshots.Count > 1 && TimeOf(1) <= beforeMs;

    public void Expire(long beforeMs)
    {
        while (HasExpired(beforeMs))
        {
            Snapshots.RemoveAt(0);
            SnapshotLog.RemoveAt(0);
            Schemas.RemoveAll(schema => (int)schema!["schema-id"]! < (int)Snapshots[0]!["schema-id"]!);
        }

        // Beyond the limit, the snapshots that leave the smallest gaps go, so that the rest still span the retention time.
        while (Snapshots.Count > SnapshotLimit)
        {
            var densest = Enumerable.Range(1, Snapshots.Count - SnapshotsMin - 1).MinBy(at => TimeOf(at + 1) - TimeOf(at - 1));
            Snapshots.RemoveAt(densest);
            SnapshotLog.RemoveAt(densest);
        }
    }

    public byte[] ToBytes() => JsonText.BytesOf(json);

    private long TimeOf(int snapshot) => (long)SnapshotLog[snapshot]!["timestamp-ms"]!;

    private string Property(string name) => (string)Properties[name]!;
}
