using ActorBroker.Membership;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller;

/// <summary>What the components of one <see cref="ControllerActor"/> share. They all run inside that actor.</summary>
internal sealed class ControllerContext
{
    private readonly long _started;

    public ControllerContext(ControllerSettings settings, LocalNode node, IActorContext actor)
    {
        (Settings, Node, Self, Log) = (settings, node, actor.Self, actor.GetLogger());
        Peers = new ClusterPeers(Address.Parse(settings.Node.AkkaAddress));
        Links = new PeerLinks(actor.System, Self, node.Transport, Peers);
        _started = node.Storage.Clock.GetTimestamp();
    }

    public ControllerSettings Settings { get; }

    public LocalNode Node { get; }

    public IActorRef Self { get; }

    public ILoggingAdapter Log { get; }

    public ClusterPeers Peers { get; }

    public PeerLinks Links { get; }

    public NodeId Id => Settings.Node.Id;

    /// <summary>Time since the controller started.</summary>
    public TimeSpan Now => Node.Storage.Clock.GetElapsedTime(_started);
}
