using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Reads JSON according to a JSON Schema or a Kafka Connect schema.</summary>
/// <param name="Raw">The type in the JSON, before any logical type is applied.</param>
internal sealed record JsonShape(DataType Raw)
{
    public static readonly JsonShape Any = Of(DataKind.Json).OrNull();

    public DataType Type { get; private init; } = Raw;

    private LogicalType? Logical { get; init; }

    private JsonShape? Item { get; init; }

    private OrderedDictionary<string, JsonShape>? Fields { get; init; }

    public static JsonShape Of(DataKind kind) => new(DataType.Of(kind));

    /// <returns>Null if it is not the name of one of Kafka Connect's scalar types.</returns>
    public static JsonShape? OfConnect(string? type) => type switch
    {
        "boolean" => Of(DataKind.Boolean),
        "int8" or "int16" => Of(DataKind.Int16),
        "int32" => Of(DataKind.Int32),
        "int64" => Of(DataKind.Int64),
        "float" or "float32" => Of(DataKind.Float32),
        "double" or "float64" => Of(DataKind.Float64),
        "string" => Of(DataKind.String),
        "bytes" => Of(DataKind.Bytes),
        _ => null,
    };

    public static JsonShape Array(JsonShape item) => new(DataType.Array(item.Type)) { Item = item };

    public static JsonShape Row(string name, OrderedDictionary<string, JsonShape> fields) =>
        new(DataType.Row(name, fields.Select(field => new DataField(field.Key, field.Value.Type)))) { Fields = fields };

    public JsonShape OrNull(bool isNullable = true) => isNullable ? this with { Type = Type.OrNull() } : this;

    public JsonShape As(LogicalType? logical) => logical is null ? this : this with { Logical = logical, Type = logical.Type };

    /// <summary>Properties that the schema does not declare are kept, as additional fields of the type JSON.</summary>
    public TypedValue Decode(JsonElement json, Budget budget)
    {
        var hasUndeclared = false;
        var value = Read(json, budget, ref hasUndeclared);
        if (!hasUndeclared) return new(Type, value);
        var wider = Widened([json]);
        return new(wider.Type, wider.Read(json, budget, ref hasUndeclared));
    }

    private JsonShape Widened(IEnumerable<JsonElement> values)
    {
        if (Logical is not null || (Item is null && Fields is null)) return this;
        values = values.Where(value => value.ValueKind != JsonValueKind.Null);
        if (Item is not null) return Array(Item.Widened(values.SelectMany(value => value.EnumerateArray()))).OrNull(Type.IsNullable);
        var fields = new OrderedDictionary<string, JsonShape>(Fields!);
        foreach (var member in values.SelectMany(value => value.EnumerateObject()).GroupBy(each => each.Name, each => each.Value))
        {
            fields[member.Key] = fields.TryGetValue(member.Key, out var declared) ? declared.Widened(member) : Any;
        }

        return Row(Type.Name, fields).OrNull(Type.IsNullable);
    }

    private object? Read(JsonElement json, Budget budget, ref bool hasUndeclared)
    {
        // Kafka Connect writes a decimal as base64 or, with decimal.format=NUMERIC, as a number.
        if (json.ValueKind == JsonValueKind.Number && Type.Kind == DataKind.Decimal) return RowJson.Read(Type, json);
        var raw = json.ValueKind switch
        {
            JsonValueKind.Object when Fields is not null => ReadFields(json, budget, ref hasUndeclared),
            JsonValueKind.Array when Item is not null => ReadItems(json, budget, ref hasUndeclared),
            _ => RowJson.Read(Raw, json),
        };
        return raw is null || Logical is null ? raw : Logical.FromRaw(raw);
    }

    private object?[] ReadItems(JsonElement json, Budget budget, ref bool hasUndeclared)
    {
        var (items, at) = (new object?[json.GetArrayLength()], 0);
        foreach (var item in json.EnumerateArray()) items[at++] = Item!.Read(item, budget, ref hasUndeclared);
        return items;
    }

    private object?[] ReadFields(JsonElement json, Budget budget, ref bool hasUndeclared)
    {
        budget.Count(Fields!.Count);
        var (values, at) = (new object?[Fields.Count], -1);
        foreach (var member in json.EnumerateObject())
        {
            at = at + 1 < values.Length && member.NameEquals(Fields.GetAt(at + 1).Key) ? at + 1 : Fields.IndexOf(member.Name);
            try
            {
                if (at < 0) hasUndeclared = true;
                else values[at] = Fields.GetAt(at).Value.Read(member.Value, budget, ref hasUndeclared);
            }
            catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
            {
                throw TypeMismatch.InField(member.Name, cause);
            }
        }

        return values;
    }
}
