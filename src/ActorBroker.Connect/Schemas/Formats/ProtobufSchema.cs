extern alias Proto;

using System.Buffers.Text;
using Proto::Google.Protobuf.Reflection;

namespace ActorBroker.Connect.Schemas.Formats;

/// <summary>A .proto as text, or its descriptor in base64, as serializers outside of Java send it.</summary>
/// <remarks>The parser has no import path, and so opens no file: it knows the references, and Google's well-known types.</remarks>
internal sealed class ProtobufSchema : IParsedSchema
{
    public const string Type = "PROTOBUF";
    private const string OwnName = "default";

    /// <summary>A name is looked for along every way through them.</summary>
    private const int PublicImportsMax = 16;
    private readonly FileDescriptorSet _files = new();
    private int _publicImports;

    public ProtobufSchema(string text, IEnumerable<Import> imports)
    {
        foreach (var import in imports.Where(import => !IsKnown(import.Name))) Add(import.Name, import.Schema);
        if (IsKnown(OwnName)) throw new FormatException($"a reference is called {OwnName}, as the schema itself is. Give it the name of its file.");
        Own = Add(OwnName, text);
        if (!Base64.IsValid(text)) _files.Process();
        ThrowAtError();

        Serialized = Base64.IsValid(text) ? text : Serialize(Own);
        foreach (var file in _files.Files) Collect(file.MessageTypes, file.EnumTypes, string.IsNullOrEmpty(file.Package) ? "" : $".{file.Package}", file == Own);
        Canonical = Serialize(Own);
    }

    public string Canonical { get; }

    /// <summary>Its descriptor in base64.</summary>
    public string Serialized { get; }

    public FileDescriptorProto Own { get; }

    /// <summary>By their full names, with those that are imported.</summary>
    public Dictionary<string, (DescriptorProto Message, bool IsOwn)> Messages { get; } = [];

    /// <inheritdoc cref="Messages"/>
    public Dictionary<string, EnumDescriptorProto> Enums { get; } = [];

    public string? FindProblemReading(IParsedSchema writer, Effort effort) => new ProtobufEvolution(this, (ProtobufSchema)writer, effort).FindProblem();

    private static string Serialize(FileDescriptorProto file)
    {
        using var bytes = new MemoryStream();
        FileDescriptorSet.Serializer.Serialize(bytes, file);
        return Convert.ToBase64String(bytes.ToArray());
    }

    /// <summary>It was added before, or is built in.</summary>
    private bool IsKnown(string name) => _files.Add(name, includeInOutput: false);

    /// <summary>A file imports only what was there before it: there are no circles.</summary>
    private FileDescriptorProto Add(string name, string schema)
    {
        if (Base64.IsValid(schema))
        {
            var file = FileDescriptorSet.Serializer.Deserialize<FileDescriptorProto>((ReadOnlyMemory<byte>)Convert.FromBase64String(schema));
            file.Name = name;
            _files.Files.Add(file);
            return file;
        }

        var text = new ProtoText(schema);
        ProtoText.Limit(_publicImports += text.Imports.Count(import => import.IsPublic), PublicImportsMax, "public imports");
        if (text.Imports.Find(import => import.Name.AsSpan().ContainsAny('\\', '"', '\'') || !IsKnown(import.Name)).Name is { } missing)
        {
            throw new FormatException($"it imports {missing}, which is none of its references. No file is read: register it, and name it in references.");
        }

        _files.Add(name, includeInOutput: true, new StringReader(text.Safe));
        ThrowAtError();
        return _files.Files[^1];
    }

    private void ThrowAtError()
    {
        if (Array.Find(_files.GetErrors(), error => error.IsError) is { } first)
        {
            throw new FormatException($"line {first.LineNumber}{(first.File == OwnName ? "" : $" of {first.File}")}: {first.Message}");
        }
    }

    /// <summary>Names for JSON that follow from those of the fields are taken out: some compilers write them, and some do not.</summary>
    private void Collect(List<DescriptorProto> messages, List<EnumDescriptorProto> enums, string scope, bool isOwn)
    {
        enums.ForEach(each => Enums[$"{scope}.{each.Name}"] = each);
        foreach (var message in messages)
        {
            var name = $"{scope}.{message.Name}";
            ProtoText.Limit(name.Length, ProtoText.NameLettersMax, "characters in the full name of a message");
            if (!Messages.TryAdd(name, (message, isOwn))) throw new FormatException($"message {name[1..]} is there twice. Rename one.");
            if (message.Fields.DistinctBy(field => field.Number).Count() < message.Fields.Count) throw new FormatException($"two fields of {name[1..]} have one number. Change one.");
            foreach (var field in message.Fields.Where(field => field.JsonName == JsonNameOf(field.Name))) field.ResetJsonName();
            Collect(message.NestedTypes, message.EnumTypes, name, isOwn);
        }

        static string JsonNameOf(string name) => string.Concat(name.Split('_').Select((word, i) => i == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
    }
}
