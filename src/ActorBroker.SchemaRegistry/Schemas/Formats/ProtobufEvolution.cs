using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Label;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Checks the rules of "Updating a Message Type" in Protobuf's guide. The package and the messages must also remain, because
/// records refer to them.</summary>
internal sealed class ProtobufEvolution(ProtobufSchema reader, ProtobufSchema writer, ComparisonBudget effort)
{
    private readonly Queue<(string Read, string Written)> _pairsToCompare = [];
    private readonly HashSet<(string Read, string Written)> _moved = [];

    public string? FindProblem()
    {
        // MainFile is a schema's own file, as opposed to its imports.
        if (reader.MainFile.Package != writer.MainFile.Package)
        {
            return $"the package is '{reader.MainFile.Package}', and '{writer.MainFile.Package}' is written";
        }

        foreach (var (name, (_, isOwn)) in writer.Messages.Where(each => each.Value.Message.Options?.MapEntry != true))
        {
            if (isOwn || reader.Messages.ContainsKey(name)) _pairsToCompare.Enqueue((name, name));
        }

        while (_pairsToCompare.TryDequeue(out var pair))
        {
            var written = writer.Messages[pair.Written].Message;
            var problem = reader.Messages.TryGetValue(pair.Read, out var read) ? Compare(read.Message, written) : "it is missing";
            if (problem is not null) return $"message {pair.Written[1..]}: {problem}";
        }

        return null;
    }

    /// <summary>Returns null outside a oneof, and for the synthetic oneof of a proto3 <c>optional</c> field.</summary>
    private static int? OneofOf(FieldDescriptorProto field) =>
        field.ShouldSerializeOneofIndex() && !field.Proto3Optional ? field.OneofIndex : null;

    /// <summary>Returns the same text for wire-compatible types.</summary>
    private static string KindOf(FieldDescriptorProto field) => field.type switch
    {
        TypeInt32 or TypeInt64 or TypeUint32 or TypeUint64 or TypeBool or TypeEnum => "int, uint, bool or enum",
        TypeSint32 or TypeSint64 => "sint",
        TypeString or TypeBytes => "string or bytes",
        TypeFixed32 or TypeSfixed32 => "fixed32",
        TypeFixed64 or TypeSfixed64 => "fixed64",
        TypeFloat => "float",
        TypeDouble => "double",
        TypeGroup => $"group {field.TypeName}",
        _ => field.TypeName,
    };

    private static string KindOf(FieldDescriptorProto field, ProtobufSchema schema) =>
        EntryOf(field, schema) is var (key, value) ? $"map from {KindOf(key)} to {KindOf(value)}" : KindOf(field);

    private static (FieldDescriptorProto Key, FieldDescriptorProto Value)? EntryOf(FieldDescriptorProto field, ProtobufSchema schema) =>
        schema.Messages.GetValueOrDefault(field.TypeName).Message is { Options.MapEntry: true, Fields: [var key, var value] }
            ? (key, value)
            : null;

    private bool MatchTypes(FieldDescriptorProto read, FieldDescriptorProto written) =>
        (EntryOf(read, reader), EntryOf(written, writer)) switch
        {
            (null, null) => MatchKinds(read, written),
            ({ } known, { } sent) => MatchKinds(known.Key, sent.Key) && MatchKinds(known.Value, sent.Value),
            _ => false,
        };

    /// <summary>Messages whose names differ only in the package match, and are queued for a comparison of their fields.</summary>
    private bool MatchKinds(FieldDescriptorProto read, FieldDescriptorProto written)
    {
        if (KindOf(read) == KindOf(written)) return true;
        var isMoved = read.type == written.type
            && reader.LocalNameOf(read.TypeName) is { } name && name == writer.LocalNameOf(written.TypeName);
        if (isMoved && _moved.Add((read.TypeName, written.TypeName))) _pairsToCompare.Enqueue((read.TypeName, written.TypeName));
        return isMoved;
    }

    private string? Compare(DescriptorProto read, DescriptorProto written)
    {
        var (known, sent) = (read.Fields.ToDictionary(field => field.Number), written.Fields.ToDictionary(field => field.Number));
        foreach (var number in known.Keys.Union(sent.Keys))
        {
            effort.Spend();
            var (now, then) = (known.GetValueOrDefault(number), sent.GetValueOrDefault(number));
            if (Compare(now, then) is { } problem) return $"field {(now ?? then)!.Name} = {number} {problem}";
        }

        // A oneof keeps only one of several fields that the writer may set together.
        var joined = read.Fields.Where(field => OneofOf(field) is not null && sent.ContainsKey(field.Number)).GroupBy(OneofOf)
            .FirstOrDefault(oneof => oneof.DistinctBy(field => OneofOf(sent[field.Number]) ?? -field.Number).Count() > 1);
        return joined is null
            ? null
            : $"fields {string.Join(", ", joined.Select(field => field.Name))} are in a oneof, and may be written together";
    }

    private string? Compare(FieldDescriptorProto? read, FieldDescriptorProto? written) => (read, written) switch
    {
        ({ label: LabelRequired }, not { label: LabelRequired }) => "is required, and not always written",
        (_, null) => null,
        (null, _) => written.label == LabelRequired ? "is required, and missing" : OneofOf(written) is null ? null
            : "is missing in its oneof",
        _ when !MatchTypes(read, written) => $"is read as {KindOf(read, reader)}, and written as {KindOf(written, writer)}",
        _ when read.label == LabelRepeated != (written.label == LabelRepeated)
            && read.type is not (TypeString or TypeBytes or TypeMessage) => "is repeated on one side only",
        _ => null,
    };
}
