using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Testing;

/// <summary>Partitions that clients of this node find without a leader. Each is hidden up to an epoch.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class LostLeaders
{
    private ImmutableDictionary<(Guid Topic, int Partition), LeaderEpoch> _terms = ImmutableDictionary<(Guid, int), LeaderEpoch>.Empty;

    public void Add(Guid topic, int partition, LeaderEpoch epoch) =>
        ImmutableInterlocked.Update(ref _terms, terms => terms.SetItem((topic, partition), epoch));

    /// <summary>The metadata as clients see it.</summary>
    public IClusterMetadata Over(IClusterMetadata metadata) => new SeenMetadata(metadata, this);

    /// <summary>The node's partitions as clients see them.</summary>
    public PartitionDirectory Over(PartitionDirectory directory) => new SeenDirectory(directory, this);

    private bool IsLost(Guid topic, int partition, LeaderEpoch epoch) =>
        Volatile.Read(ref _terms) is { IsEmpty: false } terms && terms.TryGetValue((topic, partition), out var last) && epoch <= last;

    private ClusterImage Seen(ClusterImage image)
    {
        foreach (var (id, number) in Volatile.Read(ref _terms).Keys)
        {
            if (image.Topic(id) is { } topic && topic.Partition(number) is { } partition && IsLost(id, number, partition.Epoch))
            {
                image = image.With(topic with { Partitions = topic.Partitions.SetItem(number, partition with { Leader = NodeId.None }) });
            }
        }

        return image;
    }

    private sealed class SeenMetadata(IClusterMetadata metadata, LostLeaders lost) : IClusterMetadata
    {
        public ClusterImage Current => lost.Seen(metadata.Current);

        public NodeId Leader => metadata.Leader;

        public IActorRef Controller => metadata.Controller;

        public bool RetriesCommands => metadata.RetriesCommands;

        public int? VersionOf(NodeId node) => metadata.VersionOf(node);
    }

    private sealed class SeenDirectory(PartitionDirectory directory, LostLeaders lost) : PartitionDirectory
    {
        public override Observability.TopicTrafficTable Traffic => directory.Traffic;

        public override IReadOnlyDictionary<TopicPartition, PartitionRoute> Routes => directory.Routes;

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
