namespace ActorBroker.Benchmarks.Kill;

/// <summary>The broker violated one of its guarantees.</summary>
internal sealed class GuaranteeViolatedException(string message) : Exception(message);
