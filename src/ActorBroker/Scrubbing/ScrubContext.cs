using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Scrubbing;

/// <summary>What the scrubber needs of its node.</summary>
/// <param name="Controller">Scrubs the metadata log and the hard states.</param>
internal sealed record ScrubContext(
    NodeId Node, ScrubSettings Settings, NodeStorage Storage, PublishedImage Image, PartitionDirectory Partitions, IActorRef Controller,
    EventRecorder? Events, ScrubReadings Readings, IReplicaPeers Peers)
{
    /// <summary>The partitions with a replica on this node. They come from the metadata, because a replica that is starting is not in the
    /// partition directory yet, and must not be skipped.</summary>
    public IEnumerable<TopicPartition> Replicas => Image.Current.Topics.Values.SelectMany(
        topic => topic.Partitions.Where(partition => partition.Involves(Node)),
        (topic, partition) => new TopicPartition(topic.Name, partition.Number));

    /// <summary>Each replica compacts by itself, so compacted logs have different batches.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public bool IsComparable(TopicPartition name) =>
        Partitions.FindAny(name) is { Settings.IsCompacted: false } && !LogFolders.WasCompacted(Storage.Files, FolderOf(name));

    /// <summary>The next replica in sync. Each one is compared with its successor, so the nodes together compare all.</summary>
    public NodeId? PeerToCompare(TopicPartition name) =>
        Image.Current is var image && image.Partition(name) is { } partition
            ? partition.Replicas.Where(other => other != Node && image.IsInSync(partition, other))
                .Cast<NodeId?>().MinBy(other => (other?.Value < Node.Value, other?.Value))
            : null;

    public string FolderOf(TopicPartition name) => Storage.FolderOf(Image.Current.StoredNameOf(name));

    public bool Holds(TopicPartition name) => Image.Current.Partition(name)?.Involves(Node) == true;
}
