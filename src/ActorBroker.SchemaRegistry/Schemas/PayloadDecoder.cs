using System.Buffers.Binary;
using System.Text;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Schemas;

/// <summary>Decodes payloads of one registered schema for display. The wire format is a zero byte, a four-byte schema ID, and the
/// data.</summary>
/// <remarks>Thread-safe. Safe for untrusted input: no allocation depends on a declared length, and depth and work are limited.</remarks>
internal sealed class PayloadDecoder
{
    private const int PrefixBytes = 5;
    private readonly IParsedSchema _schema;

    internal PayloadDecoder(string schemaType, IParsedSchema schema) => (SchemaType, _schema) = (schemaType, schema);

    /// <summary><c>AVRO</c>, <c>PROTOBUF</c> or <c>JSON</c>.</summary>
    public string SchemaType { get; }

    /// <returns>The schema ID; null if the payload lacks the wire format's prefix.</returns>
    public static int? SchemaIdOf(ReadOnlySpan<byte> payload) =>
        payload is [0, ..] && payload.Length >= PrefixBytes && BinaryPrimitives.ReadInt32BigEndian(payload[1..]) is > 0 and var id
            ? id
            : null;

    /// <param name="payload">The key or value, including its five-byte prefix.</param>
    /// <param name="bytesMax">The JSON is truncated at about this length.</param>
    /// <exception cref="FormatException">The payload does not match the schema.</exception>
    public (string Json, bool IsCut) Decode(ReadOnlyMemory<byte> payload, int bytesMax)
    {
        var data = payload[PrefixBytes..];
        if (_schema is JsonSchema) return (Encoding.UTF8.GetString(data.Span[..Math.Min(data.Length, bytesMax)]), data.Length > bytesMax);

        using var json = new BoundedJson(bytesMax);
        if (_schema is AvroSchema avro) AvroDecoding.Write(avro.Root, new WireBytes(data), json);
        else ProtobufDecoding.Write((ProtobufSchema)_schema, new WireBytes(data), json);
        return (json.ToString(), json.IsFull);
    }
}
