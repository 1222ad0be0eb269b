using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Which column type a field needs, and which changes of its type a column can follow.</summary>
internal static class ColumnTypes
{
    /// <summary>The column of a decimal without a precision. It has room for every 64-bit integer.</summary>
    public static readonly DataType AnyDecimal = DataType.Decimal(TableNames.PrecisionMax, 18);

    /// <summary>Deeper values are stored as JSON text.</summary>
    private const int DepthMax = 16;
    private const int LongDigits = 19;

    /// <returns>The column type for the field. For a struct or list, it has only the kind, without the nested types.</returns>
    public static DataType For(DataType field, int depth) => field.Kind switch
    {
        DataKind.Int16 => DataType.Of(DataKind.Int32),
        DataKind.Decimal when field.Precision == 0 => AnyDecimal,
        DataKind.Decimal when field.Scale > TableNames.PrecisionMax => TypeWidening.Text,
        DataKind.Decimal => DataType.Decimal(Math.Min(field.Precision, TableNames.PrecisionMax), field.Scale),
        DataKind.Json => TypeWidening.Text,
        DataKind.Row or DataKind.Array when depth >= DepthMax || field is { Item: null, Fields: [] } => TypeWidening.Text,
        _ => DataType.Of(field.Kind),
    };

    /// <param name="isExact">Whether the column must be of the field's kind, instead of merely holding its values.</param>
    /// <returns>The type that the column needs for the field; null if Iceberg cannot promote it to one.</returns>
    public static DataType? Promote(ColumnVector column, DataType field, int depth, bool isExact)
    {
        var (has, given) = (column.Type, For(field, depth));
        return (has.Kind, given.Kind) switch
        {
            (DataKind.Array, DataKind.Array) => Promote(column.Children[0], field.Item!, depth + 1, isExact) is null ? null : has,
            (DataKind.Int32, DataKind.Int64) or (DataKind.Float32, DataKind.Float64) => given,
            (DataKind.Int64, DataKind.Int32) => has,
            (DataKind.Decimal, DataKind.Decimal) when given.Scale <= has.Scale => WithDigits(given.Precision - given.Scale),
            _ when has == given => has,
            _ when isExact => null,
            (DataKind.Float64, DataKind.Float32 or DataKind.Int32 or DataKind.Int64) or (DataKind.String, not DataKind.Bytes) => has,
            (DataKind.Decimal, DataKind.Int32 or DataKind.Int64) => WithDigits(LongDigits),
            _ => null,
        };

        DataType? WithDigits(int whole) => isExact && whole + has.Scale > TableNames.PrecisionMax
            ? null
            : DataType.Decimal(Math.Clamp(whole + has.Scale, has.Precision, TableNames.PrecisionMax), has.Scale);
    }

    /// <summary>Whether a value means the same in both types, if it fits. Conversions that would need a time zone or a text's format are
    /// excluded, because neither is known here.</summary>
    public static bool Converts(DataType from, DataType to) => from.IsNumber()
        ? to.IsNumber() || (from.IsInteger() && to.Kind == DataKind.String)
        : from.Kind is DataKind.Boolean or DataKind.Uuid && to.Kind == DataKind.String;

    /// <summary>Whether values convert to a type whose column also accepts the old type. Any other conversion would be repeated back and
    /// forth while producers use both types.</summary>
    public static bool Widens(DataType from, DataType to) =>
        Converts(from, to) && (from.IsInteger() ? to.Kind != DataKind.Float32 : from.Kind == to.Kind || to.Kind == DataKind.String);
}
