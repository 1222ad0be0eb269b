using ActorBroker.Log.Files;
using ActorBroker.Membership;
using ActorBroker.Sessions;
using ActorBroker.Storage;
using ActorBroker.Versions;
using Akka.Configuration;

namespace ActorBroker;

/// <summary>Checks the object store and the peers' releases before the node changes its data.</summary>
/// <param name="Folder">The data folder to use.</param>
/// <param name="Warnings">For the log, once the node has one.</param>
internal sealed record StartChecks(string Folder, IReadOnlyList<string> Warnings)
{
    /// <param name="temporaryFolder">Null to use the configured folder.</param>
    /// <exception cref="NodeStartException">Other nodes of the cluster run a version that this one cannot join,
    /// or the object store refuses this node.</exception>
    public static async Task<StartChecks> RunAsync(
        Config config, BrokerSettings settings, string? temporaryFolder, ILogFiles files, CancellationToken cancellationToken)
    {
        var warnings = settings.Kafka.Listeners.Where(listener => listener.BindsAllImplicitly).Select(WarningOfAllAddresses).ToList();
        if (OpenFileLimit.Allowed is { } allowed && OpenFileLimit.WarningFor(settings.OpenFilesMax, allowed) is { } tooFew)
        {
            warnings.Add(tooFew);
        }

        if (settings.Kafka.DescriptorsMax < settings.Kafka.ConnectionsMax / 2)
        {
            warnings.Add($"This process's limit on open files has room for {settings.Kafka.DescriptorsMax} connections, not for "
                + $"{settings.Kafka.ConnectionsMax} (broker.kafka.connections-max): raise `ulimit -n`, or lower the setting");
        }

        if (settings.ObjectStore.IsConfigured
            && await ObjectStoreCheck.RunAsync(settings.ObjectStore, settings.NodeId, cancellationToken).ConfigureAwait(
                false) is { } storeWarning)
        {
            warnings.Add(storeWarning);
        }

        if (temporaryFolder is not null)
        {
            return new StartChecks(temporaryFolder, warnings);
        }

        var seeds = config.GetStringList("akka.cluster.seed-nodes");
        var (folder, warning) = DataLocation.Find(settings.DataDir, settings.NodeId, isAlone: seeds.Count == 0);
        if (NodeProperties.TryRead(folder) is { } found && found.Format < BrokerRelease.Previous.Format)
        {
            await RefuseOtherReleasesAsync(config, settings, files, folder, found.Format, cancellationToken).ConfigureAwait(false);
        }

        return new StartChecks(folder, warning is null ? warnings : [.. warnings, warning]);
    }

    /// <summary>Older data is migrated only while no node of another release runs, because that ends the way back.</summary>
    private static async Task RefuseOtherReleasesAsync(
        Config config, BrokerSettings settings, ILogFiles files, string folder, int format, CancellationToken cancellationToken)
    {
        var peers = PeersFile.Read(files, folder);
        if (peers.All(peer => peer.Node == settings.NodeId) && config.GetStringList("akka.cluster.seed-nodes").Count == 0)
        {
            return;
        }

        var security = new NodeSecurity(settings.Security, TimeProvider.System);
        var others = await ReleaseProbe.FindOtherReleasesAsync(
            NodeConfig.WithPeers(config, settings.NodeId, peers), security.CreateSystem, cancellationToken).ConfigureAwait(false);
        if (others.Length > 0)
        {
            throw new NodeStartException(UpgradeRule.OlderData(folder, format, others));
        }
    }

    private static string WarningOfAllAddresses(ListenerSettings listener) =>
        $"broker.kafka.listeners.{listener.Name} binds all addresses, because it advertises {listener.AdvertisedHost} and has no host. "
        + $"Set broker.kafka.listeners.{listener.Name}.host to one address, or to {listener.Host} to confirm this.";
}
