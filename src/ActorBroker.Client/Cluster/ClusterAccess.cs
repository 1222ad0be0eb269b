using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Cluster;

/// <summary>Cluster metadata and request routing, shared by all producers and consumers of a client.</summary>
/// <remarks>Thread-safe. Backed by a <see cref="ClusterActor"/>; once that stops, every call fails with
/// <see cref="ClientClosedException"/>.</remarks>
internal sealed class ClusterAccess : IDisposable
{
    /// <summary>A fixed name, since an actor system has one client.</summary>
    public const string ActorName = "actorbroker-client";

    /// <summary>Timers have a limit, which a consumer's timeouts may exceed.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(49);

    private readonly Func<string, IBrokerRoute> _routeTo;
    private IActorRef _actor = ActorRefs.Nobody;
    private ClusterView _view = ClusterView.Empty;
    private long _lastId;

    private ClusterAccess(ActorSystem system, ClientSettings settings)
    {
        var setup = ClientSetup.Of(system).WithAkkaContactPoints(system);
        Settings = settings;
        var connections = new ConnectionFactory(setup.Network, setup.Clock, settings.ClientId, settings.Security, settings.ConnectTimeout);
        Router = new BrokerRouter(connections, new ContactList(settings.ContactPoints), new FirstContact(settings.FirstContactTimeout));
        if (setup.RouteTo is { } routeTo)
        {
            _routeTo = address => routeTo(system, address);
            return;
        }

        var timeout = settings.RequestTimeout;
        var sessions = system.ActorOf(Props.Create(() => new SessionsActor(connections, timeout)), $"{ActorName}-brokers");
        _routeTo = address => new BrokerRoute(address, Router, sessions);
    }

    public ClientSettings Settings { get; }

    public BrokerRouter Router { get; }

    public TimeProvider Clock => Router.Factory.Clock;

    public SchedulerClock RequestClock { get; private set; } = null!;

    public ContactList Contacts => Router.Contacts;

    /// <summary>The latest metadata; empty before the first refresh.</summary>
    public ClusterView View => Volatile.Read(ref _view);

    public static ClusterAccess Start(ActorSystem system, ClientSettings settings)
    {
        var access = new ClusterAccess(system, settings);
        access._actor = system.ActorOf(Props.Create(() => new ClusterActor(access)), ActorName);
        access.RequestClock = new SchedulerClock(system.Scheduler, access._actor);
        return access;
    }

    /// <summary>See <see cref="ContactList.Deprioritize"/>.</summary>
    public void Deprioritize(NodeId node)
    {
        if (AddressOf(node) is { } address)
        {
            Contacts.Deprioritize(address);
        }
    }

    /// <summary>Waits for a view newer than <paramref name="newerThan"/> that lists the topics, possibly with an error.</summary>
    /// <param name="topics">Null for all topics; empty for only the brokers.</param>
    /// <param name="createMissing">Whether to allow topic auto-creation.</param>
    /// <param name="newerThan">The number of the view that proved stale; −1 accepts any view that lists the topics.</param>
    /// <exception cref="BrokerUnavailableException">No broker responded within the request timeout.</exception>
    public async Task<ClusterView> RefreshAsync(
        IReadOnlyCollection<string>? topics, bool createMissing, long newerThan, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var id = Interlocked.Increment(ref _lastId);
        var done = new TaskCompletionSource<ClusterView>(TaskCreationOptions.RunContinuationsAsynchronously);
        Notify(new RefreshView(id, topics, createMissing, newerThan, done));
        using var cancelled = ct.UnsafeRegister(_ => Cancel(), null);
        using var closed = Router.Closed.UnsafeRegister(
            _ => done.TrySetException(new ClientClosedException("The client has ended with its actor system.")), null);
        return await done.Task.ConfigureAwait(false);

        void Cancel()
        {
            if (done.TrySetCanceled(ct)) Notify(new Abandon(id));
        }
    }

    /// <summary>Sends a request to any node, moving to the next after a connection failure or a retriable error, until the
    /// timeout.</summary>
    /// <exception cref="BrokerException">The broker's error, or the reason why no broker responded.</exception>
    public Task<TReply> AskAnyAsync<TReply>(ISessionRequest request, TimeSpan timeout, CancellationToken ct)
        where TReply : ISessionReply =>
        new ClusterCall(this, request).SendAsync<TReply>(timeout < TimeoutMax ? timeout : TimeoutMax, ct);

    public void Notify(IClusterMessage message) => _actor.Tell(message, ActorRefs.NoSender);

    /// <summary>Returns the recipient for requests to, and sessions with, the broker at an address.</summary>
    public IBrokerRoute RouteTo(string address) => _routeTo(address);

    /// <summary><c>host:port</c>; null when it is not known.</summary>
    public string? AddressOf(NodeId node) => View.Nodes.TryGetValue(node, out var known) ? known.Address : null;

    /// <summary>Called only by the <see cref="ClusterActor"/>.</summary>
    internal void Publish(ClusterView view)
    {
        Check.That(view.Number > View.Number);
        Volatile.Write(ref _view, view);
    }

    /// <summary>Called only by the <see cref="ClusterActor"/>, when it stops.</summary>
    public void Dispose() => Router.Dispose();
}
