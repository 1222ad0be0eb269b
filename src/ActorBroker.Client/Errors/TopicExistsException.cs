
namespace ActorBroker.Client;

/// <summary>The topic already exists. Not retriable.</summary>
public sealed class TopicExistsException(string message)
    : BrokerException(SessionError.TopicExists, false, message);
