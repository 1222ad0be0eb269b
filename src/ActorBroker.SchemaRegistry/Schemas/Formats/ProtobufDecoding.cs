using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf.Reflection;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Converts Protobuf's binary encoding to JSON, with the field names of the .proto. A map becomes a list of entries, bytes become
/// base64, and an unknown field is named by its number.</summary>
internal sealed class ProtobufDecoding(ProtobufSchema schema, BoundedJson json)
{
    /// <summary>The limit for a whole payload. Values are collected before they are written, because those of a repeated field need not be
    /// adjacent.</summary>
    private const int ValuesMax = 200_000;
    private int _values;

    private enum WireType
    {
        Varint = 0,
        Fixed64 = 1,
        Sized = 2,
        Fixed32 = 5,
    }

    /// <param name="bytes">The payload, beginning with the message indexes.</param>
    /// <exception cref="FormatException">The bytes do not match the schema.</exception>
    public static void Write(ProtobufSchema schema, WireBytes bytes, BoundedJson json) =>
        new ProtobufDecoding(schema, json).WriteMessage(schema.Messages[schema.Indexes.ReadName(bytes)].Message, bytes);

    /// <summary>Whether the message declares each of these fields, with the wire type that the field has.</summary>
    public static bool Matches(DescriptorProto message, ReadOnlyMemory<byte> fields)
    {
        for (var bytes = new WireBytes(fields); !bytes.IsEmpty;)
        {
            var tag = bytes.Varint();
            var type = Read((WireType)(tag & 7), bytes).Type;
            if (message.Fields.Find(each => (ulong)each.Number == tag >> 3) is not { } field) return false;
            var isPacked = type == WireType.Sized && field.label == FieldDescriptorProto.Label.LabelRepeated;
            if (type != WireTypeOf(field.type) && !isPacked) return false;
        }

        return true;
    }

    private static Value Read(WireType type, WireBytes bytes) => type switch
    {
        WireType.Varint => new(type, bytes.Varint()),
        WireType.Fixed64 => new(type, BinaryPrimitives.ReadUInt64LittleEndian(bytes.Take(sizeof(ulong)).Span)),
        WireType.Fixed32 => new(type, BinaryPrimitives.ReadUInt32LittleEndian(bytes.Take(sizeof(uint)).Span)),
        WireType.Sized => new(type, 0, bytes.Take((long)bytes.Varint())),
        _ => throw new FormatException($"It does not match its schema, or has groups: wire type {(int)type}."),
    };

    private static WireType WireTypeOf(ProtoType? type) => type switch
    {
        ProtoType.TypeDouble or ProtoType.TypeFixed64 or ProtoType.TypeSfixed64 => WireType.Fixed64,
        ProtoType.TypeFloat or ProtoType.TypeFixed32 or ProtoType.TypeSfixed32 => WireType.Fixed32,
        ProtoType.TypeString or ProtoType.TypeBytes or ProtoType.TypeMessage or null => WireType.Sized,
        _ => WireType.Varint,
    };

    /// <summary>Expands a packed repeated field.</summary>
    private static IEnumerable<Value> Unpacked(Value value, WireType wanted)
    {
        if (value.Type != WireType.Sized || wanted == WireType.Sized)
        {
            yield return value;
            yield break;
        }

        for (var bytes = new WireBytes(value.Bytes); !bytes.IsEmpty;) yield return Read(wanted, bytes);
    }

    private void WriteMessage(DescriptorProto message, WireBytes bytes)
    {
        json.RequireDepth();
        List<(ulong Number, Value Value)> values = [];
        while (!bytes.IsEmpty)
        {
            if (++_values > ValuesMax) throw new FormatException($"It has more than {ValuesMax} values.");
            var tag = bytes.Varint();
            values.Add((tag >> 3, Read((WireType)(tag & 7), bytes)));
        }

        json.Writer.WriteStartObject();
        foreach (var given in values.GroupBy(each => each.Number, each => each.Value).TakeWhile(_ => !json.IsFull))
        {
            var field = message.Fields.Find(each => (ulong)each.Number == given.Key);
            json.Writer.WritePropertyName(field?.Name ?? given.Key.ToString(CultureInfo.InvariantCulture));
            if (field?.label != FieldDescriptorProto.Label.LabelRepeated)
            {
                WriteValue(field, given.Last());
                continue;
            }

            json.Writer.WriteStartArray();
            foreach (var item in given.SelectMany(value => Unpacked(value, WireTypeOf(field.type))).TakeWhile(_ => !json.IsFull))
            {
                WriteValue(field, item);
            }

            json.EndArray();
        }

        json.EndObject();
    }

    private void WriteValue(FieldDescriptorProto? field, Value value)
    {
        var (type, number) = (field is not null && WireTypeOf(field.type) == value.Type ? field.type : default(ProtoType?), value.Number);
        switch (type)
        {
            case ProtoType.TypeMessage when schema.Messages.TryGetValue(field!.TypeName, out var inner):
                WriteMessage(inner.Message, new WireBytes(value.Bytes));
                break;
            case ProtoType.TypeEnum
                when schema.Enums.GetValueOrDefault(field!.TypeName)?.Values.Find(each => each.Number == (int)number) is { } symbol:
                json.Writer.WriteStringValue(symbol.Name);
                break;
            case ProtoType.TypeString:
                json.Writer.WriteStringValue(json.TextOf(value.Bytes.Span));
                break;
            case ProtoType.TypeBool:
                json.Writer.WriteBooleanValue(number != 0);
                break;
            case ProtoType.TypeDouble:
                json.WriteNumber(BitConverter.UInt64BitsToDouble(number));
                break;
            case ProtoType.TypeFloat:
                json.WriteNumber(BitConverter.UInt32BitsToSingle((uint)number));
                break;
            case ProtoType.TypeInt32 or ProtoType.TypeSfixed32 or ProtoType.TypeEnum:
                json.Writer.WriteNumberValue((int)number);
                break;
            case ProtoType.TypeInt64 or ProtoType.TypeSfixed64:
                json.Writer.WriteNumberValue((long)number);
                break;
            case ProtoType.TypeSint32 or ProtoType.TypeSint64:
                json.Writer.WriteNumberValue((long)(number >> 1) ^ -(long)(number & 1));
                break;
            default:
                if (value.Type == WireType.Sized) json.WriteBytes(value.Bytes.Span);
                else json.Writer.WriteNumberValue(number);
                break;
        }
    }

    private readonly record struct Value(WireType Type, ulong Number, ReadOnlyMemory<byte> Bytes = default);
}
