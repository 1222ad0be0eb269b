using System.Net.Sockets;
using ActorBroker.Cluster;
using ActorBroker.Limits;
using ActorBroker.Sessions.Transport;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Sessions;

/// <summary>Accepts client and peer connections up to the limit, starts a <see cref="ClientSessionActor"/> for each, and triggers their
/// timeout checks.</summary>
/// <remarks>Peers are served at once, because a node cannot start without them. Clients wait briefly for <see cref="ServeClients"/>. A
/// session that fails is stopped, and its client reconnects.</remarks>
internal sealed class KafkaListenerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestSweep = TimeSpan.FromSeconds(1);
    private readonly IReadOnlyList<IClientListener> _listeners;
    private readonly Dictionary<string, NodeServices> _nodeByListener;
    private readonly NodeServices _node;
    private readonly RequestTable _table;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<IActorRef, (SessionClock Clock, string Address)> _sessions = [];
    private readonly Dictionary<string, int> _byAddress = [];
    private readonly Dictionary<IClientListener, Task<IClientConnection>> _accepting = [];
    private long _accepted;
    private bool _servesClients;

    public KafkaListenerActor(IReadOnlyList<IClientListener> listeners, NodeServices node, RequestTable table)
    {
        _listeners = listeners;
        _nodeByListener = listeners.Select(listener => listener.Name).Distinct().ToDictionary(
            name => name, name => node with
            {
                Listener = node.Settings.Listeners.FirstOrDefault(settings => settings.Name == name),
                Metadata = name.Length == 0 ? node.Metadata : new ListenerMetadata(node.Metadata, name),
            });
        _node = node;
        _table = table;
        Receive<Accepted>(OnAccepted);
        Receive<AcceptFailed>(OnAcceptFailed);
        Receive<RetryAccept>(again => Accept(again.Listener));
        Receive<SweepTick>(_ => OnSweepTick());
        Receive<Terminated>(OnTerminated);
        Receive<ServeClients>(OnServeClients);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _log.Error(cause, "A client session failed: {0}", cause.Message);
        return Directive.Stop;
    });

    protected override void PreStart()
    {
        var interval = SessionClock.IntervalOf(_node.Settings);
        Timers.StartPeriodicTimer(nameof(SweepTick), new SweepTick(), interval < LongestSweep ? interval : LongestSweep);
        foreach (var listener in _listeners)
        {
            Accept(listener);
        }
    }

    protected override void PostStop()
    {
        foreach (var listener in _listeners)
        {
            listener.Dispose();
        }

        // Close connections that are accepted after the stop, or their clients would hang until the process exits.
        foreach (var accepting in _accepting.Values)
        {
            accepting.ContinueWith(
                static late => late.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default);
        }
    }

    private void Accept(IClientListener listener)
    {
        var accepting = listener.AcceptAsync();
        _accepting[listener] = accepting;
        accepting.PipeTo(Self, Self, connection => new Accepted(listener, connection), cause => new AcceptFailed(listener, cause));
    }

    private void OnAccepted(Accepted accepted)
    {
        var (listener, connection) = accepted;
        if (WhyRefused(connection) is { } why)
        {
            if (_node.Limits.Refused.TryPass(out var suppressed, connection.Address))
            {
                _log.Warning("Kafka client {0} refused: {1}{2}", connection.Client, why, LogRateLimiter.SuppressedSuffix(suppressed));
            }

            connection.Dispose();
        }
        else
        {
            // The arguments are locals, because Props.Create can read those without compiling the expression.
            var (node, table, clock) =
                (_nodeByListener[listener.Name] with { IsStarting = !_servesClients }, _table, new SessionClock(_node.Settings));
            var props = Props.Create(() => new ClientSessionActor(connection, node, table, clock));
            var session = Context.ActorOf(props.WithDispatcher("broker.session-dispatcher"), $"client-{_accepted++}");
            Context.Watch(session);
            _sessions.Add(session, (clock, connection.Address));
            _node.Limits.Connections = _sessions.Count;
            _byAddress[connection.Address] = _byAddress.GetValueOrDefault(connection.Address) + 1;
        }

        Accept(listener);
    }

    private string? WhyRefused(IClientConnection connection) =>
        _sessions.Count >= _node.Settings.ConnectionsMax
            ? $"{_sessions.Count} connections are open, the limit (broker.kafka.connections-max)"
        : _sessions.Count >= _node.Settings.DescriptorsMax
            ? $"{_sessions.Count} connections are open, all that the process's limit on open files has room for: raise `ulimit -n`, "
                + "or lower broker.storage.open-files-max"
        : _node.Settings.ConnectionsPerAddressMax is { } max && _byAddress.GetValueOrDefault(connection.Address) >= max
            ? $"{max} connections from {connection.Address} are open, the limit (broker.kafka.connections-per-address-max)"
        : null;

    private void OnTerminated(Terminated terminated)
    {
        if (_sessions.Remove(terminated.ActorRef, out var session) && --_byAddress[session.Address] == 0)
        {
            _byAddress.Remove(session.Address);
        }

        _node.Limits.Connections = _sessions.Count;
    }

    private void OnServeClients(ServeClients serve)
    {
        _servesClients = true;
        foreach (var session in _sessions.Keys)
        {
            session.Tell(serve);
        }
    }

    private void OnSweepTick()
    {
        var now = (long)_node.Now().TotalMilliseconds;
        foreach (var (session, (clock, _)) in _sessions)
        {
            if (clock.IsDue(now) || _node.Storage.Ranks.IsWithdrawn)
            {
                session.Tell(new SessionCheck());
            }
        }
    }

    private void OnAcceptFailed(AcceptFailed failed)
    {
        if (failed.Cause is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
        {
            return;
        }

        // Usually the open-file limit. Existing connections continue, and accepting resumes after a pause.
        if (_node.Limits.NotAccepted.TryPass(out var suppressed))
        {
            _log.Warning("A Kafka client could not be accepted: {0}{1}", failed.Cause.Message, LogRateLimiter.SuppressedSuffix(suppressed));
        }

        Timers.StartSingleTimer((nameof(RetryAccept), failed.Listener), new RetryAccept(failed.Listener), PauseAfterFailure);
    }

    private sealed record Accepted(IClientListener Listener, IClientConnection Connection);

    private sealed record AcceptFailed(IClientListener Listener, Exception Cause);

    private sealed record SweepTick;

    private sealed record RetryAccept(IClientListener Listener);
}
