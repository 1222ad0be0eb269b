using System.Text.Json.Nodes;
using Parquet;
using Parquet.Schema;

namespace ActorBroker.Connect.Lake;

/// <summary>Rows as Parquet, each column of the narrowest type that loses nothing.</summary>
internal static class ParquetFile
{
    /// <summary>A column that has only nulls is left out: any type might clash with that of other files.</summary>
    public static async Task WriteAsync(List<Dictionary<string, JsonNode?>> rows, Stream to, CancellationToken ct)
    {
        var columns = FieldTypes.Of(rows.SelectMany(row => row)).Where(column => column.Value != FieldType.Unknown).Select(column => column.Value switch
        {
            FieldType.Boolean => Column(column.Key, value => (bool?)value),
            FieldType.Integer => Column(column.Key, value => (long?)value),
            FieldType.Number when Values(column.Key).All(value => value is null || FieldTypes.ExactDouble(value) is not null) => Column(column.Key, value => (double?)value),
            _ => (Field: new DataField<string>(column.Key, nullable: true), Write: (group, field) => group.WriteAsync(field, Values(column.Key).Select(JsonText.TextOf).ToArray())),
        }).ToArray();
        await using var writer = await ParquetWriter.CreateAsync(new ParquetSchema(columns.Select(column => column.Field)), to, cancellationToken: ct);
        using var all = writer.CreateRowGroup();
        foreach (var (field, write) in columns) await write(all, field);

        IEnumerable<JsonNode?> Values(string name) => rows.Select(row => row.GetValueOrDefault(name));

        (DataField Field, Func<ParquetRowGroupWriter, DataField, Task> Write) Column<T>(string name, Func<JsonNode?, T?> read)
            where T : struct =>
            (new DataField<T?>(name), (group, field) => group.WriteAsync(field, new ReadOnlyMemory<T?>([.. Values(name).Select(read)]), cancellationToken: ct));
    }
}
