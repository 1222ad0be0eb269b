using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <summary>The engine's state for one partition: its queued batches, and what blocks them.</summary>
internal sealed class PartitionLane(PartitionBuffer buffer, PartitionQueue queue)
{
    public PartitionBuffer Buffer => buffer;

    public PartitionQueue Queue => queue;

    public TopicPartition Partition => buffer.Partition;

    /// <summary>The link that carries its in-flight batches.</summary>
    public NodeLink? Link { get; set; }

    /// <summary>Whether it is backing off or waiting for metadata.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether it is in a link's queue of waiting partitions.</summary>
    public bool IsWaitingForLink { get; set; }

    public TimeSpan Pause { get; set; }

    /// <summary>Number of the view in which its leader was found.</summary>
    public long ViewNumber { get; set; } = -1;

    /// <summary>The opening time of the batch whose linger timer is running.</summary>
    public TimeSpan? LingersSince { get; set; }

    public bool HasOpen { get; set; }
}
