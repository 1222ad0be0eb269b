using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>Owns the connections of producers and consumers. Each broker in use has a <see cref="BrokerActor"/> with one connection for
/// short requests, and each session has its own connection.</summary>
internal sealed class BrokersActor : ReceiveActor
{
    /// <summary>Messages that may wait for one connection.</summary>
    private const int WaitingMax = 10_000;

    private readonly ConnectionFactory _connections;
    private readonly ContactList _contacts;
    private readonly TimeSpan _requestTimeout;
    private readonly Dictionary<string, BrokerEntry> _brokers = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private int _sessions;

    public BrokersActor(ConnectionFactory connections, ContactList contacts, TimeSpan requestTimeout)
    {
        (_connections, _contacts, _requestTimeout) = (connections, contacts, requestTimeout);
        Receive<ForBroker>(OnMessage);
        Receive<Connected>(OnConnected);
        Receive<NotConnected>(OnNotConnected);
        Receive<SessionConnected>(OnSessionConnected);
        Receive<BrokerDisconnected>(ended =>
        {
            if (_brokers.TryGetValue(ended.Address, out var entry) && Sender.Equals(entry.Broker))
            {
                _brokers.Remove(ended.Address);
            }

            Context.Stop(Sender);
        });
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _log.Error(cause, "A connection to a broker failed in the client: {0}", cause.Message);
        return Directive.Stop;
    });

    private void OnMessage(ForBroker message)
    {
        if (message.Message is OpenProducer or OpenConsumer)
        {
            ConnectSession(message);
            return;
        }

        if (!_brokers.TryGetValue(message.Address, out var entry))
        {
            entry = _brokers[message.Address] = new BrokerEntry();
            _connections.OpenAsync(message.Address).PipeTo(
                Self, Self, connection => new Connected(message.Address, connection),
                failure => new NotConnected(message.Address, (ConnectionLostException)failure));
        }

        if (entry.Broker is { } broker)
        {
            broker.Tell(message.Message, message.Sender);
        }
        else if (entry.Waiting.Count < WaitingMax)
        {
            entry.Waiting.Add(message);
        }
        else
        {
            message.Sender.Tell(new BrokerUnreachable(message.Address, $"{WaitingMax} requests wait for the connection", false));
        }
    }

    private void OnConnected(Connected connected)
    {
        var (address, connections, contacts, connection) = (connected.Address, _connections, _contacts, connected.Connection);
        var entry = _brokers[address];
        entry.Broker = Context.ActorOf(Props.Create(() => new BrokerActor(address, connection, connections, contacts)));
        foreach (var message in entry.Waiting)
        {
            entry.Broker.Tell(message.Message, message.Sender);
        }

        entry.Waiting.Clear();
    }

    private void OnNotConnected(NotConnected failed)
    {
        if (_brokers.Remove(failed.Address, out var entry))
        {
            foreach (var message in entry.Waiting)
            {
                message.Sender.Tell(new BrokerUnreachable(failed.Address, failed.Why.Message, failed.Why.IsPermanent));
            }
        }
    }

    private void ConnectSession(ForBroker message) => _connections.OpenAsync(message.Address).PipeTo(
        Self,
        Self,
        connection => new SessionConnected(message, connection),
        failure =>
        {
            var lost = (ConnectionLostException)failure;
            message.Sender.Tell(new BrokerUnreachable(message.Address, lost.Message, lost.IsPermanent));
            return new SessionConnected(message, null);
        });

    private void OnSessionConnected(SessionConnected connected)
    {
        var (client, connection) = (connected.Request.Sender, connected.Connection);
        if (connection is null)
        {
            return;
        }

        // Capture only locals: Props.Create compiles any other argument expression on every call.
        if (connected.Request.Message is OpenProducer producer)
        {
            var timeout = _requestTimeout;
            Context.ActorOf(Props.Create(() => new ProducerSessionActor(client, connection, producer, timeout)), $"producer-{++_sessions}");
        }
        else
        {
            var (connections, address) = (_connections, connected.Request.Address);
            Func<Task<KafkaConnection>> connect = () => connections.OpenAsync(address);
            var responseTimeout = connections.ConnectTimeout;
            Context.ActorOf(
                Props.Create(() => new ConsumerSessionActor(client, connection, connect, responseTimeout)), $"consumer-{++_sessions}");
        }
    }

    private sealed class BrokerEntry
    {
        public IActorRef? Broker { get; set; }

        public List<ForBroker> Waiting { get; } = [];
    }

    private sealed record Connected(string Address, KafkaConnection Connection);

    private sealed record NotConnected(string Address, ConnectionLostException Why);

    private sealed record SessionConnected(ForBroker Request, KafkaConnection? Connection);
}

/// <summary>From a broker's actor to its parent: the connection has closed, so the next message needs a new one.</summary>
internal sealed record BrokerDisconnected(string Address);
