using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using Akka.Actor;

namespace ActorBroker.Connect;

/// <summary>Runs its share of a group's connectors, for the cluster of an actor system's <see cref="BrokerClient"/>. A cluster that is away is waited for.</summary>
public sealed class ConnectWorker : IAsyncDisposable
{
    private readonly IActorRef _actor;
    private readonly Task _ended;

    private ConnectWorker(IActorRef actor) => (_actor, _ended) = (actor, actor.WatchAsync());

    /// <exception cref="ArgumentException">The group's name is none.</exception>
    public static ConnectWorker Start(ActorSystem system, ConnectOptions options)
    {
        var client = BrokerClient.Get(system);
        var site = new WorkerSite(client, new ConnectorCatalog(client, options.Group), options);
        return new ConnectWorker(system.ActorOf(Props.Create(() => new WorkerActor(site))));
    }

    /// <summary>Stops its connectors, and leaves them to the other workers. Takes a few seconds at most.</summary>
    public async ValueTask DisposeAsync()
    {
        _actor.Tell(new Stop());
        await _ended.WaitAsync(3 * Stop.Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
