namespace ActorBroker.Client;

/// <summary>An idempotent producer's ID and epoch.</summary>
public sealed record ProducerIdentity(long Id, short Epoch);
