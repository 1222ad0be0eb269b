namespace ActorBroker.Connect.Running;

/// <summary>A sink has given way to another user of a target, and has written nothing. That is no failure: the target's records wait in the
/// log, and are delivered again soon.</summary>
/// <param name="wait">For the status, like "table orders waits for a lock of server process 4711".</param>
internal sealed class TargetBusyException(string wait, Exception cause) : Exception(wait, cause);
