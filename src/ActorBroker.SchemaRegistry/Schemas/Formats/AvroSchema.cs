using System.Text.Json.Nodes;
using Avro;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>A parsed Avro schema.</summary>
internal sealed class AvroSchema : IParsedSchema
{
    public const string Type = "AVRO";
    private const int NameLengthMax = 300;
    private static readonly string[] Primitives = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
    private readonly HashSet<(string Name, string Alias)> _aliases = [];
    private readonly HashSet<string> _defined = [.. Primitives];
    private readonly SchemaNames _names = new();
    private readonly HashSet<string> _imported;
    private readonly List<string> _flaws = [];
    private readonly Schema _schema;

    public AvroSchema(string text, IEnumerable<Import> imports)
    {
        foreach (var import in imports.DistinctBy(import => import.Schema)) Parse(import.Schema);
        _imported = [.. _defined];
        _flaws.Clear();
        (_schema, Canonical) = Parse(text);
        Root = JsonTrees.Parse(text) is JsonValue ? ((UnionSchema)_schema)[0] : _schema;
    }

    /// <summary>The schema that data is written with. A bare type name is parsed as a one-branch union, and unwrapped here.</summary>
    public Schema Root { get; }

    public string Canonical { get; }

    public IEnumerable<string> Flaws => _flaws;

    public string? FindProblemReading(IParsedSchema writer, ComparisonBudget effort) =>
        new AvroResolution(_aliases, effort).FindProblem(_schema, ((AvroSchema)writer)._schema);

    /// <exception cref="RegistryException">A default does not have its field's type.</exception>
    public void CheckDefaults(ComparisonBudget effort)
    {
        var own = _names.Names.Values.OfType<RecordSchema>().Where(record => !_imported.Contains(record.Fullname));
        foreach (var record in own) new AvroDefaults(effort).Check(record);
    }

    private static string FullName(string name, string space)
    {
        if (name.Length + space.Length is > NameLengthMax and var length)
        {
            throw new FormatException($"a name has {length} characters, and the limit is {NameLengthMax}. Shorten it.");
        }

        return space.Length == 0 || name.Contains('.', StringComparison.Ordinal) || Primitives.Contains(name) ? name : $"{space}.{name}";
    }

    /// <summary>Letters outside ASCII pass, because some libraries accept them.</summary>
    private static IEnumerable<string> FlawsOf(string name, JsonObject type)
    {
        if (Primitives.Contains(name)) yield return $"the {type["type"]} {name} has the name of a primitive type. Rename it.";
        if (type["type"].Text() != "enum") yield break;
        foreach (var symbol in type["symbols"].Items().Select(each => each.ToString()))
        {
            if (symbol is [var first, ..] && !char.IsDigit(first) && symbol.All(c => char.IsLetterOrDigit(c) || c == '_')) continue;
            yield return $"'{symbol}' cannot be a symbol of the enum {name}. Use letters, digits and _, and do not begin with a digit.";
        }
    }

    /// <summary>Rejects an undefined name. The parser accepts some, and leaves their schema null.</summary>
    private string Defined(string name, string space) =>
        FullName(name, space) is var full && _defined.Contains(full)
            ? full
            : throw new FormatException($"there is no type {full}. Define it before its use, or name it in references.");

    private (Schema Schema, string Canonical) Parse(string text)
    {
        var tree = JsonTrees.Parse(text);
        var canonical = Qualified(tree, "").Canonical();
        var json = (tree is JsonValue ? new JsonArray(tree) : tree).ToJsonString();
        return (Schema.Parse(AvroDialect.ForParser(json), _names), canonical);
    }

    /// <summary>Returns a copy with full names, because libraries write namespaces differently. Also removes logical types from the
    /// original, so that they are read as their underlying types.</summary>
    private JsonNode? Qualified(JsonNode? node, string space)
    {
        if (node is JsonArray union) return new JsonArray([.. union.Select(branch => Qualified(branch, space))]);
        if (node is not JsonObject type)
        {
            return Defined(
                node.Text() ?? throw new FormatException(
                    $"a type is missing, or is {node.Canonical()}. Write a name, an object or a list."), space);
        }

        if (type.Count == 1) return Qualified(type["type"], space);

        var copy = type.DeepClone().AsObject();
        type.Remove("logicalType");
        if (type["type"].Text() is not ("record" or "error" or "enum" or "fixed"))
        {
            var inner = type["type"].Text() switch { "array" => "items", "map" => "values", _ => "type" };
            copy[inner] = Qualified(type[inner], space);
            return copy;
        }

        var name = FullName(type["name"].Text() ?? "", type["namespace"].Text() ?? space);
        _defined.Add(name);
        _flaws.AddRange(FlawsOf(name, type));
        space = name[..Math.Max(name.LastIndexOf('.'), 0)];
        var aliases = type["aliases"].Items().Select(alias => FullName(alias.Text() ?? "", space)).ToArray();
        _aliases.UnionWith(aliases.Select(alias => (name, alias)));
        copy.Remove("namespace");
        (copy["name"], copy["aliases"]) = (name, string.Join(' ', aliases));
        foreach (var (field, copied) in type["fields"].Items().Zip(copy["fields"].Items()))
        {
            copied["type"] = Qualified(field["type"], space);
        }

        return copy;
    }
}
