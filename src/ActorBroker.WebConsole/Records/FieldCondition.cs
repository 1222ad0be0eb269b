using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Log;

namespace ActorBroker.WebConsole.Records;

/// <summary>One condition of a <see cref="FieldFilter"/>.</summary>
/// <remarks>Not thread-safe. Allocates nothing per record.</remarks>
/// <param name="path">Empty for the whole key or value.</param>
internal sealed class FieldCondition(string[] path, string comparison, string operand, bool isQuoted)
{
    private static readonly JsonReaderOptions Reading = new() { MaxDepth = 1000 };
    private readonly byte[][] _path = Array.ConvertAll(path, Encoding.UTF8.GetBytes);
    private readonly byte[] _operand = Composition.Compose(Encoding.UTF8.GetBytes(operand), new()).ToArray();
    private readonly TextFinder? _part = comparison == "~" ? new(operand) : null;
    private readonly bool _isNull = !isQuoted && operand == "null";

    /// <summary>An operand such as <c>01234</c> is a code, which does not equal the number 1234.</summary>
    private readonly bool _isCode = operand is ['+', ..] or ['0', >= '0' and <= '9', ..];
    private readonly ArrayBufferWriter<byte> _unescaped = new(), _composed = new();

    /// <summary>A payload that is not JSON is one text, without fields.</summary>
    public bool HoldsIn(NullableBytes payload)
    {
        // Parsing plain text would throw an exception for each record.
        if (JsonText.IsEnclosed(payload.Span) && HoldsInJson(payload.Span) is { } holds) return holds;
        return HoldsFor(_path.Length == 0 ? payload : NullableBytes.Null);
    }

    /// <returns>Null if the JSON is invalid.</returns>
    private bool? HoldsInJson(ReadOnlySpan<byte> json)
    {
        try
        {
            var reader = new Utf8JsonReader(json, Reading);
            reader.Read();
            var holds = HoldsAt(ref reader, json, depth: 0);
            return reader.Read() ? null : holds;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads one value. An array matches if any item does. A missing field counts as null.</summary>
    /// <param name="depth">The number of the path's names that lead to this value.</param>
    private bool HoldsAt(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, int depth)
    {
        var (type, start) = (reader.TokenType, (int)reader.TokenStartIndex);
        if (type == JsonTokenType.StartArray)
        {
            var holds = false;
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) holds |= HoldsAt(ref reader, json, depth);
            return holds;
        }

        if (type == JsonTokenType.StartObject && depth < _path.Length) return HoldsInField(ref reader, json, depth);
        reader.Skip();
        return depth < _path.Length || type == JsonTokenType.Null ? HoldsFor(NullableBytes.Null)
            : type == JsonTokenType.String ? HoldsFor(TextOf(reader))
            : HoldsFor(json[start..(int)reader.BytesConsumed], isNumber: type == JsonTokenType.Number);
    }

    private bool HoldsInField(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, int depth)
    {
        bool? holds = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (TextOf(reader).SequenceEqual(_path[depth]) && reader.Read()) holds = HoldsAt(ref reader, json, depth + 1);
            else reader.Skip();
        }

        return holds ?? HoldsFor(NullableBytes.Null);
    }

    /// <summary>The reader's own unescaping throws for half a surrogate pair.</summary>
    private ReadOnlySpan<byte> TextOf(scoped in Utf8JsonReader reader) =>
        reader.ValueIsEscaped ? JsonText.Unescape(reader.ValueSpan, _unescaped) : reader.ValueSpan;

    private bool HoldsFor(NullableBytes value, bool isNumber = false)
    {
        if (_part is not null) return !value.IsNull && _part.IsInText(value.Span);

        // A string is equal only to the same text. It is still ordered as a number, because decimals and 64-bit integers are often strings.
        var order = _isNull ? (value.IsNull ? 0 : null)
            : value.IsNull ? null
            : OrderOf(value.Span, byValue: !isQuoted && (comparison[0] is '<' or '>' || (isNumber && !_isCode)));
        return comparison switch
        {
            "!=" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            ">=" => order >= 0,
            _ => order == 0,
        };
    }

    /// <returns>Null if only the operand is a number.</returns>
    private int? OrderOf(ReadOnlySpan<byte> value, bool byValue) =>
        !byValue || !ExactNumber.TryParse(_operand, out var wanted) ? Composition.Compose(value, _composed).SequenceCompareTo(_operand)
        : ExactNumber.TryParse(value, out var number) ? number.CompareTo(wanted)
        : null;
}
