using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Turns a valid Avro schema into its codec.</summary>
internal sealed class AvroCompiler
{
    private readonly Dictionary<string, Compiled> _named = [];

    /// <summary>Writes a field's default, which a schema gives as a value of the underlying type, not of the logical type.</summary>
    private delegate void DefaultWriter(WireOutput output, JsonNode? value, Budget budget);

    public static Codec Compile(string schema, IEnumerable<Import> imports)
    {
        var compiler = new AvroCompiler();
        foreach (var import in imports) compiler.Compile(JsonTrees.Parse(import.Schema), "");
        return compiler.Compile(JsonTrees.Parse(schema), "").Codec;
    }

    private static string FullName(string name, string enclosingNamespace) =>
        enclosingNamespace.Length == 0 || name.Contains('.', StringComparison.Ordinal) ? name : $"{enclosingNamespace}.{name}";

    private static Compiled Scalar(Codec codec) => new(codec, (output, value, _) => codec.Put(
        output, codec.Type.Kind == DataKind.Bytes ? Encoding.Latin1.GetBytes(value.Text() ?? "") : RowJson.FromNode(codec.Type, value)));

    private static Compiled Collection(Codec codec, Compiled item) => new(codec, (output, value, budget) =>
    {
        var entries = value as JsonObject ?? (value as JsonArray ?? []).Select(each => KeyValuePair.Create("", each));
        foreach (var (key, each) in entries)
        {
            output.ZigZag(1);
            if (value is JsonObject) AvroCodecs.Primitives["string"].Write(output, key);
            item.WriteDefault(output, each, budget);
        }

        output.ZigZag(0);
    });

    private Compiled Compile(JsonNode? node, string enclosingNamespace)
    {
        if (node is JsonArray union) return Union([.. union.Select(branch => Compile(branch, enclosingNamespace))]);
        if (node is not JsonObject type)
        {
            return AvroCodecs.Primitives.TryGetValue(node.Text()!, out var codec)
                ? Scalar(codec)
                : _named[FullName(node.Text()!, enclosingNamespace)];
        }

        var (kind, logical) = (type["type"].Text(), type["logicalType"].Text());
        var name = kind is "record" or "error" or "enum" or "fixed"
            ? FullName(type["name"].Text()!, type["namespace"].Text() ?? enclosingNamespace)
            : null;
        var raw = kind switch
        {
            "record" or "error" => Record(name!, [.. type["fields"].Items().Cast<JsonObject>()]),
            "enum" => Scalar(AvroCodecs.Enum([.. type["symbols"].Items().Select(symbol => symbol.Text()!)])),
            "fixed" => Scalar(AvroCodecs.Fixed(LogicalType.NumberOf(type["size"]), logical == "decimal")),
            "array" when Compile(type["items"], enclosingNamespace) is var item => Collection(AvroCodecs.Array(item.Codec), item),
            "map" when Compile(type["values"], enclosingNamespace) is var item => Collection(AvroCodecs.Map(item.Codec), item),
            _ => Compile(type["type"], enclosingNamespace),
        };

        // Avro defines no other logical type on strings, and requires readers to ignore undefined ones.
        if (kind == "string" && logical != "uuid") logical = null;
        var other = (type[LogicalType.TypeProperty] ?? type["connect.name"] ?? type["connect.type"]).Text() ?? name;
        var found = LogicalType.Find(logical, raw.Codec.Type, LogicalType.NumberOf(type["precision"]), LogicalType.NumberOf(type["scale"]))
            ?? LogicalType.Find(other, raw.Codec.Type, type["connect.parameters"] as JsonObject);
        var compiled = raw with { Codec = raw.Codec.As(found) };
        return name is null ? compiled : _named[name] = compiled;
    }

    private static Compiled Union(Compiled[] branches) =>
        new(AvroCodecs.Union([.. branches.Select(branch => branch.Codec)]), (output, value, budget) =>
        {
            var index = Array.FindIndex(branches, branch => branch.Codec == AvroCodecs.Null == value is null);
            output.ZigZag(index >= 0 ? index : throw new FormatException("the default fits no branch of the union"));
            branches[index].WriteDefault(output, value, budget);
        });

    private Compiled Record(string name, JsonObject[] fields)
    {
        // Until the record is complete, a use of its name is a recursion.
        _named[name] = new(
            Codec.AsJson(() => _named[name].Codec), (output, value, budget) => _named[name].WriteDefault(output, value, budget));
        Compiled[] types = [.. fields.Select(field => Compile(field["type"], name[..Math.Max(name.LastIndexOf('.'), 0)]))];
        var members = fields.Zip(types, (field, type) => new AvroCodecs.Field(
            field[LogicalType.NameProperty].Text() ?? field["name"].Text()!,
            type.Codec,
            field.ContainsKey("default") ? output => type.WriteDefault(output, field["default"], Budget.ForSchema()) : null));
        return new(AvroCodecs.Record(name, [.. members]), (output, value, budget) =>
        {
            budget.Enter(fields.Length);
            foreach (var (field, type) in fields.Zip(types))
            {
                var given = value is JsonObject row && row.TryGetPropertyValue(field["name"].Text()!, out var own) ? own : field["default"];
                type.WriteDefault(output, given, budget);
            }

            budget.Leave(value);
        });
    }

    private sealed record Compiled(Codec Codec, DefaultWriter WriteDefault);
}
