using System.Globalization;
using ActorBroker.Registry.Rows;
using Avro.IO;

namespace ActorBroker.Tables;

/// <summary>Manifests and manifest lists of Iceberg's format 2. Fields are written and read in the order of the schemas here.</summary>
internal static class ManifestFormat
{
    private const string Int = "\"int\"", Long = "\"long\"", Text = "\"string\"", Bytes = "\"bytes\"";

    /// <summary>In a manifest's header: the kind of its partition values. Without it, they are integers.</summary>
    private const string KindProperty = "actorbroker.partition-kind", SpecProperty = "partition-spec-id";

    private static readonly string PartitionSummary = Record(
        "r508", Field(509, "contains_null", "\"boolean\""), Optional(510, "lower_bound", Bytes), Optional(511, "upper_bound", Bytes));

    private static readonly string ListSchema = Record(
        "manifest_file", Field(500, "manifest_path", Text), Field(501, "manifest_length", Long), Field(502, "partition_spec_id", Int),
        Field(517, "content", Int), Field(515, "sequence_number", Long), Field(516, "min_sequence_number", Long),
        Field(503, "added_snapshot_id", Long),
        Field(504, "added_files_count", Int), Field(505, "existing_files_count", Int), Field(506, "deleted_files_count", Int),
        Field(512, "added_rows_count", Long), Field(513, "existing_rows_count", Long), Field(514, "deleted_rows_count", Long),
        Optional(507, "partitions", $$"""{"type":"array","element-id":508,"items":{{PartitionSummary}}}"""));

    public static MemoryStream WriteList(IReadOnlyCollection<Manifest> manifests, long snapshotId, long sequence) => AvroContainer.Write(
        ListSchema, new() { ["format-version"] = "2", ["snapshot-id"] = $"{snapshotId}", ["sequence-number"] = $"{sequence}" },
        manifests, Write);

    public static MemoryStream WriteManifest(
        TableMetadata table, PartitionSpec spec, DataKind kind, bool hasDeletes, IReadOnlyCollection<ManifestEntry> entries)
    {
        Dictionary<string, string> header = new()
        {
            ["format-version"] = "2",
            ["content"] = hasDeletes ? "deletes" : "data",
            ["schema"] = table.Schema.ToJsonString(),
            ["schema-id"] = $"{table.Schema["schema-id"]}",
            ["partition-spec"] = table.PartitionFieldsOf(spec).ToJsonString(),
            [SpecProperty] = $"{spec.Id}",
            [KindProperty] = $"{kind}",
        };
        var type = kind == DataKind.Date ? """{"type":"int","logicalType":"date"}""" : $"\"{IcebergSchema.NameOf(DataType.Of(kind))}\"";
        var schema = EntrySchema(Optional(spec.FieldId, spec.Name, type));
        return AvroContainer.Write(schema, header, entries, (to, entry) => Write(to, entry, kind));
    }

    public static List<Manifest> ReadList(byte[] file) => AvroContainer.Read(file, (from, _) =>
    {
        var (path, bytes, spec) = (from.ReadString(), from.ReadLong(), from.ReadInt());
        return new Manifest(
            path, bytes, spec, from.ReadInt() == 1, from.ReadLong(), from.ReadLong(), from.ReadLong(),
            [.. Enumerable.Range(0, 6).Select(_ => from.ReadLong())],
            from.Optional()!.ReadItems(() => (from.ReadBoolean(), Bound(), Bound()))[0]);

        byte[]? Bound() => from.Optional()?.ReadBytes();
    });

    public static IEnumerable<ManifestEntry> ReadLiveEntries(byte[] file) =>
        AvroContainer.Read(file, ReadEntry).Where(entry => entry.Status != EntryStatus.Deleted);

    private static string EntrySchema(string partition) => Record(
        "manifest_entry", Field(0, "status", Int), Optional(1, "snapshot_id", Long), Optional(3, "sequence_number", Long),
        Optional(4, "file_sequence_number", Long),
        Field(2, "data_file", Record(
            "r2", Field(134, "content", Int), Field(100, "file_path", Text), Field(101, "file_format", Text),
            Field(102, "partition", Record("r102", partition)), Field(103, "record_count", Long), Field(104, "file_size_in_bytes", Long),
            Map(109, "value_counts", 119, Long), Map(110, "null_value_counts", 121, Long),
            Map(125, "lower_bounds", 126, Bytes), Map(128, "upper_bounds", 129, Bytes), Optional(143, "referenced_data_file", Text))));

    private static void Write(BinaryEncoder to, Manifest manifest)
    {
        to.WriteString(manifest.Path);
        long[] numbers =
            [manifest.Bytes, manifest.Spec, manifest.HasDeletes ? 1 : 0, manifest.Sequence, manifest.SequenceMin, manifest.SnapshotId];
        foreach (var number in numbers.Concat(manifest.Counts)) to.WriteLong(number);    // int and long have one encoding
        to.Optional(true)!.WriteItems([manifest.Partitions], range =>
        {
            to.WriteBoolean(range.HasNull);
            to.Optional(range.Lower is not null)?.WriteBytes(range.Lower);
            to.Optional(range.Upper is not null)?.WriteBytes(range.Upper);
        });
    }

    private static void Write(BinaryEncoder to, ManifestEntry entry, DataKind kind)
    {
        var file = entry.File;
        to.WriteInt((int)entry.Status);
        foreach (var number in (ReadOnlySpan<long>)[entry.SnapshotId, entry.Sequence, entry.Sequence]) to.Optional(true)!.WriteLong(number);
        to.WriteInt(file.ReferencedDataFile is null ? 0 : 1);
        to.WriteString(file.Path);
        to.WriteString("PARQUET");
        to.Optional(!file.Partition.IsNull);
        if (file.Partition.Text is { } text) to.WriteString(text);
        else if (file.Partition.Number is { } flag && kind == DataKind.Boolean) to.WriteBoolean(flag != 0);
        else if (file.Partition.Number is { } value) to.WriteLong(value);
        to.WriteLong(file.Rows);
        to.WriteLong(file.Bytes);
        ColumnStatistics[] bounded = [.. file.Statistics.Where(column => column.Upper is not null)];
        WriteMap(file.Statistics, column => to.WriteLong(column.Values));
        WriteMap(file.Statistics, column => to.WriteLong(column.Nulls));
        WriteMap(bounded, column => to.WriteBytes(column.Lower));
        WriteMap(bounded, column => to.WriteBytes(column.Upper));
        to.Optional(file.ReferencedDataFile is not null)?.WriteString(file.ReferencedDataFile);

        void WriteMap(IReadOnlyList<ColumnStatistics> all, Action<ColumnStatistics> write) => to.Optional(true)!.WriteItems(all, column =>
        {
            to.WriteInt(column.Id);
            write(column);
        });
    }

    private static ManifestEntry ReadEntry(BinaryDecoder from, Dictionary<string, string> header)
    {
        var (status, snapshotId, sequence, _) = ((EntryStatus)from.ReadInt(), Number(), Number(), Number());
        var (_, path, _) = (from.ReadInt(), from.ReadString(), from.ReadString());
        var partition = from.Optional() is null ? default : header.GetValueOrDefault(KindProperty) switch
        {
            nameof(DataKind.String) => new PartitionValue(null, from.ReadString()),
            nameof(DataKind.Boolean) => new(from.ReadBoolean() ? 1 : 0),
            _ => new(from.ReadLong()),
        };
        var spec = int.Parse(header[SpecProperty], CultureInfo.InvariantCulture);
        var file = new TableFile(path, spec, partition, from.ReadLong(), from.ReadLong());
        var (values, nulls) = (ReadMap(from.ReadLong), ReadMap(from.ReadLong));
        var (lower, upper) = (ReadMap(from.ReadBytes), ReadMap(from.ReadBytes));
        return new(status, snapshotId, sequence, file with
        {
            ReferencedDataFile = from.Optional()?.ReadString(),
            Statistics = [.. values.Keys.Select(id =>
                new ColumnStatistics(id, values[id], nulls[id], lower.GetValueOrDefault(id), upper.GetValueOrDefault(id)))],
        });

        long Number() => from.Optional()!.ReadLong();

        Dictionary<int, T> ReadMap<T>(Func<T> read) => from.Optional()!.ReadItems(() => (from.ReadInt(), read())).ToDictionary();
    }

    private static string Record(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields)}}]}""";

    private static string Field(int id, string name, string type) => $$"""{"name":"{{name}}","field-id":{{id}},"type":{{type}}}""";

    private static string Optional(int id, string name, string type) => Field(id, name, $"""["null",{type}],"default":null""");

    private static string Map(int id, string name, int keyId, string type)
    {
        var pair = Record($"k{keyId}_v{keyId + 1}", Field(keyId, "key", Int), Field(keyId + 1, "value", type));
        return Optional(id, name, $$"""{"type":"array","logicalType":"map","items":{{pair}}}""");
    }
}
