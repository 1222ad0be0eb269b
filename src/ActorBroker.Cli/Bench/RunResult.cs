namespace ActorBroker.Cli.Bench;

/// <summary>The results of one run.</summary>
/// <param name="Requests">The number of completed produce requests, fetch requests or connections.</param>
/// <param name="Bytes">The size of the batches that were transferred.</param>
internal sealed record RunResult(IReadOnlyList<Measurement> Measurements, long Requests, long Bytes);
