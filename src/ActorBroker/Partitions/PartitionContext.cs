using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>The identity, settings and dependencies that a <see cref="PartitionActor"/> is created with.</summary>
/// <param name="Flusher">Makes data durable off the message-processing threads, see <see cref="FlushActor"/>.</param>
/// <param name="Cleaner">The node's <see cref="CleanerActor"/>.</param>
/// <param name="Throttle">Throttles replicas that catch up; shared by all partitions of the node.</param>
/// <param name="Unreadable">Shared by all partitions of the node.</param>
/// <param name="Peers">The links to the partition's other replicas.</param>
/// <param name="Coordinators">Gets <see cref="CheckTransaction"/> and <see cref="WriteDeadLetters"/>.</param>
internal sealed record PartitionContext(
    TopicPartition Name, Guid TopicId, NodeId Node, TopicSettings Topic, PartitionSettings Settings, NodeStorage Storage, IActorRef Flusher,
    IActorRef Cleaner,
    ReplicationThrottle Throttle, UnreadableBatches Unreadable, IReplicaPeers Peers, IActorRef Coordinators)
{
    /// <summary>See <see cref="Cluster.TopicImage.StoredName"/>.</summary>
    public required TopicPartition StoredName { get; init; }

    /// <summary>The name that a command needs for the topic now, which differs while it is hidden.</summary>
    public string TopicForCommands => Storage.Disposal.IsHidden(TopicId) ? TrashNames.HiddenNameOf(Name.Topic, TopicId) : Name.Topic;

    public string Folder => Storage.FolderOf(StoredName);

    /// <summary>Kept up to date by the partition's actor.</summary>
    public required PartitionMetrics Metrics { get; init; }

    public required TierResources Tiering { get; init; }

    public required KeyIndexMemory KeyMemory { get; init; }

    /// <summary>Compaction removes no record for the sake of one from this offset on, because a sink or an append table may copy every
    /// version.</summary>
    public Offset FirstUnreadVersion(TopicSettings topic) =>
        Offset.Min(topic.Table.FirstNeededVersion(TopicId, Name.Partition), Storage.SinkHolds.FirstUnread(Name, TopicId));

    /// <summary>The first offset that the topic's table or a sink has yet to copy. Retention keeps the records from there on, and
    /// compaction the tombstones, because the copy would otherwise keep the deleted rows.</summary>
    public Offset FirstUncopied(TopicSettings topic) =>
        Offset.Min(topic.Table.FirstNeededOffset(TopicId, Name.Partition), FirstUnreadVersion(topic));

    /// <summary>The hard state of a single replica that leads in this term.</summary>
    public TermStarted StateOfTerm(int term) => new(term, Node.Value) { Boot = Storage.Files.Boot };

    /// <summary>Counts a read for a consumer. An empty one is no load, because idle consumers poll all their partitions.</summary>
    public void CountRead(Fetch fetch, long records, long bytes)
    {
        Metrics.Traffic.Read(records, bytes);
        if (bytes > 0)
        {
            Metrics.Traffic.CountRequest(fetch.ReadReplica == Node ? RequestCounters.FollowerReads : Name.Partition, bytes);
        }
    }
}
