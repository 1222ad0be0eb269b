using ActorBroker.Kafka.Messages;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>Passes on what another node's requests carry: RPCs, heartbeats, and Raft messages for this node or a third one.</summary>
/// <remarks>Owner: <see cref="PeerReceiver"/>.</remarks>
/// <param name="received">The buffer that holds the requests' records.</param>
internal sealed class PeerMessageRouter(int peer, NodeServices node, ReceiveBuffer received)
{
    private PeerServices Peers => node.Peers!;

    /// <summary>Whether the records that other nodes have sent and that are not written yet fit the memory limit. This connection's own
    /// buffer is not counted.</summary>
    private bool HasMemoryForRecords => node.Limits.Peers.Used - received.Size < node.Settings.InFlightBytesTotalMax;

    /// <returns>Why the request is invalid, or null.</returns>
    public string? Deliver(PeerMessagesRequest request)
    {
        DeliverRpcs(request);
        DeliverHeartbeat(request);
        return DeliverRaftMessages(request);
    }

    private void DeliverRpcs(PeerMessagesRequest request)
    {
        if (request.Messages.Count > 0)
        {
            var messages = request.Messages.Select(message => new InboundPeerRpc(message.Kind, message.Body.ToArray()));
            Peers.Transport.Tell(new PeerDelivery(peer, [.. messages]), ActorRefs.NoSender);
        }
    }

    private void DeliverHeartbeat(PeerMessagesRequest request)
    {
        // Only node heartbeats set SenderNumber, the sender's ID for the current period of unbroken contact between the two nodes.
        if (request.SenderNumber != 0)
        {
            var pressure = Math.Clamp(request.DiskPressure, (sbyte)DiskPressure.None, (sbyte)DiskPressure.Critical);
            node.Storage.Space.SetPressureOf(peer, (DiskPressure)pressure);
            Peers.Replicas.Deliver(new PeerHeartbeat(peer, new PeerSession(request.ReceiverNumber, request.SenderNumber)));
        }
    }

    private string? DeliverRaftMessages(PeerMessagesRequest request)
    {
        var hasMemory = HasMemoryForRecords;
        foreach (var envelope in request.Envelopes)
        {
            if (!ReplicaEnvelopeCodec.TryRead(envelope, peer, Peers.Identity.Node, out var topicId, out var message, out var refusal))
            {
                return refusal;
            }

            // Raft resends dropped records. Pausing the connection instead would stall all other partitions.
            if (envelope.Records is null || hasMemory)
            {
                var records = envelope.Records is { } bytes ? received.Lease(bytes) : null;
                Route(ReplicaEnvelopeCodec.Read(envelope, topicId, message, records));
            }
        }

        return null;
    }

    private void Route(ReplicaEnvelope envelope)
    {
        if (envelope.Message.To.Node == Peers.Identity.Node)
        {
            Peers.Replicas.Deliver(envelope);
        }
        else if (Peers.Links?.FindLink(envelope.Message.To.Node) is { } link)
        {
            // This node relays between two nodes that cannot reach each other. It swaps the session numbers back to the sender's view.
            var session = new PeerSession(envelope.Session.Remote, envelope.Session.Local);
            link.Tell(envelope with { IsRelayed = true, Session = session }, ActorRefs.NoSender);
        }
        else
        {
            envelope.Records?.Dispose();
        }
    }
}
