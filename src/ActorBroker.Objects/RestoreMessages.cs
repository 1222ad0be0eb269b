using System.Text.Json.Serialization;

namespace ActorBroker.Objects;

/// <summary>Asks an empty cluster to restore itself from the store that holds this object.</summary>
/// <param name="IsForced">Take the prefix over even if its owner seems to be running.</param>
internal sealed record RestoreRequest(bool IsForced);

/// <param name="Message">The current step, or the reason for a refusal.</param>
internal sealed record RestoreResponse(string Message, bool IsRefused = false);

/// <param name="SnapshotTime">The source cluster's last heartbeat.</param>
internal sealed record RestoreReport(
    string SourceCluster, DateTimeOffset? SnapshotTime, int Groups, int Users, int Acls, RestoredPartition[] Partitions, string[] Warnings);

/// <param name="End">Null if the partition's manifest is damaged.</param>
/// <param name="CompleteUntil">All records that were stable by then are restored. Null if nothing was uploaded.</param>
internal sealed record RestoredPartition(string Topic, int Partition, long Start, long? End, DateTimeOffset? CompleteUntil);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RestoreRequest))]
[JsonSerializable(typeof(RestoreResponse))]
[JsonSerializable(typeof(RestoreReport))]
internal sealed partial class RestoreJson : JsonSerializerContext;
