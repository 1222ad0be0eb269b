

namespace ActorBroker.Cli.Bench;

/// <summary>How far one partition was read.</summary>
internal sealed class FetchPosition(int partition, long next, long? end)
{
    public int Partition { get; } = partition;

    /// <summary>The offset that is read next.</summary>
    public long Next { get; set; } = next;

    /// <summary>The offset at which reading ends, exclusive; null to read without end.</summary>
    public long? End { get; } = end;

    public bool IsDone => Next >= End;
}
