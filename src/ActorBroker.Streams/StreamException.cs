using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams;

/// <summary>A record failed in a topology without dead letters, or an operator timed out. The next run repeats the record.</summary>
/// <param name="operator">The failed operator, as named by <see cref="Topology.ToString"/>.</param>
public sealed class StreamException(string @operator, TopicPartition partition, Offset offset, Exception cause)
    : Exception($"{@operator} failed at {partition}, offset {offset}: {cause.Message}", cause)
{
    public string Operator { get; } = @operator;

    public TopicPartition Partition { get; } = partition;

    public Offset Offset { get; } = offset;
}
