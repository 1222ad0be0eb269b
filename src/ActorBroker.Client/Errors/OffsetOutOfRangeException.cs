using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The partition has no record at that offset, and will not have one. Not retriable.</summary>
public sealed class OffsetOutOfRangeException(string message, TopicPartition? partition = null, Offset? offset = null)
    : BrokerException(SessionError.OffsetOutOfRange, false, message)
{
    public TopicPartition? Partition { get; } = partition;

    /// <summary>The requested offset.</summary>
    public Offset? Offset { get; } = offset;
}
