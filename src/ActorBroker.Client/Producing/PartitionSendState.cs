using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <summary>The state that the <c>ProducerEngineActor</c> keeps for one partition: its queued batches, and what blocks them.</summary>
internal sealed class PartitionSendState(PartitionBuffer buffer, PartitionQueue queue)
{
    public PartitionBuffer Buffer => buffer;

    public PartitionQueue Queue => queue;

    public TopicPartition Partition => buffer.Partition;

    /// <summary>The session with the node to which its in-flight batches were sent.</summary>
    public NodeLink? Link { get; set; }

    /// <summary>Whether it is backing off or waiting for metadata.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether the partition is queued in a <c>NodeLink</c>, where it waits for the session to open or for room to send.</summary>
    public bool IsWaitingForLink { get; set; }

    /// <summary>The broker's message about a misplaced key, while the partition's batches wait to be routed again.</summary>
    public string? Misplaced { get; set; }

    /// <summary>Whether a refused batch is to be split, once none is in flight.</summary>
    public bool AwaitsSplit { get; set; }

    public TimeSpan Pause { get; set; }

    /// <summary>When its last batch was sent.</summary>
    public TimeSpan SentAt { get; set; }

    /// <summary>The number of the metadata snapshot in which its leader was found.</summary>
    public long ViewNumber { get; set; } = -1;

    /// <summary>The topic for which its records were partitioned.</summary>
    public Guid TopicId { get; set; }

    /// <summary>The opening time of the batch whose linger timer is running.</summary>
    public TimeSpan? LingersSince { get; set; }

    /// <summary>Whether its buffer has an open batch.</summary>
    public bool HasOpen { get; set; }
}
