using System.Buffers.Text;
using Google.Protobuf.Reflection;
using ProtoBuf.Meta;
using Error = ProtoBuf.Reflection.Error;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>A .proto as text, or its descriptor in base64, as serializers outside of Java send it.</summary>
/// <remarks>The parser has no import path, and so opens no file: it knows the references, and Google's and Confluent's types.</remarks>
internal sealed class ProtobufSchema : IParsedSchema
{
    public const string Type = "PROTOBUF";
    private const string MainFileName = "default";

    /// <summary>The parser resolves a name along every path through public imports, so their number must be small.</summary>
    private const int PublicImportsMax = 16;

    /// <summary>The reader of descriptors rethrows an error at every level, which takes about 18 KB of stack each time. Its own limit of
    /// 512 levels would overflow the stack. A text, with its 32 nested brackets, needs fewer than this.</summary>
    private const int DescriptorDepthMax = 48;
    private readonly FileDescriptorSet _files = new();
    private readonly Dictionary<string, FileDescriptorProto> _filesByMessage = [];
    private string _anyContents = "";
    private int _publicImports;

    static ProtobufSchema() => FileDescriptorSet.Serializer.MaxDepth = DescriptorDepthMax;

    public ProtobufSchema(string text, IEnumerable<Import> imports)
    {
        foreach (var import in imports.Where(import => !IsKnown(import.Name))) Add(import.Name, import.Schema);
        if (IsKnown(MainFileName))
        {
            throw new FormatException($"a reference is called {MainFileName}, as the schema itself is. Give it the name of its file.");
        }

        MainFile = Add(MainFileName, text);
        if (!Base64.IsValid(text)) _files.Process();
        ThrowAtError();

        Indexes = new(
            MainFile, Base64.IsValid(text) || _files.GetErrors().Any(error => error.File == MainFileName && IsAboutMapEntry(error)));
        Serialized = Base64.IsValid(text) ? text : Serialize(MainFile);
        foreach (var file in _files.Files) Collect(file.MessageTypes, file.EnumTypes, ScopeOf(file), file);
        foreach (var (file, field) in _files.Files.SelectMany(file => file.Extensions, (file, field) => (file, field)))
        {
            Extensions[(field.Extendee, field.Number)] = ($"({$"{ScopeOf(file)}.{field.Name}"[1..]})", field);
        }

        Canonical = Serialize(MainFile) + _anyContents;
    }

    public string Canonical { get; }

    /// <summary>The schema's descriptor in base64.</summary>
    public string Serialized { get; }

    /// <summary>The schema's own file, as opposed to the files that it imports.</summary>
    public FileDescriptorProto MainFile { get; }

    public MessageIndexes Indexes { get; }

    /// <summary>Keyed by full name, including imported types. A message has <c>IsOwn</c> set unless it is imported.</summary>
    public Dictionary<string, (DescriptorProto Message, bool IsOwn)> Messages { get; } = [];

    /// <inheritdoc cref="Messages"/>
    public Dictionary<string, EnumDescriptorProto> Enums { get; } = [];

    /// <summary>The extensions at the top of each file, by the message that they extend and their number.</summary>
    public Dictionary<(string, int), (string Name, FieldDescriptorProto Field)> Extensions { get; } = [];

    public string? FindProblemReading(IParsedSchema writer, ComparisonBudget effort) =>
        new ProtobufEvolution(this, (ProtobufSchema)writer, effort).FindProblem();

    public string SyntaxOf(string message) => _filesByMessage[message].Syntax is { Length: > 0 } syntax ? syntax : "proto2";

    /// <summary>A message's name without its package; null if the type is not a known message.</summary>
    public string? LocalNameOf(string type) => _filesByMessage.TryGetValue(type, out var file) ? type[ScopeOf(file).Length..] : null;

    public static string ScopeOf(FileDescriptorProto file) => string.IsNullOrEmpty(file.Package) ? "" : $".{file.Package}";

    /// <summary>A descriptor, or a part of one, in Protobuf's encoding.</summary>
    public static byte[] BytesOf<T>(T descriptor)
    {
        using var bytes = new MemoryStream();
        FileDescriptorSet.Serializer.Serialize(bytes, descriptor);
        return bytes.ToArray();
    }

    private static string Serialize(FileDescriptorProto file) => Convert.ToBase64String(BytesOf(file));

    private static FileDescriptorProto Deserialize(string base64)
    {
        try
        {
            return FileDescriptorSet.Serializer.Deserialize<FileDescriptorProto>((ReadOnlyMemory<byte>)Convert.FromBase64String(base64));
        }
        catch (InvalidOperationException cause) when (cause.Message.Contains(nameof(TypeModel.MaxDepth), StringComparison.Ordinal))
        {
            throw ProtoText.TooMany(DescriptorDepthMax, "nested levels in its descriptor");
        }
    }

    /// <summary>Java's serializer before 7.9 writes a map as a nested message with the <c>map_entry</c> option. The parser reports an error
    /// for that option but still applies it, so the error can be ignored.
    /// </summary>
    private static bool IsAboutMapEntry(Error error) => error.Message.StartsWith("'map_entry' should not", StringComparison.Ordinal);

    /// <summary>Whether the file was added before, or is built in.</summary>
    private bool IsKnown(string name) => _files.Add(name, includeInOutput: false);

    /// <summary>Returns whether an imported file is available, and adds it if it is one of Confluent's standard files. A schema reference
    /// with the same name takes precedence over the standard file.</summary>
    private bool Resolve(string name)
    {
        if (!IsKnown(name) && ConfluentProtos.Files.TryGetValue(name, out var text)) Add(name, text);
        return IsKnown(name);
    }

    /// <summary>A file can import only files that were added before it, which rules out cycles.</summary>
    private FileDescriptorProto Add(string name, string schema)
    {
        if (Base64.IsValid(schema))
        {
            var file = Deserialize(schema);
            file.Name = name;
            _files.Files.Add(file);
            return file;
        }

        var text = new ProtoText(schema);
        ProtoText.Limit(_publicImports += text.Imports.Count(import => import.IsPublic), PublicImportsMax, "public imports");
        if (text.Imports.Find(import => import.Name.AsSpan().ContainsAny('\\', '"', '\'') || !Resolve(import.Name)).Name is { } missing)
        {
            throw new FormatException(
                $"it imports {missing}, which is none of its references. No file is read: register it, and name it in references.");
        }

        if (name == MainFileName) _anyContents = string.Concat(text.AnyContents);
        _files.Add(name, includeInOutput: true, new StringReader(text.Sanitized));
        ThrowAtError();
        return _files.Files[^1];
    }

    private void ThrowAtError()
    {
        if (Array.Find(_files.GetErrors(), error => error.IsError && !IsAboutMapEntry(error)) is { } first)
        {
            throw new FormatException($"line {first.LineNumber}{(first.File == MainFileName ? "" : $" of {first.File}")}: {first.Message}");
        }
    }

    /// <summary>Indexes the types, and removes default JSON names, which only some compilers write.</summary>
    private void Collect(List<DescriptorProto> messages, List<EnumDescriptorProto> enums, string scope, FileDescriptorProto file)
    {
        enums.ForEach(each => Enums[$"{scope}.{each.Name}"] = each);
        foreach (var message in messages)
        {
            var name = $"{scope}.{message.Name}";
            ProtoText.Limit(name.Length, ProtoText.NameLengthMax, "characters in the full name of a message");
            if (!Messages.TryAdd(name, (message, file == MainFile)))
            {
                throw new FormatException($"message {name[1..]} is defined twice. Rename one.");
            }

            if (message.Fields.DistinctBy(field => field.Number).Count() < message.Fields.Count)
            {
                throw new FormatException($"two fields of {name[1..]} have the same number. Change one.");
            }

            foreach (var field in message.Fields.Where(field => field.JsonName == JsonNameOf(field.Name))) field.ResetJsonName();
            _filesByMessage[name] = file;
            Collect(message.NestedTypes, message.EnumTypes, name, file);
        }

        static string JsonNameOf(string name) =>
            string.Concat(
                name.Split('_').Select((word, i) => i == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
    }
}
