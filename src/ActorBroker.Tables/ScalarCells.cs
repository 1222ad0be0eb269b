using System.Globalization;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Tables;

/// <summary>Stores values of the row model in scalar columns. Methods throw <see cref="FormatException"/> for what does not fit.</summary>
internal static class ScalarCells
{
    public static bool IsExactAsDouble(long number) => (Int128)(double)number == number;

    /// <summary>A value of another type than the column's is converted through its text.</summary>
    public static void Put(ColumnVector column, int slot, DataType type, object value)
    {
        if (!TryPut(column, slot, value)) Parse(column, slot, RowJson.ToText(type, value)!);
    }

    public static void Parse(ColumnVector column, int slot, string text)
    {
        var isRounded = column.Kind == DataKind.Float64
            && long.TryParse(text, CultureInfo.InvariantCulture, out var whole) && !IsExactAsDouble(whole);
        if (isRounded || !TryPut(column, slot, RowJson.Parse(column.Type, text)))
        {
            throw new FormatException($"{TypeMismatch.Excerpt(text)} does not fit the column's type, {IcebergSchema.NameOf(column.Type)}");
        }
    }

    /// <summary>Iceberg's time type ends before 24:00, which the row model allows.</summary>
    private static bool TryPut(ColumnVector column, int slot, object value) =>
        value is not TimeSpan { Days: not 0 } && column.TrySet(slot, value);
}
