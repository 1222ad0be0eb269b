using System.Buffers.Binary;
using System.Text;
using ActorBroker.Connect.Schemas.Formats;

namespace ActorBroker.Connect.Schemas;

/// <summary>Shows people what serializers have written with one schema of the registry: a zero, the schema's id in four bytes, and the data.</summary>
/// <remarks>Any thread. The bytes may be anybody's: nothing is allocated by a length that they claim, and depth and work have limits.</remarks>
public sealed class PayloadDecoder
{
    private const int PrefixBytes = 5;
    private readonly IParsedSchema _schema;

    internal PayloadDecoder(string schemaType, IParsedSchema schema) => (SchemaType, _schema) = (schemaType, schema);

    /// <summary><c>AVRO</c>, <c>PROTOBUF</c> or <c>JSON</c>.</summary>
    public string SchemaType { get; }

    /// <returns>Null: it does not begin as those do that have a schema.</returns>
    public static int? SchemaIdOf(ReadOnlySpan<byte> payload) =>
        payload is [0, ..] && payload.Length >= PrefixBytes && BinaryPrimitives.ReadInt32BigEndian(payload[1..]) is > 0 and var id ? id : null;

    /// <param name="payload">With its first five bytes.</param>
    /// <param name="bytesMax">About so long the JSON gets; then it ends, wherever it is.</param>
    /// <exception cref="FormatException">It is not what the schema describes.</exception>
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
