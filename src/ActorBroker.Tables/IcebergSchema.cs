using System.Text.Json.Nodes;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Converts between columns and Iceberg's JSON schema.</summary>
internal static class IcebergSchema
{
    public const int TimestampId = 3, LastRecordColumnId = 8;

    /// <summary>The columns that every table begins with.</summary>
    public static readonly IReadOnlyList<Column> RecordColumns =
    [
        NewColumn(1, "_partition", DataKind.Int32),
        NewColumn(2, "_offset", DataKind.Int64),
        NewColumn(TimestampId, "_timestamp", DataKind.TimestampTz),
        NewColumn(4, "_key", DataKind.Bytes),
        NewColumn(5, "_headers", DataKind.Array,
            NewColumn(6, Column.ElementName, DataKind.Row, NewColumn(7, "key", DataKind.String), NewColumn(8, "value", DataKind.Bytes))),
    ];

    private const string SourceDoc = "Source field: ";

    /// <summary>In the order of <c>TableNames.ColumnTypes</c>.</summary>
    private static readonly DataKind[] Scalars =
    [
        DataKind.Boolean, DataKind.Int32, DataKind.Int64, DataKind.Float32, DataKind.Float64, DataKind.String, DataKind.Bytes,
        DataKind.Date, DataKind.Time, DataKind.Timestamp, DataKind.TimestampTz, DataKind.Uuid,
    ];

    public static string NameOf(DataType type) => type.Kind switch
    {
        DataKind.Row => "struct",
        DataKind.Array => "list",
        DataKind.Decimal => $"decimal({type.Precision}, {type.Scale})",
        _ => TableNames.ColumnTypes[Array.IndexOf(Scalars, type.Kind)],
    };

    public static DataType ScalarOf(string name) => TableNames.ParseDecimal(name) is var (precision, scale)
        ? DataType.Decimal(precision, scale)
        : DataType.Of(Scalars[Array.IndexOf(TableNames.ColumnTypes, name)]);

    public static JsonObject ToStruct(IEnumerable<Column> fields) =>
        new() { ["type"] = "struct", ["fields"] = new JsonArray([.. fields.Select(ToField)]) };

    public static Column[] FromStruct(JsonNode type) =>
    [
        .. type["fields"]!.AsArray().Select(field => FromType((int)field!["id"]!, (string)field["name"]!, field["type"]!) with
        {
            Source = ((string?)field["doc"])?[SourceDoc.Length..] ?? (string)field["name"]!,
        }),
    ];

    private static Column NewColumn(int id, string name, DataKind kind, params Column[] children) =>
        new(id, name, DataType.Of(kind)) { Children = children };

    private static Column FromType(int id, string name, JsonNode type) =>
        type is JsonValue ? new(id, name, ScalarOf((string)type!))
        : type[Column.ElementName] is { } element
            ? NewColumn(id, name, DataKind.Array, FromType((int)type["element-id"]!, Column.ElementName, element))
        : NewColumn(id, name, DataKind.Row, FromStruct(type));

    private static JsonObject ToField(Column column)
    {
        var json = new JsonObject { ["id"] = column.Id, ["name"] = column.Name, ["required"] = false, ["type"] = ToType(column) };
        if (column.Source != column.Name) json["doc"] = SourceDoc + column.Source;
        return json;
    }

    private static JsonNode ToType(Column column) => column.Type.Kind switch
    {
        DataKind.Row => ToStruct(column.Children),
        DataKind.Array => new JsonObject
        {
            ["type"] = "list",
            ["element-id"] = column.Children[0].Id,
            [Column.ElementName] = ToType(column.Children[0]),
            ["element-required"] = false,
        },
        _ => JsonValue.Create(NameOf(column.Type)),
    };
}
