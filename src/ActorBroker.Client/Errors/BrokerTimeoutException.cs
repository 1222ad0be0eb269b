
namespace ActorBroker.Client;

/// <summary>A request timed out, and its outcome is unknown. The message has the attempts and the last error. Retriable.</summary>
public sealed class BrokerTimeoutException(string message, SessionError lastError = SessionError.TimedOut, Exception? innerException = null)
    : BrokerException(lastError, true, message, innerException);
