using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Lake;

/// <summary>Limits column types to those that Parquet readers support, which excludes decimals without a precision or above 38
/// digits.</summary>
/// <remarks>Such numbers widen as their values demand: from decimal(38,18) to double, and then to text.</remarks>
internal static class LakeTypes
{
    private const int PrecisionMax = 38;

    /// <summary>Has room for every 64-bit integer.</summary>
    private static readonly DataType DefaultDecimal = DataType.Decimal(PrecisionMax, 18);

    public static DataType Supported(DataType type) => type.Kind switch
    {
        DataKind.Decimal when type.Precision is 0 or > PrecisionMax => DefaultDecimal,
        DataKind.Array => DataType.Array(Supported(type.Item!)),
        DataKind.Row when type.IndexOf("") >= 0 => TypeWidening.Json,
        DataKind.Row => DataType.Row("", type.Fields.Select(field => field with { Type = Supported(field.Type) })),
        _ => type,
    };

    /// <summary>The narrowest supported type that holds two supported ones.</summary>
    public static DataType Wider(DataType? one, DataType other) => (one?.Kind, other.Kind) switch
    {
        _ when one is null || one == other => one ?? other,
        (DataKind.Array, DataKind.Array) => DataType.Array(Wider(one.Item, other.Item!)),
        (DataKind.Row, DataKind.Row) => DataType.Row("", one.Fields.Concat(other.Fields)
            .GroupBy(field => field.Name, (name, same) => new DataField(name, Wider(same.First().Type, same.Last().Type)))),
        _ => TypeWidening.Wider(one, other)! switch
        {
            { Kind: DataKind.Decimal, Precision: 0 } => TypeWidening.Double,
            { Precision: > PrecisionMax } => TypeWidening.Text,
            var wider => wider,
        },
    };

    /// <summary>Widens the numbers and dates in a type until it holds the value unchanged.</summary>
    public static DataType WidenToFit(DataType type, JsonNode? value)
    {
        switch (type.Kind, value)
        {
            case (DataKind.Array, JsonArray items):
                return items.Aggregate(type.Item!, WidenToFit) is var item && item == type.Item ? type : DataType.Array(item);
            case (DataKind.Row, JsonObject members):
                return DataType.Row("", type.Fields.Select(field => field with { Type = WidenToFit(field.Type, members[field.Name]) }));
            case (DataKind.Decimal or DataKind.Float64, JsonValue):
                var text = JsonText.TextOf(value)!;
                return type.Kind == DataKind.Decimal && Fits(text, type) ? type
                    : TypeWidening.ExactDouble(text) is null ? TypeWidening.Text
                    : TypeWidening.Double;
            case (DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz, JsonValue) when Infinities.IsInfinite(value):
                return TypeWidening.Text;
            default:
                return type;
        }
    }

    /// <summary>Converts a value to a type that has been widened for it.</summary>
    public static object? ValueOf(DataType type, JsonNode? value) => value is null ? null : type.Kind switch
    {
        DataKind.Json => value.ToJsonString(JsonText.Options),
        DataKind.Int64 => (long)value,
        DataKind.Array => value.AsArray().Select(item => ValueOf(type.Item!, item)).ToArray(),
        DataKind.Row => type.Fields.Select(field => ValueOf(field.Type, value[field.Name])).ToArray(),
        _ => RowJson.Parse(type, JsonText.TextOf(value)!),
    };

    /// <summary>The stored form: a name for a scalar, <c>[item]</c> for an array, an object for a row.</summary>
    public static JsonNode ToJson(DataType type) => type.Kind switch
    {
        DataKind.Array => new JsonArray(ToJson(type.Item!)),
        DataKind.Row => new JsonObject(type.Fields.Select(field => KeyValuePair.Create(field.Name, (JsonNode?)ToJson(field.Type)))),
        _ => JsonValue.Create($"{type}"),
    };

    public static DataType FromJson(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Array => DataType.Array(FromJson(json[0])),
        JsonValueKind.Object => DataType.Row("", json.EnumerateObject().Select(field => new DataField(field.Name, FromJson(field.Value)))),
        _ when json.GetString()!.Split('(', ',', ')') is [_, var precision, var scale, _] =>
            DataType.Decimal(int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture)),
        _ => DataType.Of(Enum.Parse<DataKind>(json.GetString()!, ignoreCase: true)),
    };

    private static bool Fits(string number, DataType type)
    {
        try
        {
            DecimalValue.Parse(number).ToBytes(type.Precision, type.Scale);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
