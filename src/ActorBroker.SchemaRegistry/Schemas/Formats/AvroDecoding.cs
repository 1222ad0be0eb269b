using System.Buffers.Binary;
using Avro;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Converts Avro's binary encoding to JSON. A union becomes its branch, bytes become base64, and a logical type its underlying
/// type.</summary>
/// <remarks>The library's reader is not used, because it trusts the lengths and the nesting in the data.</remarks>
internal static class AvroDecoding
{
    /// <exception cref="FormatException">The bytes are not what the schema describes.</exception>
    public static void Write(Schema schema, WireBytes bytes, BoundedJson json)
    {
        WriteValue(schema, bytes, json);
        if (!json.IsFull && !bytes.IsEmpty) throw new FormatException("It does not match its schema: bytes are left at its end.");
    }

    private static void WriteValue(Schema schema, WireBytes bytes, BoundedJson json)
    {
        json.RequireDepth();
        switch (schema)
        {
            case RecordSchema record:
                json.Writer.WriteStartObject();
                foreach (var field in record.Fields.TakeWhile(_ => !json.IsFull))
                {
                    json.Writer.WritePropertyName(field.Name);
                    WriteValue(field.Schema, bytes, json);
                }

                json.EndObject();
                break;
            case ArraySchema array:
                json.Writer.WriteStartArray();
                WriteBlocks(bytes, json, () => WriteValue(array.ItemSchema, bytes, json));
                json.EndArray();
                break;
            case MapSchema map:
                json.Writer.WriteStartObject();
                WriteBlocks(bytes, json, () =>
                {
                    json.Writer.WritePropertyName(json.TextOf(bytes.Take(bytes.ZigZag()).Span));
                    WriteValue(map.ValueSchema, bytes, json);
                });
                json.EndObject();
                break;
            case UnionSchema union:
                WriteValue(Choose(union.Schemas, bytes), bytes, json);
                break;
            case EnumSchema symbols:
                json.Writer.WriteStringValue(Choose(symbols.Symbols, bytes));
                break;
            case FixedSchema sized:
                json.WriteBytes(bytes.Take(sized.Size).Span);
                break;
            default:
                WritePrimitive(schema.Tag, bytes, json);
                break;
        }
    }

    private static void WritePrimitive(Schema.Type type, WireBytes bytes, BoundedJson json)
    {
        if (type == Schema.Type.Null) json.Writer.WriteNullValue();
        else if (type == Schema.Type.Boolean) json.Writer.WriteBooleanValue(bytes.Take(1).Span[0] != 0);
        else if (type is Schema.Type.Int or Schema.Type.Long) json.Writer.WriteNumberValue(bytes.ZigZag());
        else if (type == Schema.Type.Float) json.WriteNumber(BinaryPrimitives.ReadSingleLittleEndian(bytes.Take(sizeof(float)).Span));
        else if (type == Schema.Type.Double) json.WriteNumber(BinaryPrimitives.ReadDoubleLittleEndian(bytes.Take(sizeof(double)).Span));
        else if (type == Schema.Type.String) json.Writer.WriteStringValue(json.TextOf(bytes.Take(bytes.ZigZag()).Span));
        else json.WriteBytes(bytes.Take(bytes.ZigZag()).Span);
    }

    /// <summary>Items may take zero bytes, but each adds to the JSON, so the JSON limit ends the loop.</summary>
    private static void WriteBlocks(WireBytes bytes, BoundedJson json, Action writeItem)
    {
        while (!json.IsFull && bytes.ZigZag() is not 0 and var count)
        {
            if (count < 0) bytes.ZigZag();    // the block's size, for readers that skip it
            for (; count != 0 && !json.IsFull; count -= Math.Sign(count)) writeItem();
        }
    }

    private static T Choose<T>(IList<T> choices, WireBytes bytes) => bytes.ZigZag() is var index && index >= 0 && index < choices.Count
        ? choices[(int)index]
        : throw new FormatException($"It does not match its schema: choice {index} of {choices.Count}.");
}
