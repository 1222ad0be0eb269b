using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.MultiNode.Links;

/// <summary>Reads the initiator of a peer link from its first request, whose client ID is the node's name.</summary>
internal static class PeerOrigin
{
    /// <summary>Length of the frame, api key, version, correlation id; then the client id with its length in front.</summary>
    private const int NameAt = 4 + 2 + 2 + 4;

    public static bool TryRead(ReadOnlySpan<byte> head, out string? origin)
    {
        origin = null;
        if (head.Length < NameAt + 2 || head.Length - NameAt - 2 < BinaryPrimitives.ReadInt16BigEndian(head[NameAt..]))
        {
            return false;
        }

        origin = Encoding.UTF8.GetString(head.Slice(NameAt + 2, BinaryPrimitives.ReadInt16BigEndian(head[NameAt..])));
        return true;
    }
}
