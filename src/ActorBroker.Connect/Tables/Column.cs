using System.Text.Json.Nodes;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect.Tables;

/// <summary>A field of an Iceberg schema. Every field is optional, and none is ever renamed or dropped.</summary>
/// <param name="Type">Of a struct or list, only the kind: see <see cref="Children"/>.</param>
internal sealed record Column(int Id, string Name, DataType Type)
{
    public const int TimestampId = 3;
    public const string ElementName = "element";

    /// <summary>The columns that every table begins with.</summary>
    public static readonly IReadOnlyList<Column> OfRecord =
    [
        Own(1, "_partition", DataKind.Int32),
        Own(2, "_offset", DataKind.Int64),
        Own(TimestampId, "_timestamp", DataKind.TimestampTz),
        Own(4, "_key", DataKind.Bytes),
        Own(5, "_headers", DataKind.Array,
            Own(6, ElementName, DataKind.Row, Own(7, "key", DataKind.String), Own(8, "value", DataKind.Bytes))),
    ];

    private const string SourceDoc = "Source field: ";

    /// <summary>In the order of <see cref="TableNames.ColumnTypes"/>.</summary>
    private static readonly DataKind[] Scalars =
    [
        DataKind.Boolean, DataKind.Int32, DataKind.Int64, DataKind.Float32, DataKind.Float64, DataKind.String, DataKind.Bytes,
        DataKind.Date, DataKind.Time, DataKind.Timestamp, DataKind.TimestampTz, DataKind.Uuid,
    ];

    /// <summary>A struct's fields, or a list's one element.</summary>
    public IReadOnlyList<Column> Children { get; init; } = [];

    /// <summary>The record field that fills the column. The names differ if that one was taken.</summary>
    public string Source { get; init; } = Name;

    public static IEnumerable<Column> Flatten(IEnumerable<Column> columns) =>
        columns.SelectMany(column => Flatten(column.Children).Prepend(column));

    public static Dictionary<int, DataKind> KindsOf(IEnumerable<Column> columns) =>
        Flatten(columns).ToDictionary(column => column.Id, column => column.Type.Kind);

    public static int LastIdOf(IEnumerable<Column> columns) => Flatten(columns).Max(column => column.Id);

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
        new() { ["type"] = "struct", ["fields"] = new JsonArray([.. fields.Select(field => field.ToField())]) };

    public static Column[] FromStruct(JsonNode type) =>
    [
        .. type["fields"]!.AsArray().Select(field => FromType((int)field!["id"]!, (string)field["name"]!, field["type"]!) with
        {
            Source = ((string?)field["doc"])?[SourceDoc.Length..] ?? (string)field["name"]!,
        }),
    ];

    private static Column Own(int id, string name, DataKind kind, params Column[] children) =>
        new(id, name, DataType.Of(kind)) { Children = children };

    private static Column FromType(int id, string name, JsonNode type) =>
        type is JsonValue ? new(id, name, ScalarOf((string)type!))
        : type[ElementName] is { } element ? Own(id, name, DataKind.Array, FromType((int)type["element-id"]!, ElementName, element))
        : Own(id, name, DataKind.Row, FromStruct(type));

    private JsonObject ToField()
    {
        var json = new JsonObject { ["id"] = Id, ["name"] = Name, ["required"] = false, ["type"] = ToType() };
        if (Source != Name) json["doc"] = SourceDoc + Source;
        return json;
    }

    private JsonNode ToType() => Type.Kind switch
    {
        DataKind.Row => ToStruct(Children),
        DataKind.Array => new JsonObject
        {
            ["type"] = "list",
            ["element-id"] = Children[0].Id,
            [ElementName] = Children[0].ToType(),
            ["element-required"] = false,
        },
        _ => JsonValue.Create(NameOf(Type)),
    };
}
