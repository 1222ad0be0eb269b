using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>Owns the connections of producers and consumers. Each broker in use has a <see cref="BrokerActor"/> with one connection for short requests, and each session has its own connection.</summary>
internal sealed class BrokersActor : ReceiveActor
{
    /// <summary>Messages that may wait for one connection.</summary>
    private const int WaitingMax = 10_000;

    private readonly ConnectionFactory _connections;
    private readonly ContactList _contacts;
    private readonly TimeSpan _requestTimeout;
    private readonly Dictionary<string, Way> _ways = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private int _sessions;

    public BrokersActor(ConnectionFactory connections, ContactList contacts, TimeSpan requestTimeout)
    {
        (_connections, _contacts, _requestTimeout) = (connections, contacts, requestTimeout);
        Receive<ForBroker>(OnMessage);
        Receive<Connected>(OnConnected);
        Receive<NotConnected>(OnNotConnected);
        Receive<SessionConnected>(OnSessionConnected);
        Receive<WayEnded>(ended =>
        {
            if (_ways.TryGetValue(ended.Address, out var way) && Sender.Equals(way.Broker))
            {
                _ways.Remove(ended.Address);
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

        if (!_ways.TryGetValue(message.Address, out var way))
        {
            way = _ways[message.Address] = new Way();
            _connections.OpenAsync(message.Address).PipeTo(
                Self, Self, connection => new Connected(message.Address, connection), failure => new NotConnected(message.Address, (ConnectionLostException)failure));
        }

        if (way.Broker is { } broker)
        {
            broker.Tell(message.Message, message.Sender);
        }
        else if (way.Waiting.Count < WaitingMax)
        {
            way.Waiting.Add(message);
        }
        else
        {
            message.Sender.Tell(new OutOfReach(message.Address, $"{WaitingMax} requests wait for the connection", false));
        }
    }

    private void OnConnected(Connected connected)
    {
        var (address, connections, contacts, connection) = (connected.Address, _connections, _contacts, connected.Connection);
        var way = _ways[address];
        way.Broker = Context.ActorOf(Props.Create(() => new BrokerActor(address, connection, connections, contacts)));
        foreach (var message in way.Waiting)
        {
            way.Broker.Tell(message.Message, message.Sender);
        }

        way.Waiting.Clear();
    }

    private void OnNotConnected(NotConnected failed)
    {
        if (_ways.Remove(failed.Address, out var way))
        {
            foreach (var message in way.Waiting)
            {
                message.Sender.Tell(new OutOfReach(failed.Address, failed.Why.Message, failed.Why.IsHopeless));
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
            message.Sender.Tell(new OutOfReach(message.Address, lost.Message, lost.IsHopeless));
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
            var silenceMax = connections.ConnectTimeout;
            Context.ActorOf(Props.Create(() => new ConsumerSessionActor(client, connection, connect, silenceMax)), $"consumer-{++_sessions}");
        }
    }

    private sealed class Way
    {
        public IActorRef? Broker { get; set; }

        public List<ForBroker> Waiting { get; } = [];
    }

    private sealed record Connected(string Address, KafkaConnection Connection);

    private sealed record NotConnected(string Address, ConnectionLostException Why);

    private sealed record SessionConnected(ForBroker Request, KafkaConnection? Connection);
}

/// <summary>From a broker's actor to its parent: the connection has closed, so the next message needs a new one.</summary>
internal sealed record WayEnded(string Address);
