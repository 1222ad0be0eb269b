using System.Text.Json.Serialization;

namespace ActorBroker.Connect.Capture;

/// <summary>The files that hold a table's rows. They reveal changes that the WAL has no row events for.</summary>
/// <remarks>Only the files are stored. The other properties are known if this run has read them.</remarks>
/// <param name="Files">The <c>relfilenode</c> of the table, or of each of its partitions, by OID.</param>
internal sealed record TableStorage(Dictionary<uint, uint> Files)
{
    /// <summary>By OID. Equal bounds identify a partition that was exchanged for another.</summary>
    [JsonIgnore]
    public Dictionary<uint, (string Bounds, bool IsEmpty)> Partitions { get; init; } = [];

    /// <summary>The ID before which all transactions had ended.</summary>
    [JsonIgnore]
    public string? OldestTransaction { get; init; }

    /// <summary>A timestamp of the connector's clock.</summary>
    [JsonIgnore]
    public long ReadAt { get; init; }

    public bool WasRewritten(TableStorage before) =>
        Files.Any(each => before.Files.TryGetValue(each.Key, out var file) && file != each.Value);
}
