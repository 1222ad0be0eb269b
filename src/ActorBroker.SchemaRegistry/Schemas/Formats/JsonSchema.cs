using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>A JSON Schema, draft 4 to 2020-12. A <c>$ref</c> resolves within the schema or its references, and is never fetched.</summary>
internal sealed class JsonSchema : IParsedSchema
{
    public const string Type = "JSON";
    public static readonly string[] ValueTypes = ["null", "boolean", "object", "array", "number", "integer", "string"];
    private const int AddressLengthMax = 1000;
    private static readonly string[] DraftsWithExclusiveRef = ["draft-04", "draft-06", "draft-07"];
    private static readonly Uri BaseUri = new("schema://registry/");
    private readonly Dictionary<string, JsonNode> _addresses = [];
    private readonly Dictionary<JsonNode, Uri> _bases = [];
    private readonly Dictionary<JsonNode, JsonNode> _targets = [];

    /// <summary>By resource and name. <c>$recursiveAnchor</c> has the empty name, which the reference <c>#</c> selects.</summary>
    private readonly Dictionary<string, Dictionary<string, JsonNode>> _dynamicAnchors = [];
    private readonly Queue<(JsonObject Schema, Uri Outer)> _referring = [];
    private readonly JsonNode _root;

    public JsonSchema(string text, IEnumerable<Import> imports)
    {
        foreach (var import in imports) Add(import.Schema, At(BaseUri, import.Name));
        _root = Add(text, BaseUri);
        Canonical = _root.Canonical();
        while (_referring.TryDequeue(out var next))
        {
            var (schema, reference) = (next.Schema, next.Schema["$ref"].Text()!);
            var target = FindIgnoringId(schema, next.Outer, reference) ?? Find(At(_bases[schema], reference))
                ?? (reference.StartsWith('#') ? null : Find(At(BaseUri, reference)))
                ?? throw new FormatException(
                    $"$ref {reference} cannot be resolved. Nothing is fetched: register its target, and name that in references.");
            _targets[schema] = target;
            Visit(target, _bases.GetValueOrDefault(target.Root, BaseUri));
        }
    }

    public string Canonical { get; }

    public JsonNode Root => _root;

    public IEnumerable<string> Flaws => _bases.Keys.Where(part => part.Root == _root).Select(DynamicReferenceOf)
        .Where(reference => reference is { Target: null })
        .Select(reference => $"{reference!.Text} cannot be resolved. Define its target in $defs, or name its schema in references.");

    /// <summary>Whether the part's draft ignores the keywords beside a <c>$ref</c>.</summary>
    public static bool HasExclusiveRef(JsonObject part) =>
        (part.Root as JsonObject)?["$schema"].Text() is { } draft && Array.Exists(DraftsWithExclusiveRef, draft.Contains);

    /// <summary>The dynamic anchors of the resource that contains the part; null if it has none.</summary>
    public IReadOnlyDictionary<string, JsonNode>? DynamicAnchorsAround(JsonNode part) =>
        _bases.TryGetValue(part, out var address) ? _dynamicAnchors.GetValueOrDefault(ResourceOf(address)) : null;

    /// <returns>Null if the part has neither <c>$dynamicRef</c> nor <c>$recursiveRef</c>.</returns>
    public DynamicReference? DynamicReferenceOf(JsonNode part)
    {
        var keyword = part["$dynamicRef"] is null ? "$recursiveRef" : "$dynamicRef";
        if (part[keyword]?.ToString() is not { } reference) return null;
        var (text, name) = ($"{keyword} {reference}", reference.Split('#').ElementAtOrDefault(1) ?? "");
        var target = TryFind(_bases.GetValueOrDefault(part, BaseUri), reference)
            ?? (reference.StartsWith('#') ? null : TryFind(BaseUri, reference));
        return new(text, target, target is not null && DynamicAnchorsAround(target)?.GetValueOrDefault(name) == target ? name : null);
    }

    /// <returns>Null if the part has no <c>$ref</c>.</returns>
    public JsonNode? TargetOf(JsonObject part) => _targets.GetValueOrDefault(part);

    public string? FindProblemReading(IParsedSchema writer, ComparisonBudget effort)
    {
        var other = (JsonSchema)writer;
        return new JsonInclusion(_targets.Concat(other._targets).ToDictionary(), effort).FindProblem(_root, other._root);
    }

    private static Uri At(Uri from, string address) => new Uri(from, address) is { AbsoluteUri.Length: <= AddressLengthMax } found
        ? found
        : throw new FormatException($"an $id, a $ref or the name of a reference has more than {AddressLengthMax} characters. Shorten it.");

    private static string ResourceOf(Uri address) => address.AbsoluteUri.Split('#')[0];

    private static bool IsFlag(JsonNode? node) => node?.GetValueKind() is JsonValueKind.True or JsonValueKind.False;

    private static bool IsValid(string keyword, JsonNode? value) => keyword switch
    {
        "type" => value.Items().Any() && value.Items().All(type => ValueTypes.Contains(type.Text())),
        "$ref" or "pattern" => value.Text() is not null,
        "required" => value is JsonArray names && names.All(name => name.Text() is not null),
        "enum" or "allOf" or "anyOf" or "oneOf" or "prefixItems" => value is JsonArray,
        "properties" or "patternProperties" or "definitions" or "$defs" or "dependentSchemas" or "dependencies" => value is JsonObject,
        "exclusiveMinimum" or "exclusiveMaximum" when IsFlag(value) => true,
        "minimum" or "maximum" or "exclusiveMinimum" or "exclusiveMaximum" or "multipleOf" or "minLength" or "maxLength" or "minItems"
            or "maxItems" or "minProperties" or "maxProperties" =>
            value?.GetValueKind() == JsonValueKind.Number,
        _ => true,
    };

    private static IEnumerable<JsonNode?> SchemasIn(string keyword, JsonNode? value) => keyword switch
    {
        "properties" or "patternProperties" or "definitions" or "$defs" or "dependentSchemas" =>
            value!.AsObject().Select(each => each.Value),
        "dependencies" => value!.AsObject().Select(each => each.Value).Where(each => each is not JsonArray),
        "allOf" or "anyOf" or "oneOf" or "prefixItems" or "items" when value is JsonArray list => list,
        "items" or "additionalItems" or "additionalProperties" or "not" or "if" or "then" or "else" or "contains" or "propertyNames"
            or "unevaluatedItems" or "unevaluatedProperties" => [value],
        _ => [],
    };

    private JsonNode Add(string text, Uri address)
    {
        var root = _addresses[address.AbsoluteUri.TrimEnd('#')] = JsonTrees.Parse(text);
        Visit(root, address);
        return root;
    }

    private void Visit(JsonNode? node, Uri address)
    {
        if (IsFlag(node)) return;
        if (node is not JsonObject schema)
        {
            throw new FormatException($"{node?.GetPath() ?? "null"} is not a schema. Write an object, true or false.");
        }

        if (_bases.ContainsKey(schema)) return;
        if (schema.ContainsKey("$ref")) _referring.Enqueue((schema, address));
        if ((schema["$id"] ?? schema["id"]).Text() is { Length: > 0 } id)
        {
            address = At(address, id);
            _addresses[address.AbsoluteUri.TrimEnd('#')] = schema;
        }

        _bases[schema] = address;
        if (schema["$anchor"].Text() is { } anchor) _addresses[At(address, $"#{anchor}").AbsoluteUri] = schema;
        if (schema["$dynamicAnchor"].Text() is { Length: > 0 } name) AddDynamicAnchor(name, schema);
        if (schema["$recursiveAnchor"]?.GetValueKind() == JsonValueKind.True && Find(address) == schema) AddDynamicAnchor("", schema);
        foreach (var (keyword, value) in schema)
        {
            if (!IsValid(keyword, value)) throw new FormatException($"{schema.GetPath()}.{keyword} cannot be {value.Canonical()}.");
            foreach (var inner in SchemasIn(keyword, value)) Visit(inner, address);
        }
    }

    private void AddDynamicAnchor(string name, JsonObject schema)
    {
        var resource = ResourceOf(_bases[schema]);
        _dynamicAnchors.TryAdd(resource, []);
        _dynamicAnchors[resource][name] = schema;
    }

    /// <summary>Up to draft 7, an <c>$id</c> beside a <c>$ref</c> is not its base. Returns null if that leads to no other subschema,
    /// because schemas that need such an <c>$id</c> are in use.</summary>
    private JsonNode? FindIgnoringId(JsonObject schema, Uri outer, string reference) =>
        HasExclusiveRef(schema) && TryFind(outer, reference) is var target && target != schema ? target : null;

    /// <summary>Finds only subschemas that are already checked, and never throws, so that it stops no stored schema from loading.</summary>
    private JsonNode? TryFind(Uri from, string reference) =>
        Uri.TryCreate(from, reference, out var address) && Find(address) is { } found && (IsFlag(found) || _bases.ContainsKey(found))
            ? found
            : null;

    private JsonNode? Find(Uri address)
    {
        if (!address.Fragment.StartsWith("#/", StringComparison.Ordinal))
        {
            return _addresses.GetValueOrDefault(address.AbsoluteUri.TrimEnd('#'))
                ?? _dynamicAnchors.GetValueOrDefault(ResourceOf(address))?.GetValueOrDefault(address.Fragment.TrimStart('#'));
        }

        return Uri.UnescapeDataString(address.Fragment).Split('/').Skip(1)
            .Aggregate(_addresses.GetValueOrDefault(ResourceOf(address)), (node, step) => node switch
        {
            JsonObject members => members[step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)],
            JsonArray items when int.TryParse(step, CultureInfo.InvariantCulture, out var index) => items.ElementAtOrDefault(index),
            _ => null,
        });
    }
}

/// <summary>A <c>$dynamicRef</c> or <c>$recursiveRef</c>.</summary>
/// <param name="Text">The keyword and its value, for messages.</param>
/// <param name="Target">What it selects as a <c>$ref</c>; null if it cannot be resolved.</param>
/// <param name="Anchor">The name under which an outer resource may replace the target; null if none may.</param>
internal sealed record DynamicReference(string Text, JsonNode? Target, string? Anchor);
