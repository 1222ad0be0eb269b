using Google.Protobuf;

namespace ActorBroker.Ingest.Otlp;

/// <summary>A field of a Protobuf message that is not parsed as a whole.</summary>
/// <param name="Bytes">The content of a string or a message.</param>
/// <param name="Varint">The value of an integer or a boolean.</param>
internal readonly record struct WireField(int Number, ArraySegment<byte> Bytes, ulong Varint)
{
    /// <summary>The fields that have a length or are varints.</summary>
    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    public static IEnumerable<WireField> Of(ArraySegment<byte> message)
    {
        using var input = new CodedInputStream(message.Array, message.Offset, message.Count);
        while (input.ReadTag() is not 0 and var tag)
        {
            var (number, type, start) = (WireFormat.GetTagFieldNumber(tag), WireFormat.GetTagWireType(tag), (int)input.Position);
            if (type == WireFormat.WireType.Varint)
            {
                yield return new(number, ArraySegment<byte>.Empty, input.ReadUInt64());
                continue;
            }

            input.SkipLastField();
            if (type != WireFormat.WireType.LengthDelimited) continue;

            // The content follows its length, whose last byte is the first without the high bit.
            start += message.Array.AsSpan(start).IndexOfAnyInRange((byte)0, (byte)0x7f) + 1;
            yield return new(number, new(message.Array!, start, (int)input.Position - start), 0);
        }
    }

    /// <summary>The elements of a repeated field.</summary>
    public static IEnumerable<ArraySegment<byte>> All(ArraySegment<byte> message, int number) =>
        from each in Of(message) where each.Number == number select each.Bytes;

    /// <returns>The last field with that number, or an empty one.</returns>
    public static WireField Find(ArraySegment<byte> message, int number) =>
        Of(message).LastOrDefault(each => each.Number == number, new(number, ArraySegment<byte>.Empty, 0));
}
