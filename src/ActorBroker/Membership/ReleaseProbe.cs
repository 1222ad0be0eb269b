using ActorBroker.Storage;
using ActorBroker.Versions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;

namespace ActorBroker.Membership;

/// <summary>Finds the running nodes of other releases, before this node joins their Akka cluster or changes its data.</summary>
/// <remarks>Every release answers Akka's <see cref="Identify"/>, although that of format 0 cannot be understood. So a node shows its
/// version by the name of an actor, and the probe needs no message that an older node would not know. A node that does not answer counts
/// as stopped; should it be running, it gets no peer link.</remarks>
internal static class ReleaseProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly string MarkerName = $"metadata-version-{BrokerRelease.Current.Version}";

    /// <summary>The probe's own actor system is no cluster member, and does not take the node's port.</summary>
    private static readonly Config Settings = """
        akka { actor.provider = remote, loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp { port = 0, public-port = 0 } }
        """;

    /// <summary>Call it before the broker's actor is created. As a system actor, the marker also outlives that one.</summary>
    public static void Announce(ActorSystem system) => ((ExtendedActorSystem)system).SystemActorOf(Props.Empty, MarkerName);

    /// <param name="config">The node's configuration, with its last known peers among the seeds.</param>
    /// <param name="createSystem">Adds the node's certificate.</param>
    public static async Task<Address[]> FindOtherReleasesAsync(
        Config config, Func<Config, ActorSystem> createSystem, CancellationToken cancellationToken)
    {
        Address[] peers = [.. config.GetStringList("akka.cluster.seed-nodes").Select(Address.Parse)];
        var system = createSystem(Settings.WithFallback(config));
        try
        {
            var witness = system.ActorOf(Props.Create<UndecodablePeersActor>());
            system.EventStream.Subscribe(witness, typeof(AssociationErrorEvent));
            var differs = await Task.WhenAll(peers.Select(peer => RunsOtherReleaseAsync(system, peer, cancellationToken)))
                .ConfigureAwait(false);
            var undecodable = await witness.Ask<Address[]>(new ListPeers(), Timeout, cancellationToken).ConfigureAwait(false);
            return [.. peers.Where((_, index) => differs[index]).Union(undecodable)];
        }
        finally
        {
            await system.Terminate().ConfigureAwait(false);
        }
    }

    private static async Task<bool> RunsOtherReleaseAsync(ActorSystem system, Address peer, CancellationToken cancellationToken)
    {
        var (broker, marker) = (new RootActorPath(peer) / "user" / NodeFailure.RootName, new RootActorPath(peer) / "system" / MarkerName);
        try
        {
            // Akka reports a peer that has stopped meanwhile like a missing actor, so the broker is looked for again.
            return await ExistsAsync(broker).ConfigureAwait(false) && !await ExistsAsync(marker).ConfigureAwait(false)
                && await ExistsAsync(broker).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return false;
        }

        async Task<bool> ExistsAsync(ActorPath path) => await system.ActorSelection(path)
            .Ask<ActorIdentity>(new Identify(null), Timeout, cancellationToken).ConfigureAwait(false) is { Subject: not null };
    }

    private sealed record ListPeers;

    private sealed class UndecodablePeersActor : ReceiveActor
    {
        public UndecodablePeersActor()
        {
            HashSet<Address> peers = [];
            Receive<AssociationErrorEvent>(IncompatiblePeerActor.IsUndecodable, error => { peers.Add(error.RemoteAddress); });
            Receive<ListPeers>(_ => Sender.Tell(peers.ToArray()));
        }
    }
}
