using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace ActorBroker.Registry;

/// <summary>JSON as connectors read and write it.</summary>
internal static class JsonText
{
    /// <summary>Does not escape non-ASCII or HTML characters: the output is never embedded in a web page.</summary>
    public static readonly JsonSerializerOptions Options = new(
        JsonSerializerDefaults.Web)
    { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = 128 };

    /// <summary>Parses and fully validates untrusted input, so that later access to the result cannot throw.</summary>
    public static JsonObject? ObjectOf(ReadOnlySpan<byte> bytes, out string problem)
    {
        problem = "the value is not a JSON object";
        if (bytes is [0, _, _, _, _, ..])
        {
            problem += ": it looks like the schema registry wire format, and only plain JSON is accepted here";
            return null;
        }

        try
        {
            if (!Utf8.IsValid(bytes)) return null;
            var read = JsonNode.Parse(bytes, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject;
            if (bytes.IndexOf("\\u"u8) >= 0) _ = read?.ToJsonString(Options);    // throws for an unpaired surrogate
            return read;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            problem = $"{problem} that can be read here: {cause.Message}";
            return null;
        }
    }

    public static byte[] BytesOf(JsonNode? node) => JsonSerializer.SerializeToUtf8Bytes(node, Options);

    /// <summary>A string without its quotes; all else as JSON.</summary>
    public static string? TextOf(JsonNode? node) =>
        node?.GetValueKind() == JsonValueKind.String ? node.GetValue<string>() : node?.ToJsonString(Options);
}
