namespace ActorBroker.Administration;

/// <summary>An operation cannot be completed. The message is one line that says what is wrong, with the offending value, and what to
/// do.</summary>
internal class AdministrationException(string message, Exception? cause = null) : Exception(message, cause);
