using System.Globalization;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Chooses the types of the columns of plain JSON, so that each value reads back as it was written. An integer column widens to a
/// double or a decimal if that holds all its values. Any other column widens to text.</summary>
/// <remarks>Values are given as they were written, so a string has its quotes and is never taken for a number.</remarks>
internal sealed class GuessedColumns(RowBuffer buffer, ColumnEvolution evolution)
{
    private static readonly DataType LargeInteger = DataType.Decimal(TableNames.PrecisionMax, 0);

    /// <summary>Columns with higher IDs are in no file yet.</summary>
    private readonly int _lastStoredId = buffer.LastId;

    /// <summary>The stored integer columns that have become doubles in this batch. If a file has an integer that a double would change,
    /// <see cref="WidenToText"/> must follow.</summary>
    public List<ColumnVector> BecameDoubles { get; } = [];

    public static DataType TypeOf(ReadOnlySpan<byte> value) =>
        value.SequenceEqual("true"u8) || value.SequenceEqual("false"u8) ? TypeWidening.Boolean
        : !JsonTokens.IsInteger(value) ? JsonTokens.TryGetDouble(value, out _) ? TypeWidening.Double : TypeWidening.Text
        : long.TryParse(value, CultureInfo.InvariantCulture, out _) ? TypeWidening.Long
        : FitsLargeInteger(value) ? LargeInteger
        : TypeWidening.Text;

    /// <returns>False if the column would change the value.</returns>
    public static bool TryPutNumber(ColumnVector column, int row, ReadOnlySpan<byte> value)
    {
        switch (column.Kind)
        {
            case DataKind.Float64 when JsonTokens.TryGetDouble(value, out var number):
                column.SetDouble(row, number);
                return true;
            case DataKind.Int64 when TryGetLong(value, out var whole):
                column.Set(row, whole);
                return true;
            case DataKind.Decimal when JsonTokens.IsInteger(value) && FitsLargeInteger(value):
                column.SetUnscaled(row, Int128.Parse(value, CultureInfo.InvariantCulture));
                return true;
            default:
                return false;
        }
    }

    /// <summary>False for a type that <c>table.columns</c> declares, or that only a schema can have given to the column.</summary>
    public bool IsGuessed(ColumnVector column) => !evolution.IsDeclared(column)
        && (column.Kind is DataKind.Boolean or DataKind.Int32 or DataKind.Int64 or DataKind.Float64 || column.Type == LargeInteger);

    /// <returns>The field's new column, which holds both the value and all earlier ones.</returns>
    public ColumnVector WidenFor(ColumnVector column, ReadOnlySpan<byte> value)
    {
        var needed = TypeOf(value);
        var isWider = column.Type.IsInteger() && (needed.Kind == DataKind.Float64 ? HasOnlySafeIntegers(column) : needed.IsNumber());
        return Widen(column, isWider ? needed : TypeWidening.Text);
    }

    public void WidenToText(string field)
    {
        if (evolution.LiveOf(field) is { Kind: DataKind.Float64 } column) Widen(column, TypeWidening.Text);
    }

    private static bool FitsLargeInteger(ReadOnlySpan<byte> integer) => integer.TrimStart((byte)'-').Length <= TableNames.PrecisionMax;

    /// <summary>Also takes <c>3.0</c>, as Python writes a whole float.</summary>
    private static bool TryGetLong(ReadOnlySpan<byte> value, out long whole)
    {
        if (JsonTokens.IsInteger(value)) return long.TryParse(value, CultureInfo.InvariantCulture, out whole);
        var isExact = JsonTokens.TryGetDouble(value, out var number);
        whole = (long)number;
        return isExact && JsonTokens.IsSafe(whole) && BitConverter.DoubleToInt64Bits(whole) == BitConverter.DoubleToInt64Bits(number);
    }

    private bool HasOnlySafeIntegers(ColumnVector column) =>
        Enumerable.Range(0, buffer.Count).All(row => !column.Has(row) || JsonTokens.IsSafe(column[row]));

    private ColumnVector Widen(ColumnVector column, DataType type)
    {
        if (column.Id <= _lastStoredId && type.Kind != DataKind.Int64)
        {
            if (type.Kind == DataKind.Float64) BecameDoubles.Add(column);
            return evolution.Widen(column, type);
        }

        // No file has to be rewritten: the column is new, or Iceberg can promote it.
        var values = Enumerable.Range(0, buffer.Count).Where(column.Has).Select(row => (row, ScalarCells.TextAt(column, row))).ToList();
        buffer.Retype(column, type);
        foreach (var (row, text) in values) ScalarCells.Parse(column, row, text);
        return column;
    }
}
