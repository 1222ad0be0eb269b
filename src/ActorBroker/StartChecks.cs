using ActorBroker.Log.Files;
using ActorBroker.Membership;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Transport;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker;

/// <summary>Checks the object store and compatibility with earlier releases before the node changes its data.</summary>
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

        // Look for peers of the first release only if the data folder is new or was written by that release: a node with newer data has
        // already joined its peers. Skip TLS ports, where the plain-text probe would be a failed handshake.
        if (NodeProperties.TryRead(folder) is null or { Format: 0 } && !config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl"))
        {
            await RefuseLegacyPeersAsync(seeds.Concat(PeersFile.Read(files, folder).Select(peer => peer.Address)), cancellationToken)
                .ConfigureAwait(false);
        }

        return new StartChecks(folder, warning is null ? warnings : [.. warnings, warning]);
    }

    /// <summary>Refuses to start if a peer runs the first release. This precedes the migration of the data folder, so the node can still be
    /// started with that release. A new node would wait for such peers forever, or form a second cluster beside them.</summary>
    private static async Task RefuseLegacyPeersAsync(IEnumerable<string> peers, CancellationToken cancellationToken)
    {
        var addresses = peers.Select(peer => Address.TryParse(peer, out var address) && address.HasGlobalScope ? address : null);
        if (await LegacyNodeProbe.FindAsync(addresses.OfType<Address>().Distinct(), cancellationToken).ConfigureAwait(false)
            is { Length: > 0 } legacy)
        {
            throw new NodeStartException($"{IncompatiblePeerActor.UpgradeAdvice(legacy)}. This node's data is unchanged");
        }
    }

    private static string WarningOfAllAddresses(ListenerSettings listener) =>
        $"broker.kafka.listeners.{listener.Name} binds all addresses, because it advertises {listener.AdvertisedHost} and has no host. "
        + $"Set broker.kafka.listeners.{listener.Name}.host to one address, or to {listener.Host} to confirm this.";
}
