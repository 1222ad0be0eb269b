using System.Buffers;
using System.Globalization;

namespace ActorBroker.WebConsole.Records;

/// <summary>A decimal number of any length, in its text. A double or a decimal would round long IDs to the same value.</summary>
internal readonly ref struct ExactNumber
{
    private static readonly SearchValues<byte> MantissaBytes = SearchValues.Create("0123456789."u8);

    /// <summary>From the first to the last digit that is not 0. The decimal point may be among them.</summary>
    private readonly ReadOnlySpan<byte> _digits;

    /// <summary>The value is 0.digits times ten to this power.</summary>
    private readonly long _magnitude;
    private readonly int _sign;

    private ExactNumber(bool isNegative, ReadOnlySpan<byte> mantissa, int exponent)
    {
        var first = mantissa.IndexOfAnyExcept("0."u8);
        if (first < 0) return;
        var point = mantissa.IndexOf((byte)'.') is >= 0 and var at ? at : mantissa.Length;
        _digits = mantissa[first..].TrimEnd("0."u8);
        (_magnitude, _sign) = ((long)exponent + point - first + (first > point ? 1 : 0), isNegative ? -1 : 1);
    }

    public static bool TryParse(ReadOnlySpan<byte> text, out ExactNumber number)
    {
        number = default;
        var unsigned = text is [(byte)'-' or (byte)'+', ..] ? text[1..] : text;
        var (end, exponent) = (unsigned.IndexOfAnyExcept(MantissaBytes), 0);
        var mantissa = end < 0 ? unsigned : unsigned[..end];
        var hasValidEnd = end < 0 || (unsigned[end] is (byte)'e' or (byte)'E'
            && int.TryParse(unsigned[(end + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent));
        if (!hasValidEnd || !mantissa.ContainsAnyExcept((byte)'.') || mantissa.Count((byte)'.') > 1) return false;
        number = new ExactNumber(text[0] == '-', mantissa, exponent);
        return true;
    }

    public int CompareTo(ExactNumber other) => _sign != other._sign ? _sign.CompareTo(other._sign)
        : _sign * (_magnitude != other._magnitude ? _magnitude.CompareTo(other._magnitude) : CompareDigits(_digits, other._digits));

    private static int CompareDigits(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        while (!left.IsEmpty && !right.IsEmpty && left[0] == right[0])
        {
            left = left[1..].TrimStart((byte)'.');
            right = right[1..].TrimStart((byte)'.');
        }

        return left.SequenceCompareTo(right);
    }
}
