using System.Text.RegularExpressions;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Writes the .proto of a row type. Confluent's <c>field_meta</c> option carries what Protobuf's types cannot express.</summary>
internal sealed partial class ProtobufSchemaWriter
{
    /// <summary>Marks a field whose list or items are wrapped in messages, because a repeated field cannot hold nulls.</summary>
    public const string Wrapped = "actorbroker.wrapped";
    public const string Required = "actorbroker.required";
    public const string ListPrefix = "List_", ItemPrefix = "Nullable_";

    private static readonly (string Name, string File)[] Imports =
    [
        ("confluent.field_meta", "confluent/meta.proto"), (".confluent.type.Decimal", "confluent/type/decimal.proto"),
        (".google.protobuf.Timestamp", "google/protobuf/timestamp.proto"), (".google.type.Date", "google/type/date.proto"),
        (".google.type.TimeOfDay", "google/type/timeofday.proto"),
    ];

    private readonly SortedDictionary<string, string> _messages = new(StringComparer.Ordinal);
    private readonly Dictionary<DataType, string> _defined = [];
    private readonly SchemaNames _names = new();

    /// <param name="previous">The subject's latest schema. Its messages are kept, because removing one is incompatible.</param>
    public static string Write(DataType type, string? previous)
    {
        var writer = new ProtobufSchemaWriter();
        var root = writer.Message(type.OrNull(false));
        foreach (Match old in GeneratedMessagePattern().Matches(previous ?? "")) writer._messages.TryAdd(old.Groups[1].Value, old.Value);
        var body = string.Join('\n', writer._messages.OrderBy(each => each.Key != root).Select(each => each.Value));
        var package = string.Join('.', SchemaNames.Qualified(type.Name).Split('.')[..^1]);
        var imports = Imports.Where(each => body.Contains(each.Name, StringComparison.Ordinal))
            .Select(each => $"import \"{each.File}\";\n");
        return $"syntax = \"proto3\";\n{(package.Length > 0 ? $"package {package};\n" : "")}\n{string.Concat(imports)}\n{body}";
    }

    [GeneratedRegex(@"^message (\w+) \{\n(?:  .*;\n)*\}\n", RegexOptions.Multiline)]
    private static partial Regex GeneratedMessagePattern();

    private static bool IsMessage(DataType type) => type.Precision > 0
        || type.Kind is DataKind.Date or DataKind.Time or DataKind.Timestamp or DataKind.TimestampTz or DataKind.Row or DataKind.Array;

    private static bool IsRepeated(DataType type) => type is { Kind: DataKind.Array, IsNullable: false };

    private static List<(string Key, string Value)> ParametersOf(DataType type) => type.Kind switch
    {
        DataKind.Int16 => [("connect.type", "int16")],
        DataKind.Decimal when type.Precision > 0 => [("precision", $"{type.Precision}"), ("scale", $"{type.Scale}")],
        DataKind.Decimal => [(LogicalType.TypeProperty, "decimal")],
        DataKind.Timestamp => [(LogicalType.TypeProperty, "local-date-time")],
        DataKind.Uuid => [(LogicalType.TypeProperty, "uuid")],
        DataKind.Json => [(LogicalType.TypeProperty, LogicalType.Json)],
        DataKind.Array when type.IsNullable || type.Item!.IsNullable || type.Item.Item is not null =>
            [.. ParametersOf(type.Item!).Union([(Wrapped, "true")])],
        DataKind.Array => ParametersOf(type.Item!),
        _ => [],
    };

    private string Message(DataType type)
    {
        if (_defined.TryGetValue(type, out var name)) return name;

        // A capitalized name cannot collide with a keyword or a scalar type.
        name = SchemaNames.Qualified(type.Name).Split('.')[^1];
        name = _defined[type] = _names.Unique(char.ToUpperInvariant(name[0]) + name[1..]);
        var (names, numbers) = (new SchemaNames(ignoresStyle: true), type.Fields.Select(field => field.Number).Append(0).ToHashSet());
        return Define(name, string.Concat(type.Fields.Select((field, position) =>
        {
            var (adjusted, parameters, number) = (names.Field(field.Name), ParametersOf(field.Type), field.Number);
            while (field.Number == 0 && !numbers.Add(number)) number = ++position;
            if (adjusted != field.Name) parameters.Add((LogicalType.NameProperty, Uri.EscapeDataString(field.Name)));
            if (!field.Type.IsNullable && IsMessage(field.Type) && !IsRepeated(field.Type)) parameters.Add((Required, "true"));
            var pairs = string.Join(", ", parameters.Select(each => $"{{ key: \"{each.Key}\", value: \"{each.Value}\" }}"));
            var option = pairs.Length == 0 ? "" : $" [(confluent.field_meta) = {{ params: [{pairs}] }}]";
            return $"  {Labelled(field.Type)} {adjusted} = {number}{option};\n";
        })));
    }

    private string Define(string name, string fields)
    {
        _messages[name] = $"message {name} {{\n{fields}}}\n";
        return name;
    }

    private string Labelled(DataType type) =>
        IsRepeated(type) ? $"repeated {ItemName(type.Item!)}" : type.IsNullable && !IsMessage(type) ? $"optional {Name(type)}" : Name(type);

    private string ItemName(DataType item) =>
        item.IsNullable ? Define(ItemPrefix + Name(item).TrimStart('.').Replace('.', '_'), $"  {Labelled(item)} value = 1;\n") : Name(item);

    private string ListName(string item) => Define(ListPrefix + item.TrimStart('.').Replace('.', '_'), $"  repeated {item} items = 1;\n");

    private string Name(DataType type) => type.Kind switch
    {
        DataKind.Boolean => "bool",
        DataKind.Int16 or DataKind.Int32 => "int32",
        DataKind.Int64 => "int64",
        DataKind.Float32 => "float",
        DataKind.Float64 => "double",
        DataKind.Decimal when type.Precision > 0 => ".confluent.type.Decimal",
        DataKind.Decimal or DataKind.String or DataKind.Uuid or DataKind.Json => "string",
        DataKind.Bytes => "bytes",
        DataKind.Date => ".google.type.Date",
        DataKind.Time => ".google.type.TimeOfDay",
        DataKind.Timestamp or DataKind.TimestampTz => ".google.protobuf.Timestamp",
        DataKind.Array => ListName(ItemName(type.Item!)),
        DataKind.Row => Message(type.OrNull(false)),
    };
}
