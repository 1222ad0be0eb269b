using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Tables;

/// <summary>Examines JSON values as they were written, without allocating.</summary>
internal static class JsonTokens
{
    /// <summary>Up to this size, a double holds every integer and prints all its digits.</summary>
    public const long SafeIntegerMax = 1L << 53;

    /// <summary>The reader does not recurse, so any depth is safe.</summary>
    public static readonly JsonReaderOptions Options = new() { MaxDepth = int.MaxValue };

    /// <summary>A double gives back every number that has at most this many digits and no exponent.</summary>
    private const int DoubleDigits = 15;

    /// <summary>.NET's StreamWriter can put a byte order mark before a value.</summary>
    public static ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> json) => json is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : json;

    public static bool IsObject(ReadOnlySpan<byte> json) => WithoutMark(json).TrimStart(" \t\r\n"u8) is [(byte)'{', ..];

    public static bool IsSafe(long number) => number is >= -SafeIntegerMax and <= SafeIntegerMax;

    /// <summary>False for <c>-0</c>, whose sign only a double keeps.</summary>
    public static bool IsInteger(ReadOnlySpan<byte> value) =>
        !value.TrimStart((byte)'-').ContainsAnyExceptInRange((byte)'0', (byte)'9') && !value.SequenceEqual("-0"u8);

    /// <returns>False unless the value is a number that a double gives back with the same digits.</returns>
    public static bool TryGetDouble(ReadOnlySpan<byte> value, out double number) =>
        double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out number)
        && (NonFiniteLength(value.TrimStart((byte)'-')) > 0 || HasDigitsOf(value, number));

    /// <param name="number">The double that is nearest to the value.</param>
    public static bool HasDigitsOf(ReadOnlySpan<byte> value, double number)
    {
        if (value.Length <= DoubleDigits && !value.ContainsAny((byte)'e', (byte)'E')) return true;
        Span<byte> printed = stackalloc byte[32];
        return double.IsFinite(number) && number.TryFormat(printed, out var length, default, CultureInfo.InvariantCulture)
            && HaveSameDigits(SignificantDigits(value), SignificantDigits(printed[..length]));
    }

    /// <summary>Python writes NaN and the infinities as bare words, which the reader refuses. In the copy, each is an empty array of the
    /// same length, so that the reader's positions are also those of the original.</summary>
    /// <returns>The same bytes if they have no such word.</returns>
    public static ReadOnlySpan<byte> MaskNonFinite(ReadOnlySpan<byte> json, ref byte[] scratch)
    {
        if (json.IndexOf("NaN"u8) < 0 && json.IndexOf("Infinity"u8) < 0) return json;
        if (scratch.Length < json.Length) scratch = new byte[2 * json.Length];
        var (isInString, at) = (false, 0);
        var masked = scratch.AsSpan(0, json.Length);
        for (json.CopyTo(masked); at < json.Length; at++)
        {
            if (json[at] == '"') isInString = !isInString;
            else if (json[at] == '\\') at++;
            else if (!isInString && NonFiniteLength(json[at..]) is > 0 and var length) at += Mask(masked.Slice(at, length));
        }

        return masked;

        static int Mask(Span<byte> word)
        {
            word.Fill((byte)' ');
            (word[0], word[^1]) = ((byte)'[', (byte)']');
            return word.Length - 1;
        }
    }

    /// <summary>Reads to the end.</summary>
    /// <param name="rest">A copy of a reader, which leaves the original where it is.</param>
    /// <exception cref="JsonException">The rest is not valid.</exception>
    public static void Validate(Utf8JsonReader rest)
    {
        while (rest.Read())
        {
        }
    }

    private static int NonFiniteLength(ReadOnlySpan<byte> text) =>
        text.StartsWith("NaN"u8) ? 3 : text.StartsWith("Infinity"u8) ? 8 : text.StartsWith("-Infinity"u8) ? 9 : 0;

    /// <returns>The digits without the zeros around them. They may have a point among them.</returns>
    private static ReadOnlySpan<byte> SignificantDigits(ReadOnlySpan<byte> number) =>
        (number.IndexOfAny((byte)'e', (byte)'E') is >= 0 and var exponent ? number[..exponent] : number).Trim("-0."u8);

    private static bool HaveSameDigits(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var (i, j) = (0, 0);
        while (i < one.Length && j < other.Length)
        {
            if (one[i] == '.') i++;
            if (other[j] == '.') j++;
            if (one[i++] != other[j++]) return false;
        }

        return i == one.Length && j == other.Length;
    }
}
