using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace ActorBroker.Registry.Rows;

/// <summary>An exact number of any size. It is kept as text, which is what databases and JSON exchange.</summary>
/// <param name="Text">A JSON number without an exponent, or <c>NaN</c>, <c>Infinity</c> or <c>-Infinity</c>. Not checked.</param>
internal readonly partial record struct DecimalValue(string Text)
{
    /// <summary>Bounds exponents and conversions to binary, whose cost is not linear in the input.</summary>
    public const int DigitsMax = 4000;

    public bool IsFinite => char.IsAsciiDigit(Text[^1]);

    public int Scale => Text.IndexOf('.', StringComparison.Ordinal) is >= 0 and var point ? Text.Length - point - 1 : 0;

    /// <exception cref="FormatException">The text is not a number.</exception>
    public static DecimalValue Parse(string text)
    {
        if (Plain().IsMatch(text)) return new(text);
        if (text.Length > DigitsMax || Scientific().Match(text) is not { Success: true, Groups: var parts })
        {
            throw new FormatException($"{TypeMismatch.Excerpt(text)} is not a decimal number");
        }

        var exponent = parts[3].Success ? int.Parse(parts[3].ValueSpan, CultureInfo.InvariantCulture) : 0;
        return Of(BigInteger.Parse(parts[1].Value + parts[2].Value, CultureInfo.InvariantCulture), parts[2].Length - exponent);
    }

    public static DecimalValue Of(BigInteger unscaled, int scale)
    {
        if (scale is > DigitsMax or < -DigitsMax || unscaled.GetByteCount() > DigitsMax / 2) throw TooLong();
        if (scale <= 0) return new((unscaled * BigInteger.Pow(10, -scale)).ToString(CultureInfo.InvariantCulture));
        var digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0').AsSpan();
        return new(string.Concat(unscaled.Sign < 0 ? "-" : "", digits[..^scale], ".", digits[^scale..]));
    }

    /// <param name="unscaled">Big-endian two's complement.</param>
    public static DecimalValue OfBytes(ReadOnlySpan<byte> unscaled, int scale) => Of(new BigInteger(unscaled, isBigEndian: true), scale);

    /// <summary>The number times ten to the power of <paramref name="scale"/>.</summary>
    /// <exception cref="FormatException">The number is not finite, or would have to be rounded.</exception>
    public BigInteger Unscaled(int scale)
    {
        if (!IsFinite) throw new FormatException($"{Text} does not fit a decimal with a fixed scale");
        if (Text.Length > DigitsMax || scale is > DigitsMax or < -DigitsMax) throw TooLong();
        var digits = Text.Replace(".", "", StringComparison.Ordinal);
        var number = long.TryParse(digits, CultureInfo.InvariantCulture, out var small)
            ? small
            : BigInteger.Parse(digits, CultureInfo.InvariantCulture);
        if (scale >= Scale) return number * BigInteger.Pow(10, scale - Scale);
        return BigInteger.DivRem(number, BigInteger.Pow(10, Scale - scale)) is (var exact, { IsZero: true })
            ? exact
            : throw new FormatException($"{TypeMismatch.Excerpt(Text)} has more than {scale} digits after the point");
    }

    /// <summary>The inverse of <see cref="OfBytes"/>.</summary>
    /// <param name="precision">0 for no limit.</param>
    public byte[] ToBytes(int precision, int scale)
    {
        var unscaled = Unscaled(scale);
        var whole = Text.AsSpan(0, Scale > 0 ? Text.Length - Scale - 1 : Text.Length).TrimStart("-0").Length;
        return precision > 0 && whole > 0 && whole > precision - scale
            ? throw new FormatException($"{TypeMismatch.Excerpt(Text)} does not fit decimal({precision},{scale})")
            : unscaled.ToByteArray(isBigEndian: true);
    }

    public override string ToString() => Text;

    private static FormatException TooLong() => new($"a decimal has more than {DigitsMax} digits");

    [GeneratedRegex(@"\A(?:-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?|NaN|-?Infinity)\z")]
    private static partial Regex Plain();

    [GeneratedRegex(@"\A([+-]?(?=\.?[0-9])[0-9]*)(?:\.([0-9]*))?(?:[eE]([+-]?[0-9]{1,6}))?\z")]
    private static partial Regex Scientific();
}
