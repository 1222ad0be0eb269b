namespace ActorBroker.Client.Links;

/// <summary>A topic cannot be copied or promoted until the operator acts. The message gives the cause and the remedy.</summary>
internal sealed class LinkException(string message) : BrokerException(SessionError.InvalidRequest, isRetriable: false, message);
