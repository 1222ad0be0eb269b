using System.Globalization;
using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Verification;

/// <summary>Gives equal values the same text, whichever encoding or column type they went through.</summary>
internal static class CanonicalText
{
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 1000 };

    /// <returns>Null if the bytes are not JSON.</returns>
    public static JsonElement? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonElement.Parse(json, Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>JSON with its members in order, and numbers without trailing zeros.</summary>
    public static string OfJson(JsonElement json)
    {
        try
        {
            return json.ValueKind switch
            {
                JsonValueKind.Object => Join('{', json.EnumerateObject().OrderBy(member => member.Name, StringComparer.Ordinal)
                    .Select(member => $"{Quoted(member.Name)}:{OfJson(member.Value)}"), '}'),
                JsonValueKind.Array => Join('[', json.EnumerateArray().Select(OfJson), ']'),
                JsonValueKind.String => Quoted(json.GetString()!),
                JsonValueKind.Number => OfNumber(json.GetRawText()),
                _ => json.GetRawText(),
            };
        }
        catch (InvalidOperationException)
        {
            // PostgreSQL's json accepts an unpaired surrogate, which .NET does not read.
            return json.GetRawText();
        }
    }

    /// <param name="type">The type that the source declares. The copy (the topic or table that is compared with the source) may hold the
    /// value as text.</param>
    /// <param name="jsonNulls">The value's <see cref="JsonNulls"/>. A copy may hold them as text instead.</param>
    /// <returns>Null for SQL's NULL.</returns>
    public static string? Of(JsonElement value, DataType? type, string[] jsonNulls)
    {
        if (value.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined) return jsonNulls.Contains("") ? JsonNulls.Text : null;
        if (type is null or { Kind: DataKind.Json or DataKind.Array or DataKind.Row }) value = Unwrap(value);
        return (type?.Kind, value.ValueKind) switch
        {
            (DataKind.Array or DataKind.Row, JsonValueKind.Null) => null,
            (DataKind.Array, JsonValueKind.Array) => Join('[', value.EnumerateArray()
                .Select((item, at) => Quoted(Of(item, type!.Item, JsonNulls.Below(jsonNulls, at)))), ']'),
            (DataKind.Row, JsonValueKind.Object) => Join('(', type!.Fields.Select(field => Quoted(
                value.TryGetProperty(field.Name, out var member) ? Of(member, field.Type, JsonNulls.Below(jsonNulls, field.Name))
                : null)), ')'),
            (null or DataKind.Json or DataKind.Array or DataKind.Row, _) => OfJson(value),
            _ => OfScalar(TextOf(value), type!),
        };
    }

    /// <summary>Removes trailing zeros, and returns any other text than a number as it is.</summary>
    public static string OfNumber(string text, int? scale = null)
    {
        try
        {
            var number = DecimalValue.Parse(text);
            if (number.IsFinite && number.Scale > scale) number = Rounded(number, scale.Value);
            text = number.Scale > 0 ? number.Text.TrimEnd('0').TrimEnd('.') : number.Text;
            return text == "-0" ? "0" : text;
        }
        catch (FormatException)
        {
            return text;
        }
    }

    /// <summary>Rounds half away from zero, as MySQL does.</summary>
    private static DecimalValue Rounded(DecimalValue number, int scale)
    {
        var (unscaled, unit) = (number.Unscaled(number.Scale), System.Numerics.BigInteger.Pow(10, number.Scale - scale));
        return DecimalValue.Of((unscaled + (unscaled.Sign * unit / 2)) / unit, scale);
    }

    private static string OfScalar(string text, DataType type)
    {
        try
        {
            return type.Kind switch
            {
                DataKind.String => text,
                DataKind.Int16 or DataKind.Int32 or DataKind.Int64 or DataKind.Decimal => OfNumber(text),
                DataKind.Float32 => (float.Parse(text, CultureInfo.InvariantCulture) + 0f).ToString(CultureInfo.InvariantCulture),
                DataKind.Float64 => (double.Parse(text, CultureInfo.InvariantCulture) + 0d).ToString(CultureInfo.InvariantCulture),
                DataKind.Bytes when text is ['\\', 'x', .. var digits] => Convert.ToBase64String(Convert.FromHexString(digits)),
                _ when text is "infinity" or "-infinity" => text,
                DataKind.Timestamp or DataKind.TimestampTz when text.EndsWith(" BC", StringComparison.Ordinal) => text,
                _ => RowJson.ToText(type, RowJson.Parse(type, text))!,
            };
        }
        catch (FormatException)
        {
            return text;
        }
    }

    /// <summary>Reads a nested value that is stored as JSON text.</summary>
    private static JsonElement Unwrap(JsonElement value)
    {
        while (value.ValueKind == JsonValueKind.String && TextOf(value) is var text && text != value.GetRawText()
            && Parse(System.Text.Encoding.UTF8.GetBytes(text)) is { } inner)
        {
            value = inner;
        }

        return value;
    }

    private static string TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
        }
        catch (InvalidOperationException)
        {
            return value.GetRawText();
        }
    }

    private static string Quoted(string? text) => JsonSerializer.Serialize(text, JsonText.Options);

    private static string Join(char first, IEnumerable<string> parts, char last) => $"{first}{string.Join(',', parts)}{last}";
}
