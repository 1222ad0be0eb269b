namespace ActorBroker.Fuzz.Running;

/// <summary>An input made a target violate one of its guarantees.</summary>
internal sealed class FuzzFailure(string message) : Exception(message);
