using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Membership;
using ActorBroker.Raft;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>What the controller needs to know of its node.</summary>
/// <param name="Node">The node as the others and its clients reach it.</param>
/// <param name="Defaults">Settings of topics that say nothing themselves.</param>
/// <param name="DefaultReplicas">Of each partition of a topic that says nothing itself.</param>
/// <param name="PartitionsMax">Of one topic.</param>
/// <param name="PartitionsTotalMax">Of all topics.</param>
/// <param name="Random">Used by the controller alone.</param>
/// <param name="Members">Of the actor that tells the controller, its parent, <see cref="MembersSeen"/>.</param>
/// <param name="Events">Null: no history is kept.</param>
internal sealed record ControllerSettings(
    NodeImage Node,
    TopicSettings Defaults,
    int DefaultPartitions,
    DefaultReplicationFactor DefaultReplicas,
    int PartitionsMax,
    int PartitionsTotalMax,
    ClusterLimits Cluster,
    Func<Guid> NewId,
    Random Random,
    Props Members,
    EventTrail? Events = null)
{
    /// <summary>Time between two ticks of the controller and of its Raft core.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>In ticks: a leader of the metadata that is silent for two to three seconds is replaced. Shorter, and a machine that has other things to do
    /// for a second costs an election. Only changes of topics wait for it: Akka.Cluster takes longer to miss the node, and with it its partitions.</summary>
    public static readonly RaftOptions Raft =
        new() { ElectionTicksMin = 20, ElectionTicksMax = 27, HeartbeatTicks = 2, RetriesSplitVotes = true };

    /// <summary>A follower that has not heard its leader for so long knows of none. One without a vote stands for no election, so nothing else tells it.</summary>
    public static readonly TimeSpan LeaderSilence = TimeSpan.FromSeconds(4);

    /// <summary>Longer than it takes to elect another one, where that is possible. A node that ends does not wait for a leader any longer.</summary>
    public static readonly TimeSpan LeaderAbsence = TimeSpan.FromSeconds(10);
}
