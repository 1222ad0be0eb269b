using System.Globalization;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect.Tables;

/// <summary>Stores values of the row model in scalar columns. Methods throw <see cref="FormatException"/> for what does not fit.</summary>
internal static class ScalarCells
{
    private static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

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
            throw new FormatException($"{Misfit.Excerpt(text)} does not fit the column's type, {Column.NameOf(column.Type)}");
        }
    }

    private static bool TryPut(ColumnVector column, int slot, object value)
    {
        switch (column.Kind, value)
        {
            case (DataKind.String, string text): column.SetText(slot, text); break;
            case (DataKind.Int64, long number): column.Set(slot, number); break;
            case (DataKind.Int32, long number) when number == (int)number: column.Set(slot, number); break;
            case (DataKind.Float64, double number): column.SetDouble(slot, number); break;
            case (DataKind.Float32 or DataKind.Float64, float number): column.SetDouble(slot, number); break;
            case (DataKind.Boolean, bool flag): column.Set(slot, flag ? 1 : 0); break;
            case (DataKind.Bytes, byte[] bytes): column.SetBytes(slot, bytes); break;
            case (DataKind.Uuid, Guid id): column.SetUuid(slot, id); break;
            case (DataKind.Date, DateOnly date): column.Set(slot, date.DayNumber - EpochDay); break;
            case (DataKind.Time, TimeSpan { Days: 0 } time): column.Set(slot, Micros(time.Ticks)); break;
            case (DataKind.Timestamp or DataKind.TimestampTz, DateTime time):
                column.Set(slot, Micros(time.Ticks) - Micros(DateTime.UnixEpoch.Ticks));
                break;
            case (DataKind.Decimal, DecimalValue number) when WholeDigits(number) <= column.Type.Precision - column.Type.Scale:
                column.SetUnscaled(slot, (Int128)number.Unscaled(column.Type.Scale));
                break;
            default: return false;
        }

        return true;
    }

    private static long Micros(long ticks) => ticks / TimeSpan.TicksPerMicrosecond;

    private static int WholeDigits(DecimalValue number) =>
        number.Text.AsSpan(0, number.Text.Length - number.Scale).TrimEnd('.').TrimStart("-0").Length;
}
