using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Registry.Validation;

/// <summary>The exact value of a JSON number of any length, read from its text: its significant digits times a power of ten.</summary>
internal readonly ref struct JsonNumber
{
    private const int DigitsInLong = 18;

    /// <summary>From the first to the last digit that is not 0, possibly with the decimal point. Empty for zero.</summary>
    private readonly ReadOnlySpan<byte> _digits;

    /// <summary>The power of ten of the last significant digit.</summary>
    private readonly long _exponent;
    private readonly int _sign, _count;

    /// <exception cref="ArgumentOutOfRangeException">The exponent has more than 18 digits.</exception>
    public JsonNumber(JsonElement number)
    {
        var text = JsonMarshal.GetRawUtf8Value(number);
        var mantissa = text.IndexOfAny("eE"u8) is >= 0 and var e ? text[..e] : text;
        var (first, last) = (mantissa.IndexOfAnyInRange((byte)'1', (byte)'9'), mantissa.LastIndexOfAnyInRange((byte)'1', (byte)'9'));
        if (first < 0) return;

        var point = mantissa.IndexOf((byte)'.') is >= 0 and var at ? at : mantissa.Length;
        _digits = mantissa[first..(last + 1)];
        _count = _digits.Length - (first < point && point < last ? 1 : 0);
        _sign = text[0] == '-' ? -1 : 1;
        _exponent = point - last - (last < point ? 1 : 0) + (mantissa.Length < text.Length ? ExponentOf(text[(mantissa.Length + 1)..]) : 0);
    }

    public static bool IsInteger(JsonElement number) =>
        JsonMarshal.GetRawUtf8Value(number).IndexOfAny(".eE"u8) < 0 || new JsonNumber(number)._exponent >= 0;

    public int CompareTo(JsonNumber other)
    {
        if (_sign != other._sign) return _sign.CompareTo(other._sign);
        var order = (_exponent + _count).CompareTo(other._exponent + other._count);
        for (int i = 0, j = 0; order == 0 && i < _digits.Length && j < other._digits.Length; i++, j++)
        {
            i += _digits[i] == '.' ? 1 : 0;
            j += other._digits[j] == '.' ? 1 : 0;
            order = _digits[i].CompareTo(other._digits[j]);
        }

        return _sign * (order == 0 ? _count.CompareTo(other._count) : order);
    }

    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    public bool IsMultipleOf(JsonNumber divisor, ValidationBudget budget)
    {
        if (_sign == 0 || divisor._sign == 0) return divisor._sign != 0;
        if (_exponent < divisor._exponent) return false;
        return divisor._count <= DigitsInLong ? LeavesNoRemainder<ulong>(divisor, budget) : LeavesNoRemainder<BigInteger>(divisor, budget);
    }

    /// <summary>The same for all ways to write one number.</summary>
    public int Hash()
    {
        var hash = HashCode.Combine(_sign, _exponent);
        foreach (var digit in _digits) hash = digit == '.' ? hash : HashCode.Combine(hash, digit);
        return hash;
    }

    private static long ExponentOf(ReadOnlySpan<byte> text)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(text.TrimStart("+-0"u8).Length, DigitsInLong);
        return long.Parse(text, CultureInfo.InvariantCulture);
    }

    /// <summary>Long division. Trailing zeros only supply the factors 2 and 5, of which the divisor has fewer than four for each of its
    /// digits, so further zeros change nothing.</summary>
    private bool LeavesNoRemainder<T>(JsonNumber divisor, ValidationBudget budget)
        where T : IBinaryInteger<T>
    {
        var (ten, modulus, remainder) = (T.CreateTruncating(10), T.Zero, T.Zero);
        var stepsPerDigit = 1 + (divisor._count / JsonEvaluation.BytesPerStep);
        foreach (var digit in divisor._digits)
        {
            budget.Spend(stepsPerDigit);
            if (digit != '.') modulus = (modulus * ten) + T.CreateTruncating(digit - '0');
        }

        foreach (var digit in _digits)
        {
            budget.Spend(stepsPerDigit);
            if (digit != '.') remainder = ((remainder * ten) + T.CreateTruncating(digit - '0')) % modulus;
        }

        for (var zeros = Math.Min(_exponent - divisor._exponent, 4L * divisor._count); zeros > 0 && !T.IsZero(remainder); zeros--)
        {
            budget.Spend(stepsPerDigit);
            remainder = remainder * ten % modulus;
        }

        return T.IsZero(remainder);
    }
}
