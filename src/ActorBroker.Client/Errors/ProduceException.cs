using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Records could not be written to a partition.</summary>
/// <param name="partition">The target partition; −1 if none was chosen yet.</param>
public class ProduceException(
    TopicPartition partition, SessionError error, bool isRetriable, string message, Exception? innerException = null)
    : BrokerException(error, isRetriable, message, innerException)
{
    /// <inheritdoc cref="ProduceException(TopicPartition, SessionError, bool, string, Exception)" path="/param[@name='partition']"/>
    public TopicPartition Partition { get; } = partition;

    public string Topic => Partition.Topic;

    /// <summary>Whether a record may have failed only because another one has.</summary>
    internal bool MayBeCollateral { get; init; }
}
