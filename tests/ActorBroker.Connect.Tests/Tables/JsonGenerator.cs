using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Tables;

/// <param name="Json">The value as it was written.</param>
/// <param name="Text">The content of a string that UTF-8 can hold; null for any other value.</param>
internal sealed record WrittenValue(string Json, string? Text = null)
{
    /// <summary>A number is compared by its digits, and so may be printed in another form.</summary>
    /// <param name="cell">The cell as text.</param>
    public bool IsIn(string? cell) => Json == "null" ? cell is null
        : Text is not null ? cell == Text
        : cell == Json || (cell is not null && Json[0] is '-' or 'N' or 'I' or (>= '0' and <= '9') && Digits(cell) == Digits(Json));

    private static string Digits(string number) => number.ToLowerInvariant() switch
    {
        "nan" => "NaN",
        "inf" or "infinity" => "Infinity",
        ['-', .. var rest] => $"-{Digits(rest)}",
        _ => DecimalValue.Parse(number) is { Scale: > 0 } plain ? plain.Text.TrimEnd('0').TrimEnd('.') : DecimalValue.Parse(number).Text,
    };
}

/// <param name="Fields">The last value of each name, for the names that can be those of columns.</param>
/// <param name="Extra">The other members, as a JSON object; null if there are none.</param>
/// <param name="IsKeptWhole">Whether <c>_value</c> must have the bytes.</param>
internal sealed record WrittenRecord(byte[] Bytes, Dictionary<string, WrittenValue> Fields, string? Extra, bool IsKeptWhole);

/// <summary>Writes what the JSON libraries of JavaScript, Python and .NET can write, and some values that are not JSON objects. A field
/// keeps one kind of value for a while, so that its column is in several files before it has to widen.</summary>
internal sealed class JsonGenerator(int seed)
{
    private const int Kinds = 10;

    private static readonly string[] Names =
    [
        "id", "n", "zip", "userId", "userid", "USERID", "userid_", "userId_1", "a.b", "a_b", "_offset", "_timestamp", "_key", "_value",
        "_errors", "_extra", "n_long", "", " ", "é", "É", "日本", "😀", "it's \"x\"", "a\nb", "1", "select", "*", "element",
        "_timestamp_day",
    ];

    private static readonly string[] NamesWithoutColumn =
        ["\"\\ud83d\"", "\"a\\u0000b\"", $"\"{new string('x', 256)}\"", $"\"{new string('y', 5000)}\"", "\"(fields without a column)\""];

    private static readonly string[] Texts =
    [
        "", " ", "01067", "+49", "1.10", "1e3", "12", "-0", "true", "null", "NaN", "Infinity", "infinity", "2024-01-01", "{\"a\":1}", "é😀",
        "a\0b", "\"NaN\\", "\\ud800", "line\r\n\u2028",
    ];

    private static readonly string[] OddNumbers =
    [
        "-0", "-0.0", "3.0", "1e3", "1E+21", "1e+21", "1e-07", "5e-324", "1e400", "-1e400", "1e-400", "1.10", "0.10000000000000001",
        "1.7976931348623157e+308", "9007199254740992", "9007199254740993", "9007199254740993.0", "-9223372036854775808",
        "9223372036854775808", "12345678901234567891", "1.0000000000000000000000000001", "79228162514264337593543950335", new('9', 39),
        "NaN", "Infinity", "-Infinity",
    ];

    private static readonly string[] Nested =
    [
        "{}", "[]", """{"a": [1, 2.50, {"b": null}], "a": "\ud800"}""", """[NaN, -Infinity, "NaN", 1e400]""",
        new string('[', 1000) + new string(']', 1000),
    ];

    private static readonly string[] NotObjects =
        ["", "text", "[1, 2]", "42", "\"text\"", "null", "{\"n\":\"cut", "{\"n\":\"x\"} 2", "{'n': 1}"];

    private readonly Random _random = new(seed);
    private readonly Dictionary<string, int> _kinds = [];

    public WrittenRecord Next()
    {
        if (_random.Next(30) == 0)
        {
            var bytes = _random.Next(8) == 0 ? Encoding.Latin1.GetBytes("{\"n\":\"é\"}") : Encoding.UTF8.GetBytes(Pick(NotObjects));
            return new(bytes, [], null, IsKeptWhole: true);
        }

        var (comma, colon) = _random.Next(2) == 0 ? (",", ":") : (", ", ": ");
        var (fields, hasDuplicate) = (new Dictionary<string, WrittenValue>(), false);
        List<string> members = [], extra = [];
        for (var count = _random.Next(8); count > 0; count--)
        {
            var name = Pick(Names);
            hasDuplicate |= fields.GetValueOrDefault(name) is { Json: not "null" };
            members.Add(Quoted(name) + colon + (fields[name] = ValueOf(name)).Json);
            if (_random.Next(40) > 0) continue;
            extra.Add($"{Pick(NamesWithoutColumn)}{colon}{Pick(OddNumbers)}");
            members.Add(extra[^1]);
        }

        var json = $"{{{string.Join(comma, members)}}}";
        var mark = !hasDuplicate && _random.Next(20) == 0 ? "\uFEFF" : "";
        return new(Encoding.UTF8.GetBytes(mark + json), fields, extra is [] ? null : $"{{{string.Join(',', extra)}}}", hasDuplicate);
    }

    private string Pick(string[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>Python and .NET escape what JavaScript writes as it is.</summary>
    private string Quoted(string text) =>
        _random.Next(2) == 0 ? JsonSerializer.Serialize(text) : JsonSerializer.Serialize(text, Registry.JsonText.Options);

    private WrittenValue ValueOf(string name)
    {
        if (!_kinds.TryGetValue(name, out var kind)) kind = _kinds[name] = Math.Min(_random.Next(Kinds), _random.Next(Kinds));
        else if (_random.Next(12) == 0) kind = _kinds[name] = Math.Min(_random.Next(Kinds), _random.Next(Kinds));
        return _random.Next(10) == 0 ? new("null") : kind switch
        {
            0 => new($"{_random.Next(-5, 100)}"),
            1 => new((_random.Next(10_000) / 100.0).ToString(CultureInfo.InvariantCulture)),
            2 => new(Pick(OddNumbers)),
            3 => new($"{_random.NextInt64() - (long.MaxValue / 2)}"),
            4 => new(BitConverter.Int64BitsToDouble(_random.NextInt64()).ToString(CultureInfo.InvariantCulture)),
            5 => new(Pick(["true", "false"])),
            6 or 7 when Pick(Texts) is var text => new(Quoted(text), text),
            8 => new(Pick(Nested)),
            _ => new(Pick(["\"cut \\ud83d\"", "\"\\udc00 \\u00e9\""])),
        };
    }
}
