namespace ActorBroker.Cli.Bench;

/// <summary>The settings of a latency benchmark.</summary>
/// <param name="Acks">Kafka's acks: 0, 1, or −1 for all.</param>
/// <param name="RecordBytes">Size of each value, at least <see cref="LatencyRun.RecordBytesMin"/>.</param>
/// <param name="InFlight">Produce requests in flight.</param>
internal sealed record LatencySettings(short Acks, int RecordBytes, int InFlight);
