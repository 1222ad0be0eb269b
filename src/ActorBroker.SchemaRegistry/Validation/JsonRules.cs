using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Validation;

/// <summary>The JSON types that a schema allows.</summary>
[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Object = 4,
    Array = 8,
    Number = 16,
    Integer = 32,
    String = 64,
    All = 127,
}

/// <summary>The keywords of one JSON Schema object, arranged for <see cref="JsonEvaluation"/>. Immutable once compiled.</summary>
internal sealed class JsonRules
{
    public JsonTypes Types { get; private set; } = JsonTypes.All;

    public (DynamicReference Reference, JsonRules? Target)? Dynamic { get; private set; }

    /// <summary>The dynamic anchors of the enclosing resource, whose rules share one instance; null if it has none.</summary>
    public Dictionary<string, JsonRules>? DynamicAnchors { get; private set; }

    /// <summary>From <c>enum</c> and <c>const</c>, each of which the value must satisfy.</summary>
    public JsonElement[][] Choices { get; private set; } = [];

    /// <summary>From <c>allOf</c> and <c>$ref</c>.</summary>
    public JsonRules[] AllOf { get; private set; } = [];

    public JsonRules[]? AnyOf { get; private set; }

    public JsonRules[]? OneOf { get; private set; }

    public JsonRules? Not { get; private set; }

    public (JsonRules If, JsonRules? Then, JsonRules? Else)? Condition { get; private set; }

    public NumberRules? Numbers { get; private set; }

    public StringRules? Strings { get; private set; }

    public ArrayRules? Arrays { get; private set; }

    public ObjectRules? Objects { get; private set; }

    public JsonRules? UnevaluatedItems { get; private set; }

    public JsonRules? UnevaluatedProperties { get; private set; }

    /// <summary>Uses a queue instead of recursion, because references can form long chains.</summary>
    public static JsonRules Compile(JsonSchema schema)
    {
        var (known, unfinished) = (new Dictionary<JsonNode, JsonRules>(), new Queue<JsonNode>());
        var resources = new Dictionary<IReadOnlyDictionary<string, JsonNode>, Dictionary<string, JsonRules>>();
        var root = RulesOf(schema.Root)!;
        while (unfinished.TryDequeue(out var node))
        {
            if (node is JsonObject keywords) known[node].Read(new(keywords, RulesOf), schema);
            else if (node.GetValueKind() == JsonValueKind.False) known[node].Types = JsonTypes.None;
            if (schema.DynamicAnchorsAround(node) is not { } anchors) continue;
            known[node].DynamicAnchors = resources[anchors] =
                resources.GetValueOrDefault(anchors) ?? anchors.ToDictionary(each => each.Key, each => RulesOf(each.Value)!);
        }

        return root;

        JsonRules? RulesOf(JsonNode? node)
        {
            if (node is not null && known.TryAdd(node, new())) unfinished.Enqueue(node);
            return node is null ? null : known[node];
        }
    }

    private static JsonElement ElementOf(JsonNode? node) => JsonElement.Parse(node?.ToJsonString() ?? "null");

    private void Read(Keywords at, JsonSchema schema)
    {
        var target = at.RulesOf(schema.TargetOf(at.Node));
        AllOf = target is null ? [] : [target];
        if (target is not null && JsonSchema.HasExclusiveRef(at.Node)) return;

        AllOf = [.. AllOf, .. at.List("allOf") ?? []];
        (AnyOf, OneOf, Not) = (at.List("anyOf"), at.List("oneOf"), at.Rules("not"));
        Condition = at.Rules("if") is { } condition ? (condition, at.Rules("then"), at.Rules("else")) : null;
        (UnevaluatedItems, UnevaluatedProperties) = (at.Rules("unevaluatedItems"), at.Rules("unevaluatedProperties"));
        Dynamic = schema.DynamicReferenceOf(at.Node) is { } reference ? (reference, at.RulesOf(reference.Target)) : null;
        if (at.Node["type"] is { } types)
        {
            Types = types.Items().Aggregate(JsonTypes.None, (all, type) => all | Enum.Parse<JsonTypes>(type.Text()!, ignoreCase: true));
        }

        if (at.Node["enum"] is JsonArray choices) Choices = [[.. choices.Select(ElementOf)]];
        if (at.Node.TryGetPropertyValue("const", out var only)) Choices = [.. Choices, [ElementOf(only)]];
        Numbers = at.HasAny("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf") ? new(at) : null;
        Strings = at.HasAny("minLength", "maxLength", "pattern") ? new(at) : null;
        Arrays = at.HasAny("items", "prefixItems", "contains", "minItems", "maxItems", "uniqueItems") ? new(at) : null;
        Objects = at.HasAny(
            "properties", "patternProperties", "additionalProperties", "propertyNames", "required", "minProperties", "maxProperties",
            "dependencies", "dependentRequired", "dependentSchemas")
            ? new(at)
            : null;
    }

    /// <summary>Reads the keywords of one schema object.</summary>
    internal sealed record Keywords(JsonObject Node, Func<JsonNode?, JsonRules?> RulesOf)
    {
        public bool HasAny(params string[] names) => Array.Exists(names, Node.ContainsKey);

        public bool IsTrue(string name) => Node[name]?.GetValueKind() == JsonValueKind.True;

        public JsonRules? Rules(string name) => RulesOf(Node[name]);

        public JsonRules[]? List(string name) => Node[name] is JsonArray list ? [.. list.Items().Select(each => RulesOf(each)!)] : null;

        public JsonElement? Number(string name) => Node[name]?.GetValueKind() == JsonValueKind.Number ? ElementOf(Node[name]) : null;

        public int Count(string name, int otherwise) =>
            Node[name]?.GetValueKind() == JsonValueKind.Number ? (int)Math.Clamp((double)Node[name]!, 0, int.MaxValue) : otherwise;

        public IEnumerable<KeyValuePair<string, JsonNode?>> Members(params string[] names) =>
            names.SelectMany(name => Node[name] as JsonObject ?? []).Where(member => member.Value is not null);
    }

    /// <summary>In draft 4, the exclusive keywords are flags that change the meaning of the inclusive ones.</summary>
    internal sealed class NumberRules(Keywords at)
    {
        public JsonElement? Minimum { get; } = at.Number("minimum");

        public JsonElement? Maximum { get; } = at.Number("maximum");

        public JsonElement? Above { get; } = at.Number(at.IsTrue("exclusiveMinimum") ? "minimum" : "exclusiveMinimum");

        public JsonElement? Below { get; } = at.Number(at.IsTrue("exclusiveMaximum") ? "maximum" : "exclusiveMaximum");

        public JsonElement? MultipleOf { get; } = at.Number("multipleOf");
    }

    internal sealed class StringRules(Keywords at)
    {
        public (int Min, int Max) Length { get; } = (at.Count("minLength", 0), at.Count("maxLength", int.MaxValue));

        public JsonPattern? Pattern { get; } = at.Node["pattern"].Text() is { } pattern ? new(pattern) : null;
    }

    internal sealed class ArrayRules(Keywords at)
    {
        public (int Min, int Max) Length { get; } = (at.Count("minItems", 0), at.Count("maxItems", int.MaxValue));

        public JsonRules[] First { get; } = at.List("prefixItems") ?? at.List("items") ?? [];

        public JsonRules? Others { get; } = at.Rules(at.Node["items"] is JsonArray ? "additionalItems" : "items");

        public JsonRules? Contains { get; } = at.Rules("contains");

        public (int Min, int Max) Contained { get; } = (at.Count("minContains", 1), at.Count("maxContains", int.MaxValue));

        public bool IsUnique { get; } = at.IsTrue("uniqueItems");
    }

    internal sealed class ObjectRules
    {
        public ObjectRules(Keywords at)
        {
            Length = (at.Count("minProperties", 0), at.Count("maxProperties", int.MaxValue));
            Required = NamesIn(at.Node["required"]);
            var named = at.Members("properties").ToDictionary(
                each => each.Key, each => (Rules: at.RulesOf(each.Value), RequiredIndex: -1), StringComparer.Ordinal);
            for (var i = 0; i < Required.Length; i++) named[Required[i]] = (named.GetValueOrDefault(Required[i]).Rules, i);
            Named = named.GetAlternateLookup<ReadOnlySpan<char>>();
            Patterns = [.. at.Members("patternProperties").Select(each => (new JsonPattern(each.Key), at.RulesOf(each.Value)!))];
            (Others, Names) = (at.Rules("additionalProperties"), at.Rules("propertyNames"));
            Dependencies =
            [
                .. at.Members("dependencies", "dependentRequired", "dependentSchemas")
                    .Select(each => (each.Key, NamesIn(each.Value), each.Value is JsonArray ? null : at.RulesOf(each.Value))),
            ];
        }

        public (int Min, int Max) Length { get; }

        public string[] Required { get; }

        public Dictionary<string, (JsonRules? Rules, int RequiredIndex)>.AlternateLookup<ReadOnlySpan<char>> Named { get; }

        public (JsonPattern Pattern, JsonRules Rules)[] Patterns { get; }

        public JsonRules? Others { get; }

        public JsonRules? Names { get; }

        public (string Name, string[] Required, JsonRules? Rules)[] Dependencies { get; }

        private static string[] NamesIn(JsonNode? list) =>
            [.. (list as JsonArray ?? []).Select(name => name.Text()).OfType<string>().Distinct()];
    }
}
