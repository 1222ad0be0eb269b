using ActorBroker.Log;

namespace ActorBroker.Cli.Bench;

/// <summary>The settings of a produce benchmark.</summary>
/// <param name="Acks">Kafka's acks: 0, 1, or −1 for all.</param>
/// <param name="RecordBytes">Size of each value.</param>
/// <param name="BatchBytes">Size of a whole batch before compression, at most; one record always fits.</param>
/// <param name="Connections">Per leader.</param>
/// <param name="InFlight">Requests in flight per connection.</param>
internal sealed record ProduceSettings(
    short Acks, int RecordBytes, int BatchBytes, int Connections, int InFlight, CompressionCodec Codec = CompressionCodec.None);
