using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Writes the Avro schema of a row type.</summary>
internal sealed class AvroSchemaWriter
{
    private readonly Dictionary<DataType, string> _defined = [];
    private readonly SchemaNames _names = new();

    public static string Write(DataType type) => new AvroSchemaWriter().Of(type, "").ToJsonString(JsonText.Options);

    private static JsonObject Annotated(string type, string name, string property = "logicalType") =>
        new() { ["type"] = type, [property] = name };

    private JsonNode Of(DataType type, string namespacePrefix) =>
        type.IsNullable ? new JsonArray("null", Of(type.OrNull(false), namespacePrefix)) : type.Kind switch
        {
            DataKind.Boolean => (JsonNode)"boolean",
            DataKind.Int16 => Annotated("int", "int16", "connect.type"),
            DataKind.Int32 => "int",
            DataKind.Int64 => "long",
            DataKind.Float32 => "float",
            DataKind.Float64 => "double",
            DataKind.Decimal when type.Precision == 0 => Annotated("string", "decimal", LogicalType.TypeProperty),
            DataKind.Decimal =>
                new JsonObject { ["type"] = "bytes", ["logicalType"] = "decimal", ["precision"] = type.Precision, ["scale"] = type.Scale },
            DataKind.String => "string",
            DataKind.Bytes => "bytes",
            DataKind.Date => Annotated("int", "date"),
            DataKind.Time => Annotated("long", "time-micros"),
            DataKind.Timestamp => Annotated("long", "local-timestamp-micros"),
            DataKind.TimestampTz => Annotated("long", "timestamp-micros"),
            DataKind.Uuid => Annotated("string", "uuid"),
            DataKind.Json => Annotated("string", LogicalType.Json, "connect.name"),
            DataKind.Array => new JsonObject { ["type"] = "array", ["items"] = Of(type.Item!, namespacePrefix) },
            DataKind.Row => Record(type, namespacePrefix),
        };

    private JsonNode Record(DataType type, string namespacePrefix)
    {
        if (_defined.TryGetValue(type, out var name)) return name;
        name = SchemaNames.Qualified(type.Name);
        name = _defined[type] = _names.Unique(name.Contains('.', StringComparison.Ordinal) ? name : namespacePrefix + name);
        var (fields, names) = (new JsonArray(), new SchemaNames());
        foreach (var field in type.Fields)
        {
            var adjusted = names.Field(field.Name);
            var written = new JsonObject { ["name"] = adjusted, ["type"] = Of(field.Type, name[..(name.LastIndexOf('.') + 1)]) };
            if (field.Type.IsNullable) written["default"] = null;
            if (adjusted != field.Name) written[LogicalType.NameProperty] = field.Name;
            fields.Add(written);
        }

        return new JsonObject { ["type"] = "record", ["name"] = name, ["fields"] = fields };
    }
}
