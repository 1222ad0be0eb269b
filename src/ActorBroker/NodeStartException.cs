namespace ActorBroker;

/// <summary>The node cannot start. The message gives the operator the cause and the remedy in one line.</summary>
public sealed class NodeStartException(string message, Exception? cause = null) : Exception(message, cause);
