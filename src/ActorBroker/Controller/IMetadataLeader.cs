using ActorBroker.Cluster;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller;

/// <summary>What the metadata leader's components share: the current state, and the means to change it.</summary>
/// <remarks>Owner: the <see cref="ControllerActor"/>; used on its thread alone, and only while its node leads the metadata log.</remarks>
internal interface IMetadataLeader
{
    ControllerSettings Settings { get; }

    /// <summary>The state including uncommitted proposals. New decisions are based on it.</summary>
    MetadataState ProposedState { get; }

    /// <summary>The committed state.</summary>
    ClusterImage Committed { get; }

    ClusterPeers Peers { get; }

    /// <summary>Whether the node's metadata replica has responded within the last half second. Akka's failure detector takes
    /// seconds.</summary>
    bool IsResponsive(NodeId node);

    /// <summary>As <see cref="IsResponsive"/>, but false until the node's replica has acknowledged the log in this term.</summary>
    bool IsReplicating(NodeId node);

    /// <summary>Whether a new partition could take records on the node at once. Drains are read from the proposed state, which is more
    /// recent than the ranks.</summary>
    bool SuitsNewPartitions(NodeId node) =>
        IsResponsive(node) && !ProposedState.Image.Nodes[node].IsDrained && Settings.Ranks.Of(node).IsFit;

    /// <summary>Where the node's durable metadata log ends, as far as it has acknowledged that in this term.</summary>
    long AcknowledgedBy(NodeImage node);

    ILoggingAdapter Log { get; }

    /// <summary>A reading of the node's clock, to be compared with others of the same node.</summary>
    TimeSpan Now { get; }

    /// <summary>Appends events to the metadata log atomically.</summary>
    /// <param name="done">Called once: true when they are committed and applied; false if they could not be proposed, or if leadership was
    /// lost and the outcome is unknown.</param>
    void Propose(IReadOnlyList<IMetadataEvent> events, Action<bool>? done = null);

    /// <summary>Proposes the events of a command whose reply a later leader could not derive from the metadata.</summary>
    /// <param name="outcome">The reply that the command gets if the events are committed.</param>
    void Propose(IReadOnlyList<IMetadataEvent> events, IReply outcome, Action<bool> done) => Propose(events, done);

    /// <summary>Replies to a local or forwarded command.</summary>
    void Reply(in CommandSender sender, IReply reply);
}

/// <summary>The recipient of a command's reply.</summary>
/// <param name="CorrelationId">The correlation ID of a <see cref="ForwardedCommand"/>, which also supplies
/// <paramref name="Origin"/>.</param>
internal readonly record struct CommandSender(IActorRef Client, long CorrelationId, Guid Origin = default);
