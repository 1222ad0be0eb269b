using System.Text.Json;

namespace ActorBroker.Streams.Queries;

/// <summary>What a process that runs a topology says of itself, as JSON in the topic TOPOLOGY-members, by <see cref="Member"/>.</summary>
/// <param name="Address">Where its stores can be asked, host:port; null: it does not answer.</param>
/// <param name="Topology">Its operators, one a line.</param>
/// <param name="Stores">Partitions that it has of each.</param>
/// <param name="Partitions">That it reads.</param>
/// <param name="ReadRate">Records a second, since the last report.</param>
/// <param name="WriteRate">Records a second, changes of stores among them.</param>
internal sealed record MemberReport(
    string Member,
    string? Address,
    string Topology,
    IReadOnlyDictionary<string, int[]> Stores,
    IReadOnlyList<PartitionReport> Partitions,
    double ReadRate,
    double WriteRate)
{
    /// <summary>The topology as a graph, with this member's rates at its edges; null from members of a version that does not tell it.</summary>
    public IReadOnlyList<PartReport>? Parts { get; init; }

    /// <returns>Null: it is none, or one of a version that says other things.</returns>
    public static MemberReport? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return json.IsEmpty ? null : JsonSerializer.Deserialize<MemberReport>(json, JsonSerializerOptions.Web) is { Stores: not null, Partitions: not null } report ? report : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <param name="Position">Offset of the next record.</param>
/// <param name="Lag">Records behind it.</param>
internal sealed record PartitionReport(string Topic, int Partition, long? Position, long? Lag);

/// <summary>Operators that work on a partition together, between the topics that they read and those that they write. Changelogs are not among these.</summary>
internal sealed record PartReport(IReadOnlyList<string> Operators, IReadOnlyList<EdgeReport> Reads, IReadOnlyList<EdgeReport> Writes);

/// <param name="Rate">Records a second, since the last report.</param>
internal sealed record EdgeReport(string Topic, double Rate);
