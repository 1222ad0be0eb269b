using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Testing;

/// <summary>An injected fault: the partitions that this node reports to clients as leaderless. Each one's leader is hidden up to and
/// including a given leader epoch.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class LostLeaders
{
    private ImmutableDictionary<(Guid Topic, int Partition), LeaderEpoch> _hiddenUpToEpoch =
        ImmutableDictionary<(Guid, int), LeaderEpoch>.Empty;

    public void Add(Guid topic, int partition, LeaderEpoch epoch) =>
        ImmutableInterlocked.Update(ref _hiddenUpToEpoch, terms => terms.SetItem((topic, partition), epoch));

    /// <summary>The metadata as clients see it.</summary>
    public IClusterMetadata Wrap(IClusterMetadata metadata) => new OverlaidMetadata(metadata, this);

    /// <summary>The node's partitions as clients see them.</summary>
    public PartitionDirectory Wrap(PartitionDirectory directory) => new OverlaidDirectory(directory, this);

    private bool IsLost(Guid topic, int partition, LeaderEpoch epoch) =>
        Volatile.Read(ref _hiddenUpToEpoch) is { IsEmpty: false } terms && terms.TryGetValue((topic, partition), out var last)
            && epoch <= last;

    private ClusterImage ImageForClients(ClusterImage image)
    {
        foreach (var (id, number) in Volatile.Read(ref _hiddenUpToEpoch).Keys)
        {
            if (image.Topic(id) is { } topic && topic.Partition(number) is { } partition && IsLost(id, number, partition.Epoch))
            {
                image = image.With(topic with { Partitions = topic.Partitions.SetItem(number, partition with { Leader = NodeId.None }) });
            }
        }

        return image;
    }

    private sealed class OverlaidMetadata(IClusterMetadata metadata, LostLeaders lost) : IClusterMetadata
    {
        public ClusterImage Current => lost.ImageForClients(metadata.Current);

        public NodeId Leader => metadata.Leader;

        public IActorRef Controller => metadata.Controller;

        public bool RetriesCommands => metadata.RetriesCommands;

        public bool IsStopped => metadata.IsStopped;

        public string? SpaceWait => metadata.SpaceWait;

        public int? VersionOf(NodeId node) => metadata.VersionOf(node);
    }

    private sealed class OverlaidDirectory(PartitionDirectory directory, LostLeaders lost) : PartitionDirectory
    {
        public override Observability.TopicTrafficTable Traffic => directory.Traffic;

        public override IReadOnlyDictionary<TopicPartition, PartitionRoute> Routes => directory.Routes;

        public override IReadOnlyDictionary<TopicPartition, PartitionRoute> HiddenRoutes => directory.HiddenRoutes;

        public override PartitionRoute? FindLeader(TopicPartition partition) =>
            directory.FindLeader(partition) is { } route && !lost.IsLost(route.TopicId, partition.Partition, route.Epoch) ? route : null;

        /// <summary>The replica reports its new epoch before the metadata has it, and must stay hidden then too.</summary>
        public override (NodeId Leader, LeaderEpoch Epoch) LeaderOf(
            ClusterImage image, TopicImage topic, PartitionImage partition, NodeId self)
        {
            var (leader, epoch) = directory.LeaderOf(image, topic, partition, self);
            return (lost.IsLost(topic.Id, partition.Number, epoch) ? NodeId.None : leader, epoch);
        }
    }
}
