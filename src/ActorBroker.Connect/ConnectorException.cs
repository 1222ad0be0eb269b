namespace ActorBroker.Connect;

/// <summary>A connector failure. The message should tell the operator the cause and the remedy.</summary>
public sealed class ConnectorException(string message, Exception? innerException = null) : Exception(message, innerException);
