using System.Text.Json.Serialization;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>Event: partitions are placed by their measured load. The reassignments that this needs precede it in the same record.</summary>
internal sealed record PartitionsBalanced([property: JsonPropertyName("Partitions")] BalancedPartition[] Partitions) : IMetadataEvent
{
    /// <summary>Returns the topics that are mostly placed by load to the count-based balancers, which could otherwise not give a new node
    /// its share of them.</summary>
    public static ClusterImage ReleaseForNewNode(ClusterImage image) => image.Topics.Values
        .Where(topic => 2 * topic.Partitions.Count(partition => partition.CountedOn is not null) > topic.Partitions.Length)
        .Aggregate(image, (result, topic) =>
            result.With(topic with { Partitions = [.. topic.Partitions.Select(partition => partition with { CountedOn = null })] }));

    public static IEnumerable<BalancedPartition> In(TopicImage topic) => topic.Partitions
        .Where(partition => partition.CountedOn is not null)
        .Select(partition => new BalancedPartition(topic.Id, partition.Number, [.. partition.CountedOn!.Select(node => node.Value)]));
}

/// <summary>One partition in <see cref="PartitionsBalanced"/>.</summary>
/// <param name="CountedOn">See <see cref="PartitionImage.CountedOn"/>.</param>
/// <param name="First">The replica that becomes the preferred leader; −1 keeps the order.</param>
internal sealed record BalancedPartition(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("CountedOn")] int[] CountedOn,
    [property: JsonPropertyName("First")] int First = -1)
{
    /// <summary>The measurements behind the step, for the event history. It is not stored.</summary>
    [JsonIgnore]
    public string Reason { get; init; } = "";

    public PartitionImage ApplyTo(PartitionImage partition) => partition with
    {
        CountedOn = [.. CountedOn.Select(node => new NodeId(node))],
        Replicas = [.. partition.Replicas.OrderBy(node => node.Value != First)],
    };
}
