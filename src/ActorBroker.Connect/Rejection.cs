using ActorBroker.Log;

namespace ActorBroker.Connect;

/// <summary>What is to become a dead letter.</summary>
internal sealed record Rejection(byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers, string Origin, string Reason);
