using System.Numerics;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>A column's statistics in a manifest. A null bound is unknown.</summary>
internal sealed record ColumnStatistics(int Id, long Values, long Nulls, byte[]? Lower, byte[]? Upper)
{
    /// <summary>The statistics of a column that may have been promoted to this kind.</summary>
    public ColumnStatistics As(DataKind kind) => this with { Lower = Widen(Lower, kind), Upper = Widen(Upper, kind) };

    private static byte[]? Widen(byte[]? bound, DataKind kind) => (bound?.Length, kind) switch
    {
        (sizeof(int), DataKind.Int64) => BitConverter.GetBytes((long)BitConverter.ToInt32(bound)),
        (sizeof(float), DataKind.Float64) => BitConverter.GetBytes((double)BitConverter.ToSingle(bound)),
        _ => bound,
    };
}

/// <summary>Collects one scalar column's statistics over the row groups of a file.</summary>
internal sealed class ColumnMetrics(int id, DataKind kind)
{
    private const int BoundBytesMax = 32;
    private (Int128 Min, Int128 Max) _integerRange = (Int128.MaxValue, Int128.MinValue);
    private (double Min, double Max) _doubleRange = (double.PositiveInfinity, double.NegativeInfinity);
    private (byte[]? Min, byte[]? Max) _bytes;
    private long _rows;
    private long _present;
    private bool _isUnbounded = kind == DataKind.Uuid;

    /// <param name="slots">The slots of the non-null values.</param>
    public void Add(ColumnVector column, ReadOnlySpan<int> slots, int rowCount)
    {
        (_rows, _present) = (_rows + rowCount, _present + slots.Length);
        if (slots.IsEmpty || _isUnbounded) return;
        if (kind is DataKind.String or DataKind.Bytes)
        {
            AddBytes(column, slots);
        }
        else if (kind is DataKind.Float32 or DataKind.Float64)
        {
            foreach (var slot in slots)
            {
                _doubleRange = (Math.Min(_doubleRange.Min, column.DoubleAt(slot)), Math.Max(_doubleRange.Max, column.DoubleAt(slot)));
            }
        }
        else
        {
            foreach (var slot in slots)
            {
                var value = kind == DataKind.Decimal ? column.UnscaledAt(slot) : column[slot];
                if (value < _integerRange.Min) _integerRange.Min = value;
                if (value > _integerRange.Max) _integerRange.Max = value;
            }
        }
    }

    /// <summary>Adds the rows of another file with the same schema.</summary>
    public void Add(ColumnStatistics other)
    {
        (_rows, _present) = (_rows + other.Values, _present + other.Values - other.Nulls);
        if (other is not { Lower: { } lower, Upper: { } upper })
        {
            _isUnbounded |= other.Values > other.Nulls;
        }
        else if (kind is DataKind.String or DataKind.Bytes)
        {
            if (_bytes.Min is null || lower.SequenceCompareTo(_bytes.Min) < 0) _bytes.Min = lower;
            if (_bytes.Max is null || upper.SequenceCompareTo(_bytes.Max) > 0) _bytes.Max = upper;
        }
        else if (kind is DataKind.Float32 or DataKind.Float64)
        {
            _doubleRange = (Math.Min(_doubleRange.Min, ToDouble(lower)), Math.Max(_doubleRange.Max, ToDouble(upper)));
        }
        else
        {
            _integerRange = (Int128.Min(_integerRange.Min, ToInteger(lower)), Int128.Max(_integerRange.Max, ToInteger(upper)));
        }

        double ToDouble(byte[] bound) => kind == DataKind.Float32 ? BitConverter.ToSingle(bound) : BitConverter.ToDouble(bound);

        Int128 ToInteger(byte[] bound) => (Int128)new BigInteger(bound, isBigEndian: kind == DataKind.Decimal);
    }

    /// <summary>Readers disagree about the order of UUIDs and of NaN, so such columns get no bounds.</summary>
    public ColumnStatistics ToStatistics()
    {
        var (lower, upper) = _present == 0 || _isUnbounded || double.IsNaN(_doubleRange.Min) ? (null, null)
            : _bytes is ({ } min, { } max) ? (LowerBound(min), UpperBound(max))
            : (Encode(_integerRange.Min, _doubleRange.Min), Encode(_integerRange.Max, _doubleRange.Max));
        return new(id, _rows, _rows - _present, upper is null ? null : lower, upper);
    }

    private static byte[] LowerBound(byte[] value)
    {
        var length = Math.Min(value.Length, BoundBytesMax);
        while (length > 0 && length < value.Length && (value[length] & 0xC0) == 0x80) length--;    // not inside a UTF-8 character
        return value[..length];
    }

    /// <summary>A shortened value is rounded up at an ASCII character, which keeps text valid.</summary>
    private static byte[]? UpperBound(byte[] value) => value.Length <= BoundBytesMax ? value
        : value.AsSpan(0, BoundBytesMax).LastIndexOfAnyInRange((byte)0, (byte)0x7E) is >= 0 and var last
            ? [.. value.AsSpan(0, last), (byte)(value[last] + 1)]
            : null;

    private byte[] Encode(Int128 whole, double real) => kind switch
    {
        DataKind.Boolean => [(byte)whole],
        DataKind.Int32 or DataKind.Date => BitConverter.GetBytes((int)whole),
        DataKind.Float32 => BitConverter.GetBytes((float)real),
        DataKind.Float64 => BitConverter.GetBytes(real),
        DataKind.Decimal => ((BigInteger)whole).ToByteArray(isBigEndian: true),
        _ => BitConverter.GetBytes((long)whole),
    };

    private void AddBytes(ColumnVector column, ReadOnlySpan<int> slots)
    {
        var min = _bytes.Min is null ? column.BytesAt(slots[0]).Span : _bytes.Min;
        var max = _bytes.Max is null ? min : _bytes.Max;
        foreach (var slot in slots)
        {
            var value = column.BytesAt(slot).Span;
            if (value.SequenceCompareTo(min) < 0) min = value;
            else if (value.SequenceCompareTo(max) > 0) max = value;
        }

        _bytes = (min[..Math.Min(min.Length, BoundBytesMax + 1)].ToArray(), max[..Math.Min(max.Length, BoundBytesMax + 1)].ToArray());
    }
}
