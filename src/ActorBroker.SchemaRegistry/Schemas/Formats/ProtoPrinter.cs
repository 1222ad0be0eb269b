using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Label;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Prints a descriptor as the text of a .proto, which is what a registry returns however the schema was registered.</summary>
internal sealed class ProtoPrinter(ProtobufSchema schema, ProtoOptions options)
{
    private const string Descriptor = "google/protobuf/descriptor.proto";

    /// <returns>Null if the descriptor has no equivalent text, as with groups and editions.</returns>
    public static string? Print(string descriptor, IReadOnlyList<Import> imports)
    {
        try
        {
            var schema = new ProtobufSchema(descriptor, imports);
            var files = schema.MainFile.Dependencies.Union([Descriptor]).Select(name => $"import {ProtoOptions.Quoted(name)};");
            var imported = new ProtobufSchema($"syntax = \"proto3\"; {string.Concat(files)}", imports);
            var text = string.Join('\n', new ProtoPrinter(schema, new(imported, schema)).File(schema.MainFile)) + "\n";
            // The text is used only if it parses back to as many messages of its own, not counting imported ones.
            return new ProtobufSchema(text, imports).Messages.Count(each => each.Value.IsOwn)
                == schema.Messages.Count(each => each.Value.IsOwn)
                ? text
                : null;
        }
        catch (Exception)
        {
            return null;    // a descriptor is barely validated, and the parser throws many exception types
        }
    }

    private static IEnumerable<string> Block(string head, IEnumerable<string> lines) =>
        [$"{head} {{", .. lines.Select(line => $"  {line}"), "}"];

    private static string Bracketed(IEnumerable<string> options) => string.Join(", ", options) is [_, ..] text ? $" [{text}]" : "";

    private static string Range(string keyword, int first, int last) =>
        first == last ? $"{keyword} {first};" : $"{keyword} {first} to {last};";

    private static string Reserved(string name) => $"reserved {ProtoOptions.Quoted(name)};";

    private static int? OneofOf(FieldDescriptorProto field) =>
        field.ShouldSerializeOneofIndex() && !field.Proto3Optional ? field.OneofIndex : null;

    private static string TypeOf(FieldDescriptorProto field) => field.type switch
    {
        TypeMessage or TypeEnum => field.TypeName,
        TypeGroup => throw new FormatException("groups are not printed"),
        _ => field.type.ToString()["Type".Length..].ToLowerInvariant(),
    };

    private IEnumerable<string> Statements<T>(T? given)
        where T : class => options.Of(given).Select(option => $"option {option};");

    private IEnumerable<string> File(FileDescriptorProto file) =>
    [
        file.Syntax is "" or "proto2" or "proto3"
            ? $"syntax = \"{(file.Syntax == "proto3" ? "proto3" : "proto2")}\";"
            : throw new FormatException("editions are not printed"),
        file.Package.Length > 0 ? $"package {file.Package};\n" : "",
        .. file.Dependencies.Select(
            (name, i) => $"import {(file.PublicDependencies?.Contains(i) == true ? "public " : "")}{ProtoOptions.Quoted(name)};"),
        .. Statements(file.Options),
        .. file.MessageTypes.SelectMany(Message),
        .. file.EnumTypes.SelectMany(Enum),
        .. file.Extensions.SelectMany(Extension),
        .. file.Services.SelectMany(each => Block($"service {each.Name}", [.. Statements(each.Options), .. each.Methods.Select(Method)])),
    ];

    private string Method(MethodDescriptorProto method) =>
        $"rpc {method.Name} ({(method.ClientStreaming ? "stream " : "")}{method.InputType}) " +
        $"returns ({(method.ServerStreaming ? "stream " : "")}{method.OutputType})" +
        (method.Options is null ? ";" : $" {{ {string.Join(' ', Statements(method.Options))} }}");

    private IEnumerable<string> Extension(FieldDescriptorProto field) => Block($"extend {field.Extendee}", [Field(field)]);

    private IEnumerable<string> Enum(EnumDescriptorProto type) => Block($"enum {type.Name}",
    [
        .. Statements(type.Options),
        .. type.Values.Select(value => $"{value.Name} = {value.Number}{Bracketed(options.Of(value.Options))};"),
        .. type.ReservedRanges.Select(range => Range("reserved", range.Start, range.End)),
        .. type.ReservedNames.Select(Reserved),
    ]);

    private IEnumerable<string> Message(DescriptorProto message)
    {
        // Records select a nested message by index, and map entry types count too, so both must keep their order.
        var (lines, nested) = (Statements(message.Options).ToList(), new Queue<DescriptorProto>(message.NestedTypes));
        foreach (var fields in message.Fields.GroupBy(field => OneofOf(field) ?? -field.Number))
        {
            while (EntryOf(fields.First()) is { } entry && nested.Dequeue() is var before && before != entry)
            {
                lines.AddRange(Message(before));
            }

            lines.AddRange(fields.Key >= 0 && message.OneofDecls[fields.Key] is var oneof
                ? Block($"oneof {oneof.Name}", [.. Statements(oneof.Options), .. fields.Select(Field)])
                : fields.Select(Field));
        }

        return Block($"message {message.Name}",
        [
            .. lines, .. nested.SelectMany(Message), .. message.EnumTypes.SelectMany(Enum), .. message.Extensions.SelectMany(Extension),
            .. message.ExtensionRanges.Select(range => Range("extensions", range.Start, range.End - 1)),
            .. message.ReservedRanges.Select(range => Range("reserved", range.Start, range.End - 1)),
            .. message.ReservedNames.Select(Reserved),
        ]);
    }

    private DescriptorProto? EntryOf(FieldDescriptorProto field) =>
        schema.Messages.GetValueOrDefault(field.TypeName).Message is { Options.MapEntry: true } entry ? entry : null;

    private string Field(FieldDescriptorProto field)
    {
        var type = EntryOf(field) is { Fields: [var key, var value] } ? $"map<{TypeOf(key)}, {TypeOf(value)}>" : field.label switch
        {
            LabelRepeated => "repeated ",
            LabelRequired => "required ",
            _ => field.Proto3Optional || (schema.MainFile.Syntax != "proto3" && OneofOf(field) is null) ? "optional " : "",
        } + TypeOf(field);
        var given = options.Of(field.Options);
        if (field.ShouldSerializeJsonName() && field.Extendee.Length == 0)
        {
            given = given.Prepend($"json_name = {ProtoOptions.Quoted(field.JsonName)}");
        }

        if (field.ShouldSerializeDefaultValue())
        {
            var text = field.DefaultValue;
            given = given.Prepend(
                $"default = {field.type switch { TypeString => ProtoOptions.Quoted(text), TypeBytes => $"\"{text}\"", _ => text }}");
        }

        return $"{type} {field.Name} = {field.Number}{Bracketed(given)};";
    }
}
