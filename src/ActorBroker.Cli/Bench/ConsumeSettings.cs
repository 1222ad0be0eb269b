namespace ActorBroker.Cli.Bench;

/// <summary>The settings of a consume benchmark.</summary>
/// <param name="Connections">Per leader, and at most one per partition.</param>
/// <param name="InFlight">Fetches in flight per connection, each for different partitions.</param>
/// <param name="FetchBytes">The limit per partition in a response; a single batch may be larger.</param>
/// <param name="MustCheck">Verifies each batch's CRC.</param>
internal sealed record ConsumeSettings(int Connections, int InFlight, int FetchBytes, bool MustCheck);
