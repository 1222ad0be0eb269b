using ActorBroker.Registry.Schemas.Formats;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Label;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Validation;

/// <summary>The fields of a Protobuf message, arranged for <see cref="ProtobufValidator"/>.</summary>
internal sealed class ProtobufShape(string name, DescriptorProto message)
{
    private const int DenseNumbersMax = 256;
    private Field?[] _dense = [];
    private Dictionary<int, Field> _all = [];

    public enum Wire
    {
        Varint = 0,
        Fixed64 = 1,
        Sized = 2,
        GroupStart = 3,
        GroupEnd = 4,
        Fixed32 = 5,
    }

    /// <summary>The full name, without a leading dot.</summary>
    public string Name { get; } = name[1..];

    public Field[] Required { get; private set; } = [];

    /// <summary>All messages of a schema and its imports, by full name with a leading dot.</summary>
    public static Dictionary<string, ProtobufShape> Of(ProtobufSchema schema)
    {
        var shapes = schema.Messages.ToDictionary(each => each.Key, each => new ProtobufShape(each.Key, each.Value.Message));
        var extensions = schema.Extensions.ToLookup(each => each.Key.Item1, each => each.Value.Field);
        var enums = schema.Enums.ToDictionary(each => each.Key, each => each.Value.Values.Select(value => value.Number).ToHashSet());
        foreach (var (name, shape) in shapes)
        {
            // In proto3, an enum is open: it may have any number.
            var isClosed = schema.SyntaxOf(name) == "proto2";
            var declared = schema.Messages[name].Message.Fields.Concat(extensions[name]).DistinctBy(field => field.Number);
            shape.Arrange([.. declared.Select(field => new Field(field, shapes, isClosed ? enums : []))]);
        }

        return shapes;
    }

    public Field? Find(int number) => (uint)number < (uint)_dense.Length ? _dense[number] : _all.GetValueOrDefault(number);

    /// <summary>Whether the number is reserved or open to extensions, so that an older class or another file may declare it.</summary>
    public bool AllowsUndeclared(int number, ValidationBudget budget)
    {
        budget.Spend(message.ReservedRanges.Count + message.ExtensionRanges.Count);

        return message.ReservedRanges.Exists(range => number >= range.Start && number < range.End)
            || message.ExtensionRanges.Exists(range => number >= range.Start && number < range.End);
    }

    private void Arrange(Field[] fields)
    {
        _all = fields.ToDictionary(field => field.Number);
        var count = fields.Select(field => field.Number + 1).Where(end => end is > 0 and <= DenseNumbersMax).DefaultIfEmpty().Max();
        _dense = [.. Enumerable.Range(0, count).Select(number => _all.GetValueOrDefault(number))];
        Required = Array.FindAll(fields, field => field.IsRequired);
        for (var i = 0; i < Required.Length; i++) Required[i].RequiredIndex = i;
    }

    public sealed class Field(
        FieldDescriptorProto declared, Dictionary<string, ProtobufShape> shapes, Dictionary<string, HashSet<int>> closedEnums)
    {
        public string Name { get; } = declared.Name;

        public int Number { get; } = declared.Number;

        public bool IsRepeated { get; } = declared.label == LabelRepeated;

        public bool IsRequired { get; } = declared.label == LabelRequired;

        public int RequiredIndex { get; set; } = -1;

        public bool IsString { get; } = declared.type == TypeString;

        public bool IsMessage { get; } = declared.type is TypeMessage or TypeGroup;

        /// <summary>Null for a scalar, and for a message that the schema imports without registering it.</summary>
        public ProtobufShape? Message { get; } = shapes.GetValueOrDefault(declared.TypeName ?? "");

        /// <summary>Null unless the type is a closed enum.</summary>
        public HashSet<int>? Symbols { get; } = closedEnums.GetValueOrDefault(declared.TypeName ?? "");

        public Wire Wire { get; } = declared.type switch
        {
            TypeDouble or TypeFixed64 or TypeSfixed64 => Wire.Fixed64,
            TypeFloat or TypeFixed32 or TypeSfixed32 => Wire.Fixed32,
            TypeString or TypeBytes or TypeMessage => Wire.Sized,
            TypeGroup => Wire.GroupStart,
            _ => Wire.Varint,
        };

        /// <summary>As in the .proto.</summary>
        public string TypeName => string.IsNullOrEmpty(declared.TypeName)
            ? declared.type.ToString().Replace("Type", "", StringComparison.Ordinal).ToLowerInvariant()
            : Mismatch.Printable(declared.TypeName.TrimStart('.'));
    }
}
