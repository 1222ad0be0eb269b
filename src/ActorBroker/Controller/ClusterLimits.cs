using ActorBroker.Messages.Configuration;

namespace ActorBroker.Controller;

/// <summary>broker.cluster.*, documented in reference.conf.</summary>
/// <param name="MovesMax">Moves of partitions under way in the whole cluster.</param>
/// <param name="MovesPerNodeMax">Of these, from or to one node.</param>
/// <param name="BalanceDelay">Balance is looked for when no node has come or gone for so long.</param>
/// <param name="ReplaceDelay">Replicas on a node that has been away for so long are made anew on others.</param>
/// <param name="LeaveTimeout">A node that ends waits for at most so long until another one has its vote.</param>
/// <param name="RecordsPerSnapshot">Records of the metadata log after which a snapshot takes their place.</param>
public sealed record ClusterLimits(
    int MovesMax, int MovesPerNodeMax, TimeSpan BalanceDelay, TimeSpan MoveTimeout, TimeSpan MoveRetryDelay, TimeSpan ReplaceDelay, TimeSpan LeaveTimeout, int RecordsPerSnapshot)
{
    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static ClusterLimits Read(SettingsReader at) => new(
        at.Count("moves-max", 1, 10_000),
        at.Count("moves-per-node-max", 1, 10_000),
        at.Duration("balance-delay", TimeSpan.Zero, TimeSpan.FromDays(365)),
        at.Duration("move-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7)),
        at.Duration("move-retry-delay", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)),
        at.Duration("replace-delay", TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)),
        at.Duration("leave-timeout", TimeSpan.Zero, TimeSpan.FromDays(1)),
        at.Count("records-per-snapshot", 10, 10_000_000));
}
