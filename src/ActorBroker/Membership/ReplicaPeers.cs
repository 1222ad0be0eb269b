using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>The links to other nodes, for the partitions of this one.</summary>
internal sealed class ReplicaPeers(PublishedImage image) : IReplicaPeers
{
    private ImmutableDictionary<int, IActorRef> _links = ImmutableDictionary<int, IActorRef>.Empty;
    private IActorRef? _transport;

    public int ClusterVersion => image.Current.ClusterVersion;

    public void Send(ReplicaEnvelope envelope)
    {
        if (RouteTo(envelope.Message.To.Node) is { } route)
        {
            route.Tell(envelope, ActorRefs.NoSender);
        }
        else
        {
            envelope.Records?.Dispose();
        }
    }

    public void Send(PeerHeartbeat heartbeat) => RouteTo(heartbeat.Node)?.Tell(heartbeat, ActorRefs.NoSender);

    /// <summary>Called only by the transport, which owns the links.</summary>
    /// <param name="transport">Null once it has stopped.</param>
    public void Publish(IActorRef? transport, ImmutableDictionary<int, IActorRef> links)
    {
        Volatile.Write(ref _links, links);
        Volatile.Write(ref _transport, transport);
    }

    /// <summary>The link, or else the transport, which creates the link and forwards to it.</summary>
    private IActorRef? RouteTo(int node) => Volatile.Read(ref _links).GetValueOrDefault(node) ?? Volatile.Read(ref _transport);
}
