using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Compares the JSON Schema keywords that need no recursion into subschemas.</summary>
internal sealed class JsonLimits(ComparisonBudget effort)
{
    private const int CharactersPerStep = 16;

    /// <summary>Limits the patterns that are run, because constructing a non-backtracking regular expression takes milliseconds.</summary>
    private const int PatternsMax = 16, PatternLengthMax = 100;
    private readonly Dictionary<string, Regex?> _patterns = [];

    /// <returns>Null if the result is unknown, because a limit is exceeded or the pattern is invalid or unsupported.</returns>
    public bool? Matches(string pattern, string name)
    {
        effort.Spend(1 + (name.Length / CharactersPerStep));
        if (_patterns.Count < PatternsMax && pattern.Length <= PatternLengthMax && _patterns.TryAdd(pattern, null))
        {
            try
            {
                _patterns[pattern] = new(pattern, RegexOptions.NonBacktracking);
            }
            catch (Exception cause) when (cause is ArgumentException or NotSupportedException)
            {
                // It stays unknown what the pattern matches.
            }
        }

        return name.Length <= PatternLengthMax ? _patterns.GetValueOrDefault(pattern)?.IsMatch(name) : null;
    }

    /// <summary>Returns false if the keyword constrains a type that the writer never produces.</summary>
    public bool AppliesTo(string keyword, JsonObject writer) => keyword switch
    {
        "minimum" or "maximum" or "exclusiveMinimum" or "exclusiveMaximum" or "multipleOf" =>
            TypesOf(writer).Any(type => type is "number" or "integer"),
        "minLength" or "maxLength" or "pattern" => TypesOf(writer).Contains("string"),
        "additionalItems" or "unevaluatedItems" => TypesOf(writer).Contains("array"),
        "unevaluatedProperties" => TypesOf(writer).Contains("object"),
        "items" or "prefixItems" or "minItems" or "maxItems" or "uniqueItems" or "contains" => TypesOf(writer).Contains("array"),
        "properties" or "patternProperties" or "additionalProperties" or "propertyNames" or "required" or "minProperties"
            or "maxProperties" => TypesOf(writer).Contains("object"),
        _ => true,
    };

    /// <summary>Whether the writer is at least as strict as the reader. Unknown keywords are treated as annotations.</summary>
    public bool Holds(string keyword, JsonObject reader, JsonObject writer) => keyword switch
    {
        "type" => !TypesOf(writer).Except(TypesOf(reader)).Any(type => type != "integer" || !TypesOf(reader).Contains("number")),
        "enum" or "const" =>
            ValuesOf(writer) is { } written && !written.Select(CanonicalText).Except(ValuesOf(reader)!.Select(CanonicalText)).Any(),
        "required" => reader[keyword].Items().ExceptBy(writer[keyword].Items().Select(CanonicalText), CanonicalText)
            .All(name => reader["properties"]?[name.Text()!] is JsonObject property && property.ContainsKey("default")),
        "minimum" or "exclusiveMinimum" =>
            Bound(writer, "minimum", "exclusiveMinimum", 1).CompareTo(Bound(reader, "minimum", "exclusiveMinimum", 1)) >= 0,
        "maximum" or "exclusiveMaximum" =>
            Bound(writer, "maximum", "exclusiveMaximum", -1).CompareTo(Bound(reader, "maximum", "exclusiveMaximum", -1)) >= 0,
        "minLength" or "minItems" or "minProperties" => (Number(writer[keyword]) ?? 0) >= Number(reader[keyword]),
        "maxLength" or "maxItems" or "maxProperties" => Number(writer[keyword]) <= Number(reader[keyword]),
        "multipleOf" => IsSame(reader, writer, keyword)
            || (Number(writer[keyword]) / Number(reader[keyword]) is { } times && Math.Abs(times - Math.Round(times)) < times * 1e-12),
        "uniqueItems" => !IsTrue(reader[keyword]) || IsTrue(writer[keyword]),
        "unevaluatedProperties" => IsSame(reader, writer, keyword, "properties", "patternProperties", "additionalProperties", "allOf"),
        "unevaluatedItems" => IsSame(reader, writer, keyword, "prefixItems", "items", "allOf"),
        "if" => IsSame(reader, writer, keyword, "then", "else"),
        "contains" => IsSame(reader, writer, keyword) && (Number(writer["minContains"]) ?? 1) >= (Number(reader["minContains"]) ?? 1)
            && (Number(reader["maxContains"]) is not { } most || Number(writer["maxContains"]) <= most),
        "pattern" or "dependencies" or "dependentRequired" or "dependentSchemas" or "$dynamicRef" or "$recursiveRef" =>
            IsSame(reader, writer, keyword),
        "not" => false,
        _ => true,
    };

    private static bool IsTrue(JsonNode? node) => node?.GetValueKind() == JsonValueKind.True;

    private static double? Number(JsonNode? node) => node is JsonValue value && value.TryGetValue<double>(out var number) ? number : null;

    /// <summary>A greater result is stricter. Up to draft 4, the exclusive keyword is a boolean.</summary>
    private static (double At, bool IsExclusive) Bound(JsonObject schema, string inclusive, string exclusive, int sign)
    {
        var at = sign * Number(schema[inclusive]) ?? double.NegativeInfinity;
        return sign * Number(schema[exclusive]) is { } beyond && beyond >= at ? (beyond, true) : (at, IsTrue(schema[exclusive]));
    }

    /// <summary>The values of <c>const</c> or <c>enum</c>; null if the schema has neither.</summary>
    private static IEnumerable<JsonNode?>? ValuesOf(JsonObject schema) =>
        schema.TryGetPropertyValue("const", out var only) ? new[] { only } : schema["enum"] as JsonArray;

    private static string TypeOf(JsonNode? value) => value?.GetValueKind() switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.Number => Number(value) % 1 == 0 ? "integer" : "number",
        JsonValueKind.True or JsonValueKind.False => "boolean",
        _ => "null",
    };

    private string[] TypesOf(JsonObject schema)
    {
        string[] types =
            [.. schema["type"]?.Items().Select(type => type.Text()!) ?? ValuesOf(schema)?.Select(TypeOf) ?? JsonSchema.ValueTypes];
        effort.Spend(types.Length / JsonSchema.ValueTypes.Length);
        return types;
    }

    private bool IsSame(JsonObject reader, JsonObject writer, params string[] keywords) =>
        keywords.All(keyword => CanonicalText(reader[keyword]) == CanonicalText(writer[keyword]));

    private string CanonicalText(JsonNode? value)
    {
        var text = value.Canonical();
        effort.Spend(1 + (text.Length / CharactersPerStep));
        return text;
    }
}
