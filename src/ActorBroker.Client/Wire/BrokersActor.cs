using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>Owns the connections of producers and consumers. Each broker in use has a <see cref="BrokerActor"/> with one connection for short requests, and each session has its own connection.</summary>
internal sealed class BrokersActor : ReceiveActor
{
    /// <summary>Messages that may wait for one connection.</summary>
    private const int WaitingMax = 10_000;

    private readonly ClientSetup _setup;
    private readonly ClientSettings _settings;
    private readonly ContactList _contacts;
    private readonly Dictionary<string, Way> _ways = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private int _sessions;

    public BrokersActor(ClientSetup setup, ClientSettings settings, ContactList contacts)
    {
        (_setup, _settings, _contacts) = (setup, settings, contacts);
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
            Connect(message.Address).PipeTo(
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
        var (address, setup, settings, contacts, connection) = (connected.Address, _setup, _settings, _contacts, connected.Connection);
        var way = _ways[address];
        way.Broker = Context.ActorOf(Props.Create(() => new BrokerActor(address, connection, setup, settings, contacts)));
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

    private void ConnectSession(ForBroker message) => Connect(message.Address).PipeTo(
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
            var timeout = _settings.RequestTimeout;
            Context.ActorOf(Props.Create(() => new ProducerSessionActor(client, connection, producer, timeout)), $"producer-{++_sessions}");
        }
        else
        {
            var (setup, settings, address) = (_setup, _settings, connected.Request.Address);
            Func<Task<KafkaConnection>> connect = () => ConnectAsync(setup, address, settings);
            var silenceMax = settings.ConnectTimeout;
            Context.ActorOf(Props.Create(() => new ConsumerSessionActor(client, connection, connect, silenceMax)), $"consumer-{++_sessions}");
        }
    }

    private Task<KafkaConnection> Connect(string address) => ConnectAsync(_setup, address, _settings);

    /// <exception cref="ConnectionLostException">The connection could not be opened.</exception>
    public static async Task<KafkaConnection> ConnectAsync(ClientSetup setup, string address, ClientSettings settings)
    {
        using var patience = new CancellationTokenSource(settings.ConnectTimeout, setup.Clock);
        var broker = BrokerAddress.ParseContactPoint(address)!;
        return await KafkaConnection.OpenAsync(setup.Network, broker, settings.ClientId, settings.Security, patience.Token)
            .ConfigureAwait(false);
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
