using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams;

/// <summary>A record could not be processed, and the topology has no dead letters, or an operator has not returned: the stream has ended, and this record comes again when it is started again.</summary>
/// <param name="operator">That failed, as <see cref="Topology.ToString"/> names it.</param>
public sealed class StreamException(string @operator, TopicPartition partition, Offset offset, Exception cause)
    : Exception($"{@operator} failed at {partition}, offset {offset}: {cause.Message}", cause)
{
    public string Operator { get; } = @operator;

    public TopicPartition Partition { get; } = partition;

    public Offset Offset { get; } = offset;
}
