using System.Text.Json.Serialization;

namespace ActorBroker.Storage;

/// <summary>The free bytes that the copy of a replica must leave on a disk. The gaps between the marks keep a copy from starting and
/// being cancelled in turn.</summary>
/// <param name="Total">The size of the disk.</param>
/// <param name="Purge">Below this, the node purges its trash. Producers are refused at half of it, or less.</param>
internal sealed record DiskMarks(
    [property: JsonPropertyName("Total")] long Total,
    [property: JsonPropertyName("Purge")] long Purge)
{
    public static readonly DiskMarks Unknown = new(0, 0);

    /// <summary>A copy is cancelled below this.</summary>
    [JsonIgnore]
    public long Cancel => Purge + (Purge / 4);

    /// <summary>What a copy must leave to start.</summary>
    [JsonIgnore]
    public long Start => Purge + (Purge / 2);

    /// <summary>The same for a copy that only balances. Its partitions go on growing, and <c>doctor</c> warns below a tenth.</summary>
    [JsonIgnore]
    public long Balance => Math.Max(Start, Total / 10);
}
