using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Serialization;
using Akka.Actor;

namespace ActorBroker.Replication;

/// <summary>An RPC that travels through a third node. The relay passes it on unread, and never to another relay.</summary>
/// <remarks><code>from int32 | to int32 | kindBytes uint8 | kind | body</code>
/// It is not JSON, so that a large body does not grow beyond the frame limit.</remarks>
internal sealed record RelayedRpc(int From, int To, InboundPeerRpc Rpc)
{
    /// <summary>Its name on the wire, beside the serializer's manifests.</summary>
    public const string Kind = "relayed";

    private const int HeaderBytes = (2 * sizeof(int)) + 1;

    /// <exception cref="SerializationException">The bytes are cut off.</exception>
    public static RelayedRpc Decode(byte[] bytes)
    {
        if (bytes.Length < HeaderBytes || bytes.Length < HeaderBytes + bytes[HeaderBytes - 1])
        {
            throw new SerializationException("A relayed message is cut off.");
        }

        var kindBytes = bytes[HeaderBytes - 1];
        return new RelayedRpc(
            BinaryPrimitives.ReadInt32LittleEndian(bytes),
            BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(sizeof(int))),
            new InboundPeerRpc(Encoding.ASCII.GetString(bytes, HeaderBytes, kindBytes), bytes[(HeaderBytes + kindBytes)..]));
    }

    public InboundPeerRpc Encode()
    {
        var bytes = new byte[HeaderBytes + Rpc.Kind.Length + Rpc.Body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, From);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(sizeof(int)), To);
        bytes[HeaderBytes - 1] = checked((byte)Encoding.ASCII.GetBytes(Rpc.Kind, bytes.AsSpan(HeaderBytes)));
        Rpc.Body.CopyTo(bytes, HeaderBytes + Rpc.Kind.Length);
        return new InboundPeerRpc(Kind, bytes);
    }
}

/// <summary>A <see cref="PeerHeartbeat"/> as an RPC, because a request's own heartbeat fields are for the node that reads it.</summary>
internal sealed record RelayedHeartbeat(
    [property: JsonPropertyName("SenderNumber")] long SenderNumber,
    [property: JsonPropertyName("ReceiverNumber")] long ReceiverNumber,
    [property: JsonPropertyName("DiskPressure")] int DiskPressure) : IPeerMessage;

/// <summary>Request through a relay, to learn whether that route works. Answered by <see cref="RelayProbeResponse"/>, through the same
/// relay.</summary>
/// <param name="Tick">The sender's count of ticks.</param>
internal sealed record RelayProbe([property: JsonPropertyName("Tick")] long Tick) : IPeerMessage;

/// <summary>Reply to <see cref="RelayProbe"/>. It names the responding process by its Akka address, because the relay may know a different
/// process under that node's ID.</summary>
internal sealed record RelayProbeResponse(
    [property: JsonPropertyName("Tick")] long Tick,
    [property: JsonPropertyName("AkkaAddress")] string AkkaAddress) : IPeerMessage;

/// <summary>Command to a <see cref="PeerLinkActor"/>: send through another link. Repeated while it applies.</summary>
/// <param name="Link">Null: send directly again.</param>
internal sealed record UseRelay(IActorRef? Link);

/// <summary>Event from a <see cref="PeerLinkActor"/> to its parent, about its direct connection.</summary>
internal sealed record LinkStatusChanged(int Node, LinkStatus Status);

internal enum LinkStatus
{
    Responsive,

    /// <summary>A response or a connection is overdue.</summary>
    Silent,

    /// <summary>It has no valid ticket, the credential for connecting. Tickets come through the Akka port, so the Kafka port may well be
    /// reachable.</summary>
    AwaitsTicket,
}

/// <summary>The listener has not issued the link's ticket: it has restarted, or is another node.</summary>
internal sealed class StaleTicketException()
    : IOException("the process at this address is not the cluster member that issued the ticket");
