using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Columnar;

/// <summary>Stores a row's scalar values, which are boxed .NET values, in the 64-bit slots of a <see cref="ColumnVector"/>.</summary>
internal static class ScalarValues
{
    private static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    /// <returns>False if the column's type cannot hold the value without a conversion.</returns>
    public static bool TrySet(this ColumnVector column, int slot, object value)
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
            case (DataKind.Time, TimeSpan time): column.Set(slot, Micros(time.Ticks)); break;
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
