using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Checks one value against a JSON Schema: types, properties, items, bounds, patterns and combinations.</summary>
/// <remarks>It does not check format, multipleOf, uniqueItems, contains, propertyNames, dependencies or the unevaluated keywords.</remarks>
internal sealed class JsonValidator(JsonSchema root, Budget budget)
{
    private static readonly TimeSpan PatternTimeout = TimeSpan.FromSeconds(10);

    /// <returns>Null if the value is valid.</returns>
    public string? FindProblem(JsonNode? schema, JsonElement value, string path)
    {
        if (schema is not JsonObject keywords) return schema?.GetValueKind() == JsonValueKind.False ? $"{path} is not in the schema" : null;
        budget.Enter();
        var broken = keywords.Where(each => !Holds(each.Key, each.Value, value))
            .Select(each => $"{path} breaks \"{each.Key}\": {TypeMismatch.Excerpt(each.Value.Canonical())}");
        var inner = Parts(keywords, value, path).Select(part => FindProblem(part.Schema, part.Value, part.Path));
        return budget.Leave(broken.FirstOrDefault() ?? inner.FirstOrDefault(problem => problem is not null));
    }

    private static bool Matches(string text, string pattern)
    {
        try
        {
            return Regex.IsMatch(text, pattern, RegexOptions.None, PatternTimeout);
        }
        catch (Exception cause) when (cause is ArgumentException or RegexMatchTimeoutException)
        {
            throw new FormatException($"the schema's pattern {TypeMismatch.Excerpt(pattern)} is invalid or too slow", cause);
        }
    }

    private static bool HasType(JsonElement value, string? type) => (type, value.ValueKind) is ("null", JsonValueKind.Null)
        or ("boolean", JsonValueKind.True or JsonValueKind.False) or ("object", JsonValueKind.Object) or ("array", JsonValueKind.Array)
        or ("string", JsonValueKind.String) or ("number", JsonValueKind.Number)
        || (type == "integer" && value.ValueKind == JsonValueKind.Number && double.IsInteger(value.GetDouble()));

    private static bool IsSame(JsonNode? wanted, JsonElement value) => JsonElement.DeepEquals(RowJson.ElementOf(wanted.Canonical()), value);

    private bool Fits(JsonNode? schema, JsonElement value) => FindProblem(schema, value, "") is null;

    private bool Holds(string keyword, JsonNode? rule, JsonElement value) => (keyword, value.ValueKind) switch
    {
        ("type", _) => rule.Items().Any(type => HasType(value, type.Text())),
        ("const", _) => IsSame(rule, value),
        ("enum", _) => rule!.AsArray().Any(each => IsSame(each, value)),
        ("anyOf", _) => rule.Items().Any(choice => Fits(choice, value)),
        ("oneOf", _) => rule.Items().Count(choice => Fits(choice, value)) == 1,
        ("not", _) => !Fits(rule, value),
        ("required", JsonValueKind.Object) => rule.Items().All(name => value.TryGetProperty(name.Text()!, out _)),
        ("pattern", JsonValueKind.String) => Matches(value.GetString()!, rule.Text()!),
        _ when rule?.GetValueKind() != JsonValueKind.Number => true,
        ("minimum", JsonValueKind.Number) => value.GetDouble() >= (double)rule,
        ("maximum", JsonValueKind.Number) => value.GetDouble() <= (double)rule,
        ("exclusiveMinimum", JsonValueKind.Number) => value.GetDouble() > (double)rule,
        ("exclusiveMaximum", JsonValueKind.Number) => value.GetDouble() < (double)rule,
        ("minLength", JsonValueKind.String) => value.GetString()!.EnumerateRunes().Count() >= (double)rule,
        ("maxLength", JsonValueKind.String) => value.GetString()!.EnumerateRunes().Count() <= (double)rule,
        ("minItems", JsonValueKind.Array) => value.GetArrayLength() >= (double)rule,
        ("maxItems", JsonValueKind.Array) => value.GetArrayLength() <= (double)rule,
        ("minProperties", JsonValueKind.Object) => value.GetPropertyCount() >= (double)rule,
        ("maxProperties", JsonValueKind.Object) => value.GetPropertyCount() <= (double)rule,
        _ => true,
    };

    /// <summary>The other schemas that the value, or a part of it, must fit.</summary>
    private IEnumerable<(JsonNode? Schema, JsonElement Value, string Path)> Parts(JsonObject schema, JsonElement value, string path)
    {
        foreach (var part in schema["allOf"].Items().Append(root.TargetOf(schema))) yield return (part, value, path);
        if (schema["if"] is { } condition) yield return (schema[Fits(condition, value) ? "then" : "else"], value, path);
        if (value.ValueKind == JsonValueKind.Array)
        {
            var (first, others) = JsonInclusion.ItemsOf(schema);
            foreach (var (i, item) in value.EnumerateArray().Index())
            {
                yield return (first.ElementAtOrDefault(i) ?? others, item, $"{path}[{i}]");
            }
        }

        if (value.ValueKind != JsonValueKind.Object) yield break;
        foreach (var member in value.EnumerateObject())
        {
            var parts = (schema["patternProperties"] as JsonObject ?? []).Where(each => Matches(member.Name, each.Key))
                .Select(each => each.Value).Concat((schema["properties"]?[member.Name]).Items());
            foreach (var part in parts.DefaultIfEmpty(schema["additionalProperties"]))
            {
                yield return (part, member.Value, $"{path}.{member.Name}");
            }
        }
    }
}
