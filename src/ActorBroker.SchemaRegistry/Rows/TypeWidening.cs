using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Registry.Rows;

/// <summary>How the type of a column in a sink's table widens to hold the values that arrive. Null is the type of a column that has had no
/// value.</summary>
internal static class TypeWidening
{
    public static readonly DataType Text = DataType.Of(DataKind.String), Long = DataType.Of(DataKind.Int64),
        Double = DataType.Of(DataKind.Float64), AnyDecimal = DataType.Of(DataKind.Decimal), Json = DataType.Of(DataKind.Json),
        Boolean = DataType.Of(DataKind.Boolean);

    public static bool IsInteger(this DataType type) => type.Kind is DataKind.Int16 or DataKind.Int32 or DataKind.Int64;

    public static bool IsNumber(this DataType type) =>
        type.IsInteger() || type.Kind is DataKind.Float32 or DataKind.Float64 or DataKind.Decimal;

    public static bool HasDate(this DataType type) => type.Kind is DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz;

    /// <summary>The type of a value without a schema. A string is text, whatever it looks like.</summary>
    public static DataType? Infer(JsonNode? value) => value?.GetValueKind() switch
    {
        null => null,
        JsonValueKind.True or JsonValueKind.False => Boolean,
        JsonValueKind.Number => value.AsValue().TryGetValue<long>(out _) ? Long : AnyDecimal,
        JsonValueKind.String => Text,
        _ => Json,
    };

    /// <summary>The type without nullability, names of rows and field numbers, none of which a column has.</summary>
    public static DataType AsColumn(this DataType type) => type.Kind switch
    {
        DataKind.Array => DataType.Array(type.Item!.AsColumn()),
        DataKind.Row when type.Fields.Count == 0 => Json,
        DataKind.Row => DataType.Row("", type.Fields.Select(field => new DataField(field.Name, field.Type.AsColumn()))),
        _ => type.OrNull(false),
    };

    /// <summary>The narrowest column type that holds both. Text holds everything.</summary>
    public static DataType? Wider(DataType? one, DataType? other)
    {
        if (one is null || other is null || one == other) return one ?? other;
        var (low, high) = one.Kind <= other.Kind ? (one, other) : (other, one);
        return (low.Kind, high.Kind) switch
        {
            _ when (low.IsInteger() && high.IsInteger()) || (low.HasDate() && high.HasDate()) => high,
            (DataKind.Int16 or DataKind.Int32 or DataKind.Float32, DataKind.Float32 or DataKind.Float64) => Double,
            _ when low.IsNumber() && high.IsNumber() => (DigitsOf(low), DigitsOf(high)) is ( > 0 and var first, > 0 and var second)
                ? Decimal(Math.Max(first - low.Scale, second - high.Scale), Math.Max(low.Scale, high.Scale))
                : AnyDecimal,
            (DataKind.Array, DataKind.Array) => DataType.Array(Wider(one.Item, other.Item)!),
            (DataKind.Row, DataKind.Row) => DataType.Row("", one.Fields.Concat(other.Fields)
                .GroupBy(field => field.Name, (name, same) => new DataField(name, Wider(same.First().Type, same.Last().Type)!))),
            (DataKind.Json or DataKind.Array, DataKind.Array or DataKind.Row) => Json,
            _ => Text,
        };

        static DataType Decimal(int whole, int scale) => DataType.Decimal(whole + scale, scale);
    }

    /// <returns>Null if digits would be lost.</returns>
    public static double? ExactDouble(string number)
    {
        var value = double.Parse(number, CultureInfo.InvariantCulture);
        return Digits(number) == Digits(value.ToString(CultureInfo.InvariantCulture)) ? value : null;

        static string Digits(string text) => text.Split('e', 'E')[0].Replace(".", "", StringComparison.Ordinal).Trim('-', '0');
    }

    private static int DigitsOf(DataType number) => number.Kind switch
    {
        DataKind.Int16 => 5,
        DataKind.Int32 => 10,
        DataKind.Int64 => 19,
        _ => number.Precision,
    };
}
