using ActorBroker.History;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Transactions;

/// <summary>broker.transactions.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="IdExpiry">Must exceed any producer's pause: after expiry, a new instance no longer fences the old one.</param>
internal sealed record TransactionSettings(int StatePartitions, TimeSpan TimeoutMax, TimeSpan IdExpiry)
{
    /// <summary>Null if the cluster's event history is disabled.</summary>
    internal EventRecorder? Events { get; init; }

    public static TransactionSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return new TransactionSettings(
            StatePartitions: at.Count("state-partitions", 1, 1000),
            TimeoutMax: at.Duration("timeout-max", TimeSpan.FromSeconds(1), TimeSpan.FromDays(20)),
            IdExpiry: at.Duration("id-expiry", TimeSpan.FromMinutes(1), TimeSpan.FromDays(36500)));
    }
}
