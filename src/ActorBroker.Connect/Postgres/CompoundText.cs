using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Postgres;

/// <summary>Parses money, arrays, composite values and hstore as the server prints them.</summary>
internal static class CompoundText
{
    /// <summary>Symbols and separators depend on the server's locale, but the number of decimal places is fixed.</summary>
    public static DecimalValue Money(string text, int scale)
    {
        var units = BigInteger.Parse(string.Concat(text.Where(char.IsAsciiDigit)), CultureInfo.InvariantCulture);
        return DecimalValue.Of(text.AsSpan().ContainsAny('-', '(', '\u2212') ? -units : units, scale);
    }

    /// <summary>Reads <c>{1,NULL,"a b"}</c>. Bounds such as <c>[0:2]=</c> are skipped.</summary>
    public static object?[] Array(string text, int dimensions, char delimiter, Func<string, object> parse)
    {
        var at = text.IndexOf('{', StringComparison.Ordinal);
        var found = at < 0 ? 0 : text.AsSpan(at).IndexOfAnyExcept('{');
        return text == "{}" ? []
            : found == dimensions ? Level(dimensions)
            : throw new FormatException($"the array has {found} dimensions, and its column is declared with {dimensions}");

        object?[] Level(int depth)
        {
            List<object?> items = [];
            while (text[at++] != '}')
            {
                if (depth > 1) items.Add(Level(depth - 1));
                else items.Add(Item(text, ref at, delimiter, '}', "NULL") is { } item ? parse(item) : null);
            }

            return [.. items];
        }
    }

    /// <summary>Splits <c>(1,,"a b")</c>.</summary>
    public static List<string?> Attributes(string text)
    {
        List<string?> items = text is ['(', .., ')'] ? [] : throw new FormatException("the value is not a row");
        for (var at = 0; text[at++] != ')';) items.Add(Item(text, ref at, ',', ')', ""));
        return items;
    }

    /// <summary>Converts <c>"a"=>"1", "b"=>NULL</c> to a JSON object.</summary>
    public static string Hstore(string text)
    {
        Dictionary<string, string?> pairs = [];
        for (var at = 0; at < text.Length; at += ", ".Length)
        {
            var key = Item(text, ref at, '=', '=', "NULL")!;
            at += "=>".Length;
            pairs[key] = Item(text, ref at, ',', ',', "NULL");
        }

        return JsonSerializer.Serialize(pairs, JsonText.Options);
    }

    private static string? Item(string text, ref int at, char delimiter, char end, string nullText)
    {
        if (text[at] != '"')
        {
            var bare = text.AsSpan(at).IndexOfAny(delimiter, end) is >= 0 and var length ? text.Substring(at, length) : text[at..];
            at += bare.Length;
            return bare == nullText ? null : bare;
        }

        var item = new StringBuilder();
        for (at++; text[at] != '"' || text.AsSpan(at) is [_, '"', ..]; at++) item.Append(text[at] is '\\' or '"' ? text[++at] : text[at]);
        at++;
        return item.ToString();
    }
}
