using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Finds the row type of a JSON Schema. A subschema that allows several types is read as JSON.</summary>
internal sealed class JsonSchemaCompiler(JsonSchema schema)
{
    private readonly Dictionary<JsonNode, JsonShape> _known = [];
    private readonly Budget _budget = Budget.ForSchema();

    public JsonShape Compile(JsonNode? node)
    {
        if (node is not JsonObject own) return JsonShape.Any;

        // A reference to a subschema that is still being compiled is recursive, and is read as JSON.
        if (!_known.TryAdd(own, JsonShape.Any)) return _known[own];
        _budget.Enter();
        return _known[own] = _budget.Leave(ShapeOf([.. PartsOf(own, [])]));
    }

    /// <summary>Returns a schema and the schemas that it includes through <c>$ref</c> and <c>allOf</c>.</summary>
    private List<JsonObject> PartsOf(JsonObject own, HashSet<JsonObject> seen)
    {
        if (!seen.Add(own)) return [];
        _budget.Enter();
        var others = schema.TargetOf(own).Items().Concat(own["allOf"].Items()).OfType<JsonObject>();
        return _budget.Leave<List<JsonObject>>([own, .. others.SelectMany(other => PartsOf(other, seen))]);
    }

    private JsonShape ShapeOf(JsonObject[] parts)
    {
        var types = Keyword("type").Items().Select(type => type.Text()).ToList();
        var isNullable = types.Remove("null");
        if (types.Count == 0 && Keyword("properties") is null && (Keyword("oneOf") ?? Keyword("anyOf")) is JsonArray choices)
        {
            var others = choices.Where(choice => (choice as JsonObject)?["type"].Text() != "null").ToArray();
            return others is [var only] ? Compile(only).OrNull(choices.Count > 1) : JsonShape.Any;
        }

        var (format, parameters) = ((Keyword(LogicalType.TypeProperty) ?? Keyword("format")).Text(), Keyword("connect.parameters"));
        var shape = JsonShape.OfConnect(Keyword("connect.type").Text()) ?? types switch
        {
            ["number", ..] when format == "decimal" =>
                new(DataType.Decimal(LogicalType.NumberOf(Keyword("precision")), LogicalType.NumberOf(Keyword("scale")))),
            ["boolean"] => JsonShape.Of(DataKind.Boolean),
            ["integer"] => JsonShape.Of(format == "int32" ? DataKind.Int32 : DataKind.Int64),
            ["number"] or ["integer", "number"] or ["number", "integer"] => JsonShape.Of(DataKind.Float64),
            ["string"] =>
                JsonShape.Of(format == "byte" || Keyword("contentEncoding").Text() == "base64" ? DataKind.Bytes : DataKind.String),
            [] when Keyword("enum") is JsonArray symbols && symbols.Items().All(symbol => symbol.Text() is not null) =>
                JsonShape.Of(DataKind.String).OrNull(symbols.Contains(null)),
            ["array"] when Keyword("items") is JsonObject item && Keyword("prefixItems") is null => JsonShape.Array(Compile(item)),
            ["object"] or [] when Keyword("properties") is JsonObject => RowOf(Keyword("title").Text() ?? "", parts),
            _ => JsonShape.Any,
        };

        // Confluent's converter puts the qualified name of a logical type into the title; other titles are prose.
        var title = Keyword("title").Text() is { } text && text.Contains('.', StringComparison.Ordinal) ? text : null;
        var logical = LogicalType.Find(title, shape.Raw, parameters as JsonObject) ?? LogicalType.Find(format, shape.Raw);
        return shape.As(logical).OrNull(isNullable);

        JsonNode? Keyword(string name) => parts.Select(part => part[name]).FirstOrDefault(value => value is not null);
    }

    private JsonShape RowOf(string name, JsonObject[] parts)
    {
        var required = parts.SelectMany(part => part["required"].Items()).Select(each => each.Text()).ToHashSet();
        var fields = parts.SelectMany(part => part["properties"] as JsonObject ?? [])
            .Where(each => (each.Value as JsonObject)?.ContainsKey(JsonSchemaWriter.Dropped) != true)
            .DistinctBy(each => each.Key)
            .OrderBy(each => LogicalType.NumberOf((each.Value as JsonObject)?["connect.index"]))
            .Select(each => KeyValuePair.Create(each.Key, Compile(each.Value).OrNull(!required.Contains(each.Key))));
        var row = JsonShape.Row(name, new(fields));
        _budget.Count(row.Type.Fields.Count);
        return row;
    }
}
