using Google.Protobuf.Reflection;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>The indexes with which a record selects one of the messages of its Protobuf schema.</summary>
/// <remarks>In a descriptor, the entry type of a map is a nested message, and serializers disagree about whether it takes an index.
/// Serializers that register a descriptor count it. Java's serializer registers .proto text, and counts only the messages that the text
/// declares. Both forms of a schema get the same ID, so records with that ID may use either numbering.
/// </remarks>
/// <param name="countsMapEntries">Whether the client that registered the schema gives map entry types an index.</param>
internal sealed class MessageIndexes(FileDescriptorProto file, bool countsMapEntries)
{
    /// <summary>Deeper than any schema's messages nest.</summary>
    private const int StepsMax = ProtoText.NameLengthMax;

    private const string Variable = "ACTORBROKER_PROTOBUF_INDEXES";

    /// <summary>Whether the operator has declared that all producers number messages like the client that registered the schema.</summary>
    public bool TrustsRegisteredForm { get; set; } = Environment.GetEnvironmentVariable(Variable) == "registered";

    /// <summary>Reads a record's indexes, and leaves <paramref name="bytes"/> at its fields.</summary>
    /// <returns>The full name of the message. If the two numberings select different messages, it is the one that matches the record's
    /// fields.</returns>
    /// <exception cref="FormatException">The indexes select no message, or two that both match.</exception>
    public string ReadName(WireBytes bytes)
    {
        var steps = ReadIndex(bytes);
        if (steps is < 0 or > StepsMax) throw Invalid($"it declares {steps} message indexes");
        Span<long> path = stackalloc long[Math.Max((int)steps, 1)];
        for (var step = 0; step < steps; step++) path[step] = ReadIndex(bytes);

        var expected = Follow(path, countsMapEntries, out var problem);
        if (path.Length > 1 && Follow(path, !countsMapEntries, out _) is { } other && other.Message != expected?.Message)
        {
            if (expected is not { } registered) return other.Name;
            if (!ProtobufDecoding.Matches(other.Message, bytes.Rest)) return registered.Name;
            if (!ProtobufDecoding.Matches(registered.Message, bytes.Rest)) return other.Name;
            if (!TrustsRegisteredForm) throw Ambiguous(registered.Name, other.Name);
        }

        return expected?.Name ?? throw Invalid(problem);
    }

    /// <summary>The full name and the indexes of one of the file's messages.</summary>
    /// <param name="name">With or without the package; null for the first message.</param>
    public (string Name, int[] Path) Find(string? name)
    {
        var scope = ProtobufSchema.ScopeOf(file);
        var all = Below(file.MessageTypes, scope, []).ToList();
        var found = all.Find(each => name is null || each.Name == $".{name}" || each.Name == $"{scope}.{name}");
        return found.Name is not null
            ? found
            : throw new FormatException(
                $"the schema has no message {name}: it has [{string.Join(", ", all.Select(each => each.Name[1..]))}]");
    }

    private static long ReadIndex(WireBytes bytes) =>
        bytes.IsEmpty ? throw Invalid("its message indexes are missing or incomplete") : bytes.ZigZag();

    /// <summary>The usual cause is a producer that writes no indexes, so that its fields are read as indexes.</summary>
    private static FormatException Invalid(string? problem) => new(
        $"It does not match its schema: {problem}; the schema ID must be followed by message indexes, such as the byte 0 for the first "
            + "message.");

    private static FormatException Ambiguous(string registered, string other) => new(
        $"It is either {registered[1..]} or {other[1..]}: Java and .NET number the messages after a map differently, and it matches both. "
            + $"Declare nested messages before their parent's maps. If it is {registered[1..]}, as for the client that registered the "
            + $"schema, set {Variable}=registered in the reader's environment.");

    private static bool IsMapEntry(DescriptorProto message) => message.Options?.MapEntry == true;

    private static DescriptorProto? At(List<DescriptorProto> messages, long index, bool withMapEntries)
    {
        foreach (var message in messages)
        {
            if ((withMapEntries || !IsMapEntry(message)) && index-- == 0) return message;
        }

        return null;
    }

    private IEnumerable<(string Name, int[] Path)> Below(List<DescriptorProto> messages, string scope, int[] path) => messages
        .Where(each => countsMapEntries || !IsMapEntry(each))
        .SelectMany((each, i) => IsMapEntry(each) ? []
            : Below(each.NestedTypes, $"{scope}.{each.Name}", [.. path, i]).Prepend(($"{scope}.{each.Name}", [.. path, i])));

    /// <returns>Null if the path leads to no message, or to a map entry, which is never the type of a record.</returns>
    private (string Name, DescriptorProto Message)? Follow(ReadOnlySpan<long> path, bool withMapEntries, out string? problem)
    {
        problem = null;
        var name = ProtobufSchema.ScopeOf(file);
        DescriptorProto? message = null;
        foreach (var index in path)
        {
            var messages = message?.NestedTypes ?? file.MessageTypes;
            message = At(messages, index, withMapEntries);
            if (message is null || IsMapEntry(message))
            {
                var parent = name == ProtobufSchema.ScopeOf(file) ? "the schema" : name[1..];
                problem = message is not null ? $"message {index} is the entry of a map"
                    : $"the message index {index} selects nothing, because {parent} declares "
                        + (messages.Count == 1 ? "1 message" : $"{messages.Count} messages");
                return null;
            }

            name = $"{name}.{message.Name}";
        }

        return (name, message!);
    }
}
