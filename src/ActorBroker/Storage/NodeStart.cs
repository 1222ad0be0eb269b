namespace ActorBroker.Storage;

/// <summary>What a node knew when it first registered after its start.</summary>
/// <param name="At">A timestamp of the node's clock.</param>
/// <param name="HasRebooted">The data directory was last used under another boot ID.</param>
/// <param name="ProducerIdsEnd">The logs that the node started with have no batch of this producer ID or a higher one.</param>
internal sealed record NodeStart(long At, bool HasRebooted, long ProducerIdsEnd)
{
    /// <summary>How long elections wait for a node that starts later.</summary>
    public static readonly TimeSpan WaitForAllReplicas = TimeSpan.FromSeconds(10);

    /// <summary>See <see cref="Replication.ProcessId"/>.</summary>
    public int Process { get; init; }

    public bool IsRecent(TimeProvider clock) => clock.GetElapsedTime(At) < WaitForAllReplicas;
}
