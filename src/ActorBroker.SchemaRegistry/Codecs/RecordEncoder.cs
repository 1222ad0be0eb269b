using System.Buffers.Binary;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Writes values of one schema in Confluent's wire format: a zero, the schema ID in four bytes, and the data.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class RecordEncoder(int schemaId, DataType type, Action<WireOutput, object?> write)
{
    private const int KeptBytesMax = 64 * ByteSizes.KiB;
    private WireOutput _output = new();

    public int SchemaId => schemaId;

    public DataType Type => type;

    /// <exception cref="FormatException">The value does not fit the schema.</exception>
    public byte[] Encode(object? value)
    {
        _output.Length = 0;
        _output.Varint(0);
        BinaryPrimitives.WriteInt32BigEndian(_output.Next(sizeof(int)), schemaId);
        write(_output, value);
        var bytes = _output.Written.ToArray();
        if (bytes.Length > KeptBytesMax) _output = new();
        return bytes;
    }

    /// <inheritdoc cref="Encode"/>
    public byte[] EncodeJson(ReadOnlySpan<byte> json) => Encode(RowJson.Read(type, RowJson.ElementOf(json), isInput: true));
}
