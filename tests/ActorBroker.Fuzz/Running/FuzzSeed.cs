namespace ActorBroker.Fuzz.Running;

/// <summary>A valid input, from which mutated inputs are generated.</summary>
/// <param name="Name">Identifies it in reports, and may tell the target its type.</param>
internal sealed record FuzzSeed(string Name, byte[] Bytes);
