using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Cli.Erasure;

/// <summary>One <c>--field NAME=VALUE</c>. The name is a path from the record's top, because <c>id</c> must not select by
/// <c>product.id</c>.</summary>
internal sealed class FieldSelector(string path, string value)
{
    private readonly string _number = CanonicalText.OfNumber(value);

    /// <summary>The other spelling of a whole number, as Python writes a float. A table's text column may hold either one.</summary>
    private readonly string? _twin = value.EndsWith(".0", StringComparison.Ordinal)
        ? IsWhole(value[..^2]) ? value[..^2] : null
        : IsWhole(value) ? $"{value}.0" : null;

    public override string ToString() => $"{path}={value}";

    /// <summary>Whether a record has the value, or any item of an array at that path has it.</summary>
    public bool Matches(JsonElement record) => Has(record, path);

    /// <summary>For the start of a JSON object that was cut off, and so cannot be parsed. It knows no arrays.</summary>
    public bool MatchesStart(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: false, default);
        List<string> names = [];
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.PropertyName)
                {
                    names = [.. names.Take(reader.CurrentDepth - 1), reader.GetString()!];
                }
                else if (reader.TokenType is JsonTokenType.String or JsonTokenType.Number && string.Join('.', names) == path
                    && Is(JsonElement.ParseValue(ref reader)))
                {
                    return true;
                }
            }
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            // The rest is no JSON.
        }

        return false;
    }

    private static bool IsWhole(string text) => text.TrimStart('-') is [not '0', ..] or "0" && text.TrimStart('-').All(char.IsAsciiDigit);

    /// <summary>A table stores nested values as JSON text, and so do some sources.</summary>
    private static JsonElement? Embedded(JsonElement text) => TextOf(text) is ['{' or '[' or '"', ..] json
        ? CanonicalText.Parse(Encoding.UTF8.GetBytes(json))
        : null;

    private static string? TextOf(JsonElement text)
    {
        try
        {
            return text.GetString();
        }
        catch (InvalidOperationException)
        {
            return null;    // it has invalid UTF-8 or an unpaired surrogate, which no argument has
        }
    }

    /// <summary>A name can have dots itself, and an object can repeat a name.</summary>
    private bool Has(JsonElement json, string rest) => json.ValueKind switch
    {
        JsonValueKind.Object => HasMember(json, rest),
        JsonValueKind.Array => json.EnumerateArray().Any(item => Has(item, rest)),
        JsonValueKind.String => Embedded(json) is { } inner && Has(inner, rest),
        _ => false,
    };

    private bool HasMember(JsonElement json, string rest)
    {
        foreach (var member in json.EnumerateObject())
        {
            if (member.NameEquals(rest) && Is(member.Value)) return true;
            for (var dot = rest.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = rest.IndexOf('.', dot + 1))
            {
                if (member.NameEquals(rest.AsSpan(0, dot)) && Has(member.Value, rest[(dot + 1)..])) return true;
            }
        }

        return false;
    }

    private bool Is(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.String => (TextOf(json) is { } text && (text == value || text == _twin))
            || (Embedded(json) is { } inner && Is(inner)),

        // 007 is no JSON number, so it is another ID than 7.
        JsonValueKind.Number => value is not (['0', >= '0' and <= '9', ..] or ['+', ..])
            && CanonicalText.OfNumber(json.GetRawText()) == _number,
        JsonValueKind.True or JsonValueKind.False => json.GetRawText() == value,
        JsonValueKind.Array => json.EnumerateArray().Any(Is),
        _ => false,
    };
}
