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

    public void Send(ReplicaMail mail)
    {
        if (WayTo(mail.Message.To.Node) is { } way)
        {
            way.Tell(mail, ActorRefs.NoSender);
        }
        else
        {
            mail.Records?.Dispose();
        }
    }

    public void Send(PeerHeartbeat heartbeat) => WayTo(heartbeat.Node)?.Tell(heartbeat, ActorRefs.NoSender);

    /// <summary>Called by the transport alone, which owns the links.</summary>
    /// <param name="transport">Null: there is none any more.</param>
    public void Publish(IActorRef? transport, ImmutableDictionary<int, IActorRef> links)
    {
        Volatile.Write(ref _links, links);
        Volatile.Write(ref _transport, transport);
    }

    /// <summary>The link, or the transport, which makes it and sends by it.</summary>
    private IActorRef? WayTo(int node) => Volatile.Read(ref _links).GetValueOrDefault(node) ?? Volatile.Read(ref _transport);
}
