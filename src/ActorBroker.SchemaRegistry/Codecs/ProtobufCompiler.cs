using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Label;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Codecs;

/// <summary>Turns a message of a valid Protobuf schema into its codec.</summary>
internal sealed class ProtobufCompiler(ProtobufSchema schema)
{
    private const string Google = ".google.protobuf.";
    private readonly Dictionary<string, Codec> _named = [];
    private readonly Budget _budget = Budget.ForSchema();

    /// <param name="name">The full name, with a leading dot.</param>
    public Codec Compile(string name)
    {
        if (_named.TryGetValue(name, out var known)) return known;

        // Until the message is complete, a use of its name is a recursion.
        _named[name] = Codec.AsJson(() => _named[name]) with { WriteNull = output => _named[name].Put(output, null) };
        var message = Message(name, null);
        return _named[name] = (name.StartsWith(Google, StringComparison.Ordinal) ? name[Google.Length..] : "", message.Type.Fields) switch
        {
            ("Value", { Count: 6 }) => ProtobufStruct.Value(message),
            ("Struct" or [.., 'V', 'a', 'l', 'u', 'e'], [_]) => ProtobufTypes.Unwrapped(message),
            _ when name.EndsWith(".VariableScaleDecimal", StringComparison.Ordinal) =>
                message.As(LogicalType.Find("io.debezium.data.VariableScaleDecimal", message.Type)),
            _ => message,
        };
    }

    private DescriptorProto Find(string name) => schema.Messages.GetValueOrDefault(name).Message
        ?? throw new FormatException($"the schema uses the message {name}, which is in none of its references");

    /// <param name="inherited">The parameters of the field that this message is a wrapper for.</param>
    private Codec Message(string name, Dictionary<string, string>? inherited)
    {
        var message = Find(name);
        _budget.Enter(message.Fields.Count);
        var fields = message.Fields.Select(field => Field(field, schema.SyntaxOf(name), message.Options?.MapEntry == true, inherited));
        return _budget.Leave(new ProtobufMessage([.. fields]).ToCodec(name[1..]));
    }

    private ProtobufField Field(FieldDescriptorProto field, string syntax, bool isInMap, Dictionary<string, string>? inherited)
    {
        var parameters = inherited ?? ConfluentProtos.ParametersOf(field);
        var (wire, item) = field.type switch
        {
            TypeMessage => (WireType.Sized, MessageOf(field.TypeName, parameters)),
            TypeEnum => (WireType.Varint, ProtobufTypes.Enum(
                schema.Enums.GetValueOrDefault(field.TypeName)?.Values.ConvertAll(each => (each.Name, each.Number)) ?? [])),
            _ => ProtobufTypes.Scalar(field.type),
        };
        var logical = parameters.GetValueOrDefault(LogicalType.TypeProperty) ?? parameters.GetValueOrDefault("connect.type");
        item = item.As(LogicalType.Find(logical, item.Type));
        var name = parameters.TryGetValue(LogicalType.NameProperty, out var original) ? Uri.UnescapeDataString(original) : field.Name;
        var (isRepeated, isMessage) = (field.label == LabelRepeated, field.type == TypeMessage);
        var isMap = isRepeated && schema.Messages.GetValueOrDefault(field.TypeName).Message?.Options?.MapEntry == true;
        return new(name, field.Number, wire, item)
        {
            IsRepeated = isRepeated,
            IsMessage = isMessage,
            IsPacked = wire != WireType.Sized
                && (field.Options?.ShouldSerializePacked() == true ? field.Options.Packed : syntax != "proto2"),
            HasPresence = !isRepeated
                && (isMessage || field.Proto3Optional || field.ShouldSerializeOneofIndex() || (syntax != "proto3" && !isInMap)),
            IsRequired = field.label == LabelRequired || parameters.ContainsKey(ProtobufSchemaWriter.Required),
            Oneof = field.ShouldSerializeOneofIndex() && !field.Proto3Optional ? field.OneofIndex : null,
            Default = DefaultOf(field, item.Type),
            Map = isMap && item.Type.Fields is [var key, var value] ? LogicalType.Map(key.Type, value.Type) : null,
        };
    }

    private static object? DefaultOf(FieldDescriptorProto field, DataType type) => field switch
    {
        _ when !field.ShouldSerializeDefaultValue() || field.ShouldSerializeOneofIndex() || field.type == TypeBytes => null,
        { type: TypeFloat or TypeDouble, DefaultValue: "inf" or "-inf" } => RowJson.Parse(type, field.DefaultValue + "inity"),
        _ => RowJson.Parse(type, field.DefaultValue),
    };

    private Codec MessageOf(string name, Dictionary<string, string> parameters)
    {
        if (ProtobufTypes.WellKnown(name, parameters) is { } known) return known;
        var isWrapper = parameters.ContainsKey(ProtobufSchemaWriter.Wrapped) && Find(name) is { Fields.Count: 1, Name: var own }
            && (own.StartsWith(ProtobufSchemaWriter.ListPrefix, StringComparison.Ordinal)
                || own.StartsWith(ProtobufSchemaWriter.ItemPrefix, StringComparison.Ordinal));
        return isWrapper ? ProtobufTypes.Unwrapped(Message(name, parameters)) : Compile(name);
    }
}
