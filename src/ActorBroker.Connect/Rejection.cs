using ActorBroker.Log;

namespace ActorBroker.Connect;

/// <summary>A rejected record, to be written to the dead letter topic.</summary>
internal sealed record Rejection(byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers, string Origin, string Reason);
