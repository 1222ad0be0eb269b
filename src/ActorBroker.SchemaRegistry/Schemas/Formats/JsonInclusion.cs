using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Checks that a reader's JSON Schema accepts every value that a writer's accepts. The writer's keywords must imply each of the
/// reader's; undecidable cases count as incompatible.</summary>
/// <remarks>A null schema accepts everything. <c>oneOf</c> counts as <c>anyOf</c>. Patterns are compared as text, and run only on property
/// names.</remarks>
/// <param name="targets">The target of each schema that has a <c>$ref</c>.</param>
internal sealed class JsonInclusion(IReadOnlyDictionary<JsonNode, JsonNode> targets, ComparisonBudget effort)
{
    /// <summary>If a schema has one of these keywords, the set of properties and items that <c>unevaluatedProperties</c> and
    /// <c>unevaluatedItems</c> apply to depends on the validated value.</summary>
    private static readonly string[] Conditional =
        ["anyOf", "oneOf", "if", "dependentSchemas", "dependencies", "$dynamicRef", "$recursiveRef"];
    private readonly Dictionary<JsonObject, Properties> _properties = [];
    private readonly JsonObject _empty = [];
    private readonly JsonLimits _limits = new(effort);

    /// <summary>The pairs of reader and writer schemas that are compatible or are still being compared. Assuming that the latter are
    /// compatible ends the recursion when a schema refers to itself.</summary>
    private readonly OrderedDictionary<(JsonNode, JsonNode), bool> _assumed = [];
    private int _depth;

    public string? FindProblem(JsonNode reader, JsonNode writer)
    {
        if (Compare(reader, writer) is not { } found) return null;
        var forbidsAll = found.Reader is JsonValue && found.Reader.GetValueKind() == JsonValueKind.False;
        if (forbidsAll && found.Writer != _empty) return $"{found.Reader.GetPath()} forbids what {found.Writer.GetPath()} allows";
        var hint = found.Writer == _empty ? ", which may be anything there (see additionalProperties)" : "";
        return $"{found.Reader.GetPath()}{found.Keyword} does not hold for all that is written{hint}";
    }

    /// <summary>Returns the first mismatch, or null if all results match.</summary>
    private static Mismatch? All(IEnumerable<Mismatch?> results) => results.FirstOrDefault(result => result is not null);

    /// <summary>Returns null if any result matches, and otherwise the last mismatch.</summary>
    private static Mismatch? Any(IEnumerable<Mismatch?> results, Mismatch last)
    {
        foreach (var result in results)
        {
            if (result is null) return null;
            last = result;
        }

        return last;
    }

    /// <summary>The schemas of an array's first items, and of all others.</summary>
    public static (JsonArray First, JsonNode? Others) ItemsOf(JsonObject schema) =>
        schema["items"] is JsonArray first ? (first, schema["additionalItems"] ?? UnevaluatedItems(schema))
        : (schema["prefixItems"] as JsonArray ?? [], schema["items"] ?? UnevaluatedItems(schema));

    private static JsonNode? UnevaluatedItems(JsonObject schema) =>
        Conditional.Concat(["allOf", "$ref", "contains"]).Any(schema.ContainsKey) ? null : schema["unevaluatedItems"];

    private Mismatch? Compare(JsonNode? reader, JsonNode? writer)
    {
        effort.Spend(1 + ((reader as JsonObject)?.Count ?? 0));
        if (reader is null || reader.GetValueKind() == JsonValueKind.True || writer?.GetValueKind() == JsonValueKind.False) return null;
        var (written, before) = (writer as JsonObject ?? _empty, _assumed.Count);
        if (reader is not JsonObject read) return new(reader, written);
        if (!_assumed.TryAdd((read, written), true)) return null;

        effort.Spend(depth: ++_depth);
        var mismatch = All(PartsOf(read).Select(part => Compare(part, written)))
            ?? All(read.Select(each => CheckImplied(each.Key, read, written)));
        _depth--;
        while (mismatch is not null && _assumed.Count > before) _assumed.RemoveAt(_assumed.Count - 1);
        return mismatch;
    }

    /// <summary>The subschemas that also apply, through <c>allOf</c> and <c>$ref</c>.</summary>
    private IEnumerable<JsonNode> PartsOf(JsonObject schema) => schema["allOf"].Items().Concat(targets.GetValueOrDefault(schema).Items());

    /// <summary>Checks that a reader's keyword is implied by the writer's keywords, by one of its subschemas, or by each of its
    /// alternatives.</summary>
    private Mismatch? CheckImplied(string keyword, JsonObject reader, JsonNode writer)
    {
        if (writer.GetValueKind() == JsonValueKind.False) return null;
        var written = writer as JsonObject ?? _empty;
        effort.Spend(depth: ++_depth);
        var mismatch = CheckImpliedDirectly(keyword, reader, written);
        if (mismatch is not null)
        {
            var choices = new[] { written["anyOf"], written["oneOf"] }.OfType<JsonArray>()
                .Select(list => All(list.Items().Select(choice => CheckImplied(keyword, reader, choice))));
            var elsewhere = Any(PartsOf(written).Select(part => CheckImplied(keyword, reader, part)).Concat(choices), mismatch);
            if (elsewhere is null || !written.ContainsKey(keyword)) mismatch = elsewhere;    // prefer the more specific mismatch
        }

        _depth--;
        return mismatch;
    }

    private Mismatch? CheckImpliedDirectly(string keyword, JsonObject reader, JsonObject writer) =>
        !_limits.AppliesTo(keyword, writer) ? null : keyword switch
        {
            "anyOf" or "oneOf" =>
                Any(reader[keyword].Items().Select(choice => Compare(choice, writer)), new(reader, writer, $".{keyword}")),
            "properties" or "patternProperties" or "additionalProperties" => All(CompareProperties(keyword, reader, writer)),
            "items" or "prefixItems" => CompareItems(reader, writer),
            "unevaluatedProperties" when PropertiesOf(reader).Others is not null => All(CompareProperties(keyword, reader, writer)),
            "unevaluatedItems" when UnevaluatedItems(reader) is not null => CompareItems(reader, writer),

            // Validators ignore additionalItems if items is absent, but Confluent's registry still treats narrowing it as incompatible.
            "additionalItems" when reader["items"] is null => Compare(reader[keyword], writer[keyword]),
            "dependencies" or "dependentRequired" or "dependentSchemas" when reader[keyword] is JsonObject dependents =>
                All(dependents.Select(each => CompareDependent(each.Value, (writer[keyword] as JsonObject)?[each.Key]))),
            "propertyNames" => Compare(reader[keyword], writer[keyword]),
            "not" when writer[keyword] is { } excluded && Compare(excluded, reader[keyword]) is null => null,
            _ => _limits.Holds(keyword, reader, writer) ? null : new(reader, writer, $".{keyword}"),
        };

    private IEnumerable<Mismatch?> CompareProperties(string keyword, JsonObject reader, JsonObject writer)
    {
        var (named, patterns, others) = PropertiesOf(writer);
        effort.Spend(named.Count + patterns.Count);
        if (keyword is "additionalProperties" or "unevaluatedProperties")
        {
            var read = PropertiesOf(reader);
            return named
                .Where(each => !read.Named.ContainsKey(each.Key) && !read.Patterns.Keys.Any(key => _limits.Matches(key, each.Key) == true))
                .Concat(patterns.Where(each => !read.Patterns.ContainsKey(each.Key)))
                .Select(each => each.Value).Append(others).Select(written => Compare(read.Others, written));
        }

        return reader[keyword]!.AsObject()
            .SelectMany(
                each => keyword == "properties" ? ForName(each.Key) : ForPattern(each.Key),
                (each, written) => Compare(each.Value, written));

        // A property that the writer does not declare may have any schema that its patterns or additionalProperties allow.
        IEnumerable<JsonNode?> ForName(string name) =>
            (named.GetValueOrDefault(name) ?? patterns.FirstOrDefault(each => _limits.Matches(each.Key, name) == true).Value) is { } same
                ? [same]
                : patterns.Where(each => _limits.Matches(each.Key, name) is null).Select(each => each.Value).Append(others);

        IEnumerable<JsonNode?> ForPattern(string pattern) => patterns.TryGetValue(pattern, out var same)
            ? [same]
            : patterns.Concat(named.Where(each => _limits.Matches(pattern, each.Key) != false)).Select(each => each.Value).Append(others);
    }

    /// <summary><c>unevaluatedProperties</c> is <c>additionalProperties</c> for a schema together with the subschemas that it includes
    /// through <c>allOf</c> and <c>$ref</c>.</summary>
    private Properties PropertiesOf(JsonObject schema)
    {
        if (_properties.TryGetValue(schema, out var known)) return known;
        var (parts, others) = (new List<JsonObject> { schema }, schema["additionalProperties"]);
        if (others is null && schema["unevaluatedProperties"] is { } unevaluated)
        {
            for (var i = 0; i < parts.Count; i++)
            {
                effort.Spend(parts.Count);
                parts.AddRange([.. PartsOf(parts[i]).OfType<JsonObject>().Except(parts)]);
            }

            var isStatic = !parts.Any(part => Conditional.Append("additionalProperties").Any(part.ContainsKey))
                && !parts.Skip(1).Any(part => part.ContainsKey("unevaluatedProperties"));
            if (isStatic) others = unevaluated;
        }

        return _properties[schema] = new(Members("properties"), Members("patternProperties"), others);

        Dictionary<string, JsonNode?> Members(string keyword) =>
            parts.SelectMany(part => part[keyword] as JsonObject ?? _empty).DistinctBy(each => each.Key).ToDictionary();
    }

    private Mismatch? CompareDependent(JsonNode? reader, JsonNode? writer)
    {
        if (reader is not JsonArray names) return Compare(reader, writer);
        effort.Spend(names.Count + writer.Items().Count());
        return names.Select(name => name.Text()).Except(writer.Items().Select(name => name.Text())).Any()
            ? new(names, writer ?? names)
            : null;
    }

    private Mismatch? CompareItems(JsonObject reader, JsonObject writer)
    {
        var (read, written) = (ItemsOf(reader), ItemsOf(writer));
        return All(Enumerable.Range(0, Math.Max(read.First.Count, written.First.Count) + 1)
            .Select(i => Compare(read.First.ElementAtOrDefault(i) ?? read.Others, written.First.ElementAtOrDefault(i) ?? written.Others)));
    }

    private sealed record Properties(Dictionary<string, JsonNode?> Named, Dictionary<string, JsonNode?> Patterns, JsonNode? Others);

    private sealed record Mismatch(JsonNode Reader, JsonNode Writer, string Keyword = "");
}
