using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Topics;

namespace ActorBroker.Partitions;

/// <summary>What a replica knows about its election.</summary>
/// <param name="Former">The last leader that it knew; <see cref="NodeId.None"/> if none since it started.</param>
/// <param name="IsTransferred">That leader transferred leadership to it.</param>
/// <param name="Peers">Its peer sessions.</param>
internal sealed record ElectionContext(NodeId Former, bool IsTransferred, PeerLiveness Peers);

/// <summary>Records the elections and failures of this node's partitions as cluster events. The replica knows how it was elected, and the
/// image shows why.</summary>
internal static class PartitionHistory
{
    private const string Partitions = CausalEvent.PartitionsMark;

    /// <summary>Records nothing for a single replica or a partition's initial leader.</summary>
    /// <param name="image">The image before the election.</param>
    public static void AddElection(this EventRecorder events, LeaderElected elected, ClusterImage image, Func<NodeId, NodeRank> rankOf)
    {
        if (elected.ElectionContext is not { } election || elected.Partition.Topic == TopicNames.ClusterEvents
            || image.Topic(elected.TopicId)?.Partition(elected.Partition.Partition) is not { } partition
            || partition.Epoch >= elected.Epoch)
        {
            return;
        }

        var (leader, former) = (elected.Leader, election.Former == NodeId.None ? partition.Leader : election.Former);
        var isAnother = former != leader && former != NodeId.None;
        var cause = !isAnother ? WhyElectedAgain(election, partition, leader)
            : rankOf(former) == NodeRank.HungDisk ? $"the disk of node {former}, the previous leader, does not respond"
            : election.IsTransferred ? $"node {former} transferred leadership, {WhyTransferred(image, partition, former, leader, rankOf)}"
            : election.Peers.Sessions.GetValueOrDefault(former.Value) == PeerSession.None
            ? $"the connection to node {former}, the previous leader, was lost"
            : $"node {former}, the previous leader, was silent for an election timeout";
        events.Add(new CausalEvent(EventKinds.Election, $"node {leader} took the lead of {Partitions}", cause)
        {
            Partitions = [elected.Partition],
            Nodes = isAnother ? [leader.Value, former.Value] : [leader.Value],
            Epoch = elected.Epoch.Value,
        });
    }

    public static void AddFailure(this EventRecorder events, PartitionFenced fenced) => events.Add(
        new CausalEvent(
            EventKinds.Fence, $"node {events.Node} fenced {Partitions} against {(fenced.IsReadable ? "producers" : "all clients")}",
            fenced.Reason)
        {
            Partitions = [fenced.Partition],
            Nodes = [events.Node.Value],
        });

    private static string WhyElectedAgain(ElectionContext election, PartitionImage partition, NodeId leader) =>
        election.Former == leader ? "it had lost contact with the majority, and was elected again"
        : partition is { Replicas.Length: 1, Move: not null } ? "a reassignment of a single replica starts with a new epoch"
        : "its replica was restarted, and was elected";

    private static string WhyTransferred(
        ClusterImage image, PartitionImage partition, NodeId former, NodeId leader, Func<NodeId, NodeRank> rankOf) =>
        (rankOf(former) > rankOf(leader) ? rankOf(former) : NodeRank.Healthy) switch
        {
            NodeRank.Drained => "as it is drained",
            NodeRank.SlowDisk => "as its disk is slow",
            NodeRank.LowOnSpace => "as it is low on disk space",
            NodeRank.FullDisk => "as its disk is full",
            NodeRank.StoppedController => "as its controller has stopped",
            _ when rankOf(former) == NodeRank.Stopping => "as it is being stopped",
            _ when partition.Move?.From == former => "as its replica moves away",
            _ when image.PreferredLeaderOf(partition) == leader => $"as node {leader} is the preferred leader, and in sync",
            _ => "probably because it is stopping",
        };
}
