using System.Globalization;
using System.Text;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Stores values of the row model (the .NET values that a <c>DataType</c> describes) in scalar columns. Methods throw
/// <see cref="FormatException"/> for what does not fit.</summary>
internal static class ScalarCells
{
    public static bool IsExactAsDouble(long number) => (Int128)(double)number == number;

    /// <summary>Whether a decimal column holds a finite number exactly.</summary>
    public static bool Fits(DecimalValue number, DataType type)
    {
        var text = number.Text.AsSpan();
        return text[..^number.Scale].TrimEnd('.').TrimStart("-0").Length <= type.Precision - type.Scale
            && text[^number.Scale..].TrimEnd('0').Length <= type.Scale;
    }

    /// <summary>A value of another type than the column's is converted through its text.</summary>
    public static void Put(ColumnVector column, int slot, DataType type, object value)
    {
        if (!TryPut(column, slot, value)) Parse(column, slot, RowJson.ToText(type, value)!);
    }

    /// <summary>An empty text, as from an empty CSV cell, is null unless the column holds text or bytes.</summary>
    public static void Parse(ColumnVector column, int slot, string text)
    {
        if (text is "" && column.Kind is not (DataKind.String or DataKind.Bytes))
        {
            column.Clear(slot);
            return;
        }

        var isRounded = column.Kind == DataKind.Float64
            && long.TryParse(text, CultureInfo.InvariantCulture, out var whole) && !IsExactAsDouble(whole);
        if (isRounded || InfiniteTimes.Is(column.Type, text) || !TryPut(column, slot, RowJson.Parse(column.Type, text)))
        {
            throw new FormatException($"{TypeMismatch.Excerpt(text)} does not fit the column's type, {IcebergSchema.NameOf(column.Type)}");
        }
    }

    /// <summary>Reads a cell that is not null as the text that <see cref="Parse"/> takes.</summary>
    public static string TextAt(ColumnVector column, int slot)
    {
        var text = RowJson.ToText(column.Type, ValueAt(column, slot))!;

        // These zeros come from the column's scale, not from the number.
        return column.Type == ColumnTypes.AnyDecimal ? text.TrimEnd('0').TrimEnd('.') : text;
    }

    /// <summary>Reads a cell as a value of the row model.</summary>
    public static object? ValueAt(ColumnVector column, int slot) => !column.Has(slot) ? null : column.Kind switch
    {
        DataKind.Boolean => column[slot] != 0,
        DataKind.Float32 => (float)column.DoubleAt(slot),
        DataKind.Float64 => column.DoubleAt(slot),
        DataKind.Decimal => DecimalValue.Of(column.UnscaledAt(slot), column.Type.Scale),
        DataKind.String => Encoding.UTF8.GetString(column.BytesAt(slot).Span),
        DataKind.Bytes => column.BytesAt(slot).ToArray(),
        DataKind.Uuid => new Guid(column.BytesAt(slot).Span),
        DataKind.Date => DateOnly.FromDateTime(DateTime.UnixEpoch).AddDays((int)column[slot]),
        DataKind.Time => TimeSpan.FromMicroseconds(column[slot]),
        DataKind.Timestamp or DataKind.TimestampTz => IsoTime.OfTicks(
            DateTime.UnixEpoch.Ticks + (column[slot] * TimeSpan.TicksPerMicrosecond), column.Kind == DataKind.TimestampTz),
        _ => (object)column[slot],
    };

    /// <summary>Iceberg's time type cannot hold 24:00, which the row model allows, so that value is refused.</summary>
    private static bool TryPut(ColumnVector column, int slot, object value) =>
        value is not TimeSpan { Days: not 0 } && column.TrySet(slot, value);
}
