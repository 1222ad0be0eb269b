using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.Persistence;

/// <summary>Finds a string with half a surrogate pair, such as a truncated emoji. UTF-8 cannot store that.</summary>
internal sealed class InvalidText : JsonConverter<string>
{
    private static readonly JsonSerializerOptions Options = new(Deserializers.JsonOptions) { Converters = { new InvalidText() } };

    /// <param name="json">The value's JSON. It is searched first, which is much faster.</param>
    /// <returns>The loss, its remedy and its member; null if all text is valid.</returns>
    public static string? In(object value, ReadOnlySpan<byte> json)
    {
        try
        {
            if (json.IndexOf(@"\uFFFD"u8) >= 0 || json.IndexOf("\uFFFD"u8) >= 0) _ = JsonSerializer.SerializeToUtf8Bytes(value, Options);
            return null;
        }
        catch (NotSupportedException loss)
        {
            return $"text of {value.GetType().Name} {loss.Message.TrimEnd('.')}";
        }
    }

    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(Valid(value));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(Valid(value));

    private static string Valid(string text) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text
        ? text
        : throw new NotSupportedException("has half a surrogate pair, which is recovered as U+FFFD: cut text only between characters.");
}
