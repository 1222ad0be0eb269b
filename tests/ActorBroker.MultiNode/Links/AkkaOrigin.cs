using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorBroker.MultiNode.Links;

/// <summary>Reads a connection's initiator from Akka.Remote's first frame, the association request.</summary>
/// <remarks>Format: Akka.NET's WireFormats.proto. A frame has its size in front, 4 bytes, little endian.</remarks>
internal static class AkkaOrigin
{
    private const int SizeBytes = 4;

    /// <summary>AkkaProtocolMessage.instruction, its handshakeInfo, its origin, and that address' port.</summary>
    private const int Instruction = 2, HandshakeInfo = 2, Origin = 1, Port = 3;

    /// <param name="nodeAt">Finds a node by its advertised port.</param>
    public static TryReadOrigin Reader(Func<int, string?> nodeAt) => (ReadOnlySpan<byte> head, out string? origin) =>
    {
        origin = null;
        if (head.Length < SizeBytes || head.Length - SizeBytes < BinaryPrimitives.ReadInt32LittleEndian(head))
        {
            return false;
        }

        var frame = ByteString.CopyFrom(head.Slice(SizeBytes, BinaryPrimitives.ReadInt32LittleEndian(head)));
        var address = Open(Open(Open(frame, Instruction), HandshakeInfo), Origin).CreateCodedInput();
        origin = TrySeek(address, Port) ? nodeAt((int)address.ReadUInt32()) : null;
        return true;
    };

    /// <summary>The message in a field; an empty one when there is none.</summary>
    private static ByteString Open(ByteString message, int field)
    {
        var input = message.CreateCodedInput();
        return TrySeek(input, field) ? input.ReadBytes() : ByteString.Empty;
    }

    private static bool TrySeek(CodedInputStream input, int field)
    {
        while (input.ReadTag() is var tag and not 0)
        {
            if (WireFormat.GetTagFieldNumber(tag) == field)
            {
                return true;
            }

            input.SkipLastField();
        }

        return false;
    }
}
