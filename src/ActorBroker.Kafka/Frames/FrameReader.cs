using System.Buffers.Binary;

namespace ActorBroker.Kafka.Frames;

/// <summary>The result of checking received bytes for a frame.</summary>
internal enum FrameOutcome
{
    Frame,
    Incomplete,
    NegativeLength,
    TooLarge,
}

/// <summary>Splits a byte stream into frames: a 4-byte big-endian length, followed by that many bytes.</summary>
internal static class FrameReader
{
    public const int LengthBytes = 4;

    /// <summary>Checks whether <paramref name="bytes"/> starts with a complete frame.</summary>
    /// <param name="frameBytesMax">The maximum accepted length.</param>
    /// <param name="length">The declared length; 0 if the length field is incomplete. The frame's content starts at
    /// <see cref="LengthBytes"/>.</param>
    public static FrameOutcome Look(ReadOnlySpan<byte> bytes, int frameBytesMax, out int length)
    {
        length = 0;
        if (bytes.Length < LengthBytes)
        {
            return FrameOutcome.Incomplete;
        }

        length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        return length < 0 ? FrameOutcome.NegativeLength
            : length > frameBytesMax ? FrameOutcome.TooLarge
            : bytes.Length - LengthBytes < length ? FrameOutcome.Incomplete
            : FrameOutcome.Frame;
    }
}
