using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Registry.Rows;

/// <summary>The JSON form of typed values: ISO 8601 times, exact decimals, base64 bytes, and strings for NaN and infinity.</summary>
/// <remarks>Methods throw <see cref="FormatException"/> for a value that does not fit its type.</remarks>
internal static class RowJson
{
    /// <summary>A field that the input left out, for which an encoder writes the schema's default.</summary>
    public static readonly object Missing = new();

    public static readonly JsonWriterOptions WriterOptions = new() { Encoder = JsonText.Options.Encoder, SkipValidation = true };

    /// <summary>JSON repeats field names, so a small binary value can expand to a huge text.</summary>
    private const int BytesMax = 256 * ByteSizes.MiB;
    private static readonly JsonDocumentOptions ReaderOptions = new() { MaxDepth = 256 };
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static void Write(Utf8JsonWriter json, DataType type, object? value)
    {
        switch (value)
        {
            case null: json.WriteNullValue(); break;
            case long number: json.WriteNumberValue(number); break;
            case string text when type.Kind == DataKind.Json: json.WriteRawValue(text, skipInputValidation: true); break;
            case string text: json.WriteStringValue(text); break;
            case bool flag: json.WriteBooleanValue(flag); break;
            case float number when float.IsFinite(number): json.WriteNumberValue(number); break;
            case double number when double.IsFinite(number): json.WriteNumberValue(number); break;
            case DecimalValue { IsFinite: true } number: json.WriteRawValue(number.Text, skipInputValidation: true); break;
            case byte[] bytes: json.WriteBase64StringValue(bytes); break;
            case object?[] items when type.Kind == DataKind.Array:
                json.WriteStartArray();
                foreach (var item in items) Write(json, type.Item!, item);
                json.WriteEndArray();
                break;
            case object?[] fields:
                json.WriteStartObject();
                for (var i = 0; i < fields.Length; i++)
                {
                    json.WritePropertyName(type.Fields[i].Name);
                    Write(json, type.Fields[i].Type, fields[i]);
                }

                json.WriteEndObject();
                break;
            default: json.WriteStringValue(ToText(type, value)); break;
        }

        if (json.BytesCommitted > BytesMax) throw new FormatException($"the value has more than {BytesMax} bytes as JSON");
    }

    public static byte[] ToBytes(DataType type, object? value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, WriterOptions)) Write(json, type, value);
        return buffer.WrittenSpan.ToArray();
    }

    public static string ToJson(DataType type, object? value) => Encoding.UTF8.GetString(ToBytes(type, value));

    public static JsonNode? ToNode(DataType type, object? value) => ElementOf(ToBytes(type, value)) switch
    {
        { ValueKind: JsonValueKind.Object } members => JsonObject.Create(members),
        { ValueKind: JsonValueKind.Array } items => JsonArray.Create(items),
        var scalar => JsonValue.Create(scalar),
    };

    /// <summary>The JSON form, without quotes around a scalar.</summary>
    public static string? ToText(DataType type, object? value) => value switch
    {
        null => null,
        bool flag => flag ? "true" : "false",
        byte[] bytes => Convert.ToBase64String(bytes),
        DateOnly date => date.ToString("O", Invariant),
        TimeSpan time => IsoTime.Format(time),
        DateTime time => IsoTime.Format(time, type.Kind == DataKind.TimestampTz),
        object?[] => ToJson(type, value),
        _ => Convert.ToString(value, Invariant),
    };

    public static JsonElement ElementOf(string json) => ElementOf(Encoding.UTF8.GetBytes(json));

    public static JsonElement ElementOf(ReadOnlySpan<byte> json)
    {
        try
        {
            if (!System.Text.Unicode.Utf8.IsValid(json)) throw new FormatException("the value is not UTF-8");
            var element = JsonElement.Parse(json, ReaderOptions);
            if (json.IndexOf("\\u"u8) < 0) return element;

            // Reject an unpaired surrogate now; it would otherwise throw when the string is read.
            using var check = new Utf8JsonWriter(Stream.Null);
            element.WriteTo(check);
            return element;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new FormatException($"the value is not valid JSON: {cause.Message}", cause);
        }
    }

    public static object? FromNode(DataType type, JsonNode? node) => Read(type, ElementOf(JsonText.BytesOf(node)));

    /// <param name="isInput">Whether unknown fields are refused, and absent ones are <see cref="Missing"/> instead of null.</param>
    public static object? Read(DataType type, JsonElement json, bool isInput = false) => (type.Kind, json.ValueKind) switch
    {
        (_, JsonValueKind.Null or JsonValueKind.Undefined) => null,
        (DataKind.Json, _) => json.GetRawText(),
        (DataKind.Row, JsonValueKind.Object) => ReadRow(type, json, isInput),
        (DataKind.Array, JsonValueKind.Array) => json.EnumerateArray().Select(item => Read(type.Item!, item, isInput)).ToArray(),
        (DataKind.Boolean, JsonValueKind.True or JsonValueKind.False) => json.GetBoolean(),
        (_, JsonValueKind.Number) when type.Kind is >= DataKind.Int16 and <= DataKind.Decimal => Parse(type, json.GetRawText()),
        (_, JsonValueKind.String) => Parse(type, json.GetString()!),
        _ => throw TypeMismatch.Of(json.GetRawText(), type),
    };

    /// <summary>The inverse of <see cref="ToText"/> for scalars.</summary>
    public static object Parse(DataType type, string text) => type.Kind switch
    {
        DataKind.String => text,
        DataKind.Json => ElementOf(text).GetRawText(),
        DataKind.Boolean when bool.TryParse(text, out var flag) => flag,
        DataKind.Int16 when short.TryParse(text, NumberStyles.Float, Invariant, out var number) => (long)number,
        DataKind.Int32 when int.TryParse(text, NumberStyles.Float, Invariant, out var number) => (long)number,
        DataKind.Int64 when long.TryParse(text, NumberStyles.Float, Invariant, out var number) => number,
        DataKind.Float32 when float.TryParse(text, NumberStyles.Float, Invariant, out var number) && Fits(number, text) => number,
        DataKind.Float64 when double.TryParse(text, NumberStyles.Float, Invariant, out var number) && Fits(number, text) => number,
        DataKind.Decimal => DecimalValue.Parse(text),
        DataKind.Bytes when Base64.IsValid(text) => Convert.FromBase64String(text),
        DataKind.Date => IsoTime.ParseDate(text),
        DataKind.Time => IsoTime.ParseTime(text),
        DataKind.Timestamp or DataKind.TimestampTz => IsoTime.ParseTimestamp(text, type.Kind == DataKind.TimestampTz),
        DataKind.Uuid when Guid.TryParse(text, out var id) => id,
        _ => (object?)null,
    } ?? throw TypeMismatch.Of(text, type);

    /// <summary>False if the text is a finite number that is too large for its type, which the parser silently turns into
    /// infinity.</summary>
    private static bool Fits(double number, string text) => double.IsFinite(number) || !char.IsAsciiDigit(text[^1]);

    private static object?[] ReadRow(DataType type, JsonElement json, bool isInput)
    {
        var (values, at) = (new object?[type.Fields.Count], -1);
        if (isInput) Array.Fill(values, Missing);
        foreach (var member in json.EnumerateObject())
        {
            at = at + 1 < values.Length && member.NameEquals(type.Fields[at + 1].Name) ? at + 1 : type.IndexOf(member.Name);
            try
            {
                if (at >= 0) values[at] = Read(type.Fields[at].Type, member.Value, isInput);
                else if (isInput) throw new FormatException($"the schema has only {string.Join(", ", type.Fields.Select(f => f.Name))}");
            }
            catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
            {
                throw TypeMismatch.InField(member.Name, cause);
            }
        }

        return values;
    }
}
