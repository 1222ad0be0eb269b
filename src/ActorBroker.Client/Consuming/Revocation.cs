namespace ActorBroker.Client.Consuming;

/// <summary>A revocation in progress. Its steps: wait for the current record, commit the offsets, call OnRevoked.</summary>
/// <param name="isPart">Whether the consumer keeps its other partitions.</param>
internal sealed class Revocation(IReadOnlyList<AssignedPartition> partitions, bool isPart, bool areLost, Action then)
{
    public IReadOnlyList<AssignedPartition> Partitions => partitions;

    public bool IsPart => isPart;

    /// <summary>Whether another member may already own the partitions.</summary>
    public bool AreLost { get; set; } = areLost;

    /// <summary>Whether it waits for the application to finish the current record.</summary>
    public bool IsWaiting { get; set; }

    public Action Then { get; set; } = then;
}
