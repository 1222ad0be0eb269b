namespace ActorBroker.Connect;

/// <summary>A connector cannot go on. The message is for a person: it names the thing, and what to do.</summary>
public sealed class ConnectorException(string message, Exception? innerException = null) : Exception(message, innerException);
