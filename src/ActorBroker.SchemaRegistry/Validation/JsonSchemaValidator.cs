using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Validation;

/// <summary>Checks JSON against a JSON Schema of draft 4 to 2020-12. <c>format</c> is an annotation, as the standard says.</summary>
internal sealed class JsonSchemaValidator(JsonSchema schema) : IDataValidator
{
    /// <summary>The parser's index takes up to six times the size of the JSON.</summary>
    private const int BytesMax = 16 * ByteSizes.MiB;

    private readonly JsonRules _rules = JsonRules.Compile(schema);
    private readonly string? _title = (schema.Root as JsonObject)?["title"].Text();

    public string? RecordNameOf(in SchemaTag tag) => _title;

    public Mismatch? Validate(in SchemaTag tag, ValidationBudget budget) => Validate(tag.Data, budget);

    /// <inheritdoc cref="IDataValidator.Validate"/>
    public Mismatch? Validate(ReadOnlySpan<byte> json, ValidationBudget budget)
    {
        if (json.Length > BytesMax) return new(Mismatch.Bytes(json.Length), $"at most {BytesMax}, the limit for validating JSON");
        if (!Utf8.IsValid(json)) return new("bytes that are not UTF-8", "JSON");
        var (bytes, text) = (BufferPool<byte>.Shared.Rent(json.Length), BufferPool<char>.Shared.Rent(json.Length));
        try
        {
            json.CopyTo(bytes);
            using var document = JsonDocument.Parse(bytes.AsMemory(0, json.Length), new() { MaxDepth = ValidationBudget.DepthMax });
            return new JsonEvaluation(budget, text).Check(_rules, document.RootElement);
        }
        catch (JsonException cause)
        {
            return json.IsEmpty ? new("no data", "JSON")
                : json.StartsWith("\uFEFF"u8) ? new("a byte-order mark", "JSON in UTF-8 without one")
                : IsTooDeep(json) ? ValidationBudget.TooDeep()
                : new($"a syntax error in line {cause.LineNumber + 1} at byte {cause.BytePositionInLine + 1}", "JSON");
        }
        catch (InvalidOperationException)
        {
            return new("a string with an unpaired surrogate", "Unicode text");
        }
        catch (ArgumentOutOfRangeException)
        {
            return new("a number whose exponent is too large to compare", "a smaller one");
        }
        finally
        {
            BufferPool<byte>.Shared.Return(bytes);
            BufferPool<char>.Shared.Return(text);
        }
    }

    /// <summary>Whether the nesting exceeds its limit before any syntax error. The parser throws the same exception for both.</summary>
    private static bool IsTooDeep(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = ValidationBudget.DepthMax + 1 });
        try
        {
            while (reader.Read())
            {
                var opens = reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject;
                if (opens && reader.CurrentDepth == ValidationBudget.DepthMax) return true;
            }

            return false;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
