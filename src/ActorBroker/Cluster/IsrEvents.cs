using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Event: a new process has registered for a node. Its replicas leave the ISR until their leaders confirm them.</summary>
/// <param name="Process">See <see cref="Replication.ProcessId"/>.</param>
/// <param name="IsEmpty">The node has another data directory than its previous process.</param>
internal sealed record NodeStarted(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Process")] int Process,
    [property: JsonPropertyName("IsEmpty")] bool IsEmpty) : IMetadataEvent
{
    /// <summary>The directory that the node had before, if <see cref="IsEmpty"/>. Empty before metadata version 13.</summary>
    [JsonPropertyName("FormerFolder")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Guid FormerFolder { get; init; }

    /// <summary>The new directory is one that the node has had earlier.</summary>
    [JsonPropertyName("HasReturned")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasReturned { get; init; }
}

/// <summary>Event: these replicas have lost their logs, for example with a replaced disk.</summary>
internal sealed record ReplicaLogsLost([property: JsonPropertyName("Replicas")] ReplicaWithLostLog[] Replicas) : IMetadataEvent;

/// <summary>One replica in <see cref="ReplicaLogsLost"/>.</summary>
internal sealed record ReplicaWithLostLog(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node)
{
    /// <summary>Only in snapshots; see <see cref="PartitionImage.FolderWithLog"/>.</summary>
    [JsonPropertyName("FolderWithLog")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Guid FolderWithLog { get; init; }
}
