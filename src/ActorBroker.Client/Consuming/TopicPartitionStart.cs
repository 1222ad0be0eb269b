using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A partition to read, and from where.</summary>
public readonly record struct TopicPartitionStart(TopicPartition Partition, Start Start)
{
    /// <summary>The exclusive end offset, which also holds after a seek; null for none. An enumeration ends when all partitions reach
    /// theirs.</summary>
    public Offset? End { get; init; }
}
