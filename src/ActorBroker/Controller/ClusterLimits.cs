using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Controller;

/// <summary>broker.cluster.*, documented in reference.conf.</summary>
/// <param name="MovesMax">The limit of concurrent reassignments in the cluster.</param>
/// <param name="MovesPerNodeMax">The same limit per source or target node.</param>
/// <param name="BalanceDelay">Rebalancing starts when no node has joined or left for this long.</param>
/// <param name="ReplaceDelay">The replicas of a node that has been offline for this long are rebuilt on other nodes.</param>
/// <param name="LeaveTimeout">The longest time that a stopping node waits for another node to replace it as a voter of the metadata
/// quorum.</param>
/// <param name="RecordsPerSnapshot">The number of metadata log records between snapshots.</param>
internal sealed record ClusterLimits(
    int MovesMax, int MovesPerNodeMax, TimeSpan BalanceDelay, TimeSpan MoveTimeout, TimeSpan MoveRetryDelay, TimeSpan ReplaceDelay,
    TimeSpan LeaveTimeout, int RecordsPerSnapshot)
{
    internal LoadSettings Load { get; init; } = LoadSettings.Default;

    internal bool AutoFinalize { get; init; }

    internal TimeSpan TrashRetention { get; init; }

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static ClusterLimits Read(SettingsReader at) => new(
        at.Count("reassignments-max", 1, 10_000),
        at.Count("reassignments-per-node-max", 1, 10_000),
        at.Duration("balance-delay", TimeSpan.Zero, TimeSpan.FromDays(365)),
        at.Duration("reassignment-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7)),
        at.Duration("reassignment-retry-delay", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)),
        at.Duration("replace-delay", TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)),
        at.Duration("leave-timeout", TimeSpan.Zero, TimeSpan.FromDays(1)),
        at.Count("records-per-snapshot", 10, 10_000_000))
    {
        Load = LoadSettings.Read(at),
        AutoFinalize = at.Flag("auto-finalize"),
        TrashRetention = at.Duration("trash-retention", TimeSpan.Zero, TimeSpan.FromDays(36500)),
    };
}
