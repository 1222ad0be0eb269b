using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>Event in a partition's hard state: the replica has promised to accept no more records, so that another node can take
/// over. The next <see cref="TermStarted"/> ends the promise, after the reassignment is cancelled.</summary>
/// <param name="Move">The reassignment's number.</param>
internal sealed record HandedOver([property: JsonPropertyName("Move")] long Move) : IStored;
