using ActorBroker.Client.Cluster;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace ActorBroker.Client.Tests.Cluster;

/// <summary>An actor system with manual time and a calling-thread dispatcher, and one scripted node.</summary>
internal sealed class SimulatedWorld : IDisposable
{
    public const string LiveAddress = FakeResponses.NodeAddress;
    public const string DeadAddress = "gone:9095";

    private static readonly Config Simulated = ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = []
          scheduler.implementation = "{{typeof(SimulatedScheduler).AssemblyQualifiedName}}"
          actor.default-dispatcher.type = "Akka.TestKit.CallingThreadDispatcherConfigurator, Akka.TestKit"
          actor.internal-dispatcher.type = "Akka.TestKit.CallingThreadDispatcherConfigurator, Akka.TestKit"
          coordinated-shutdown.run-by-actor-system-terminate = off
        }
        """);

    private readonly SimulatedScheduler _scheduler;

    public SimulatedWorld(params string[] contactPoints)
    {
        System = Applications.WithFakeBroker(Simulated);
        _scheduler = (SimulatedScheduler)System.Scheduler;
        Settings = new ClientSettings(
            contactPoints.Length == 0 ? [LiveAddress] : [.. contactPoints],
            "tests",
            TimeSpan.FromSeconds(30),
            TimeSpan.FromSeconds(5),
            TimeSpan.FromSeconds(5),
            TimeSpan.FromMinutes(5),
            new BackoffSettings(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1)));
        var world = this;
        System.EventStream.Subscribe(System.ActorOf(Props.Create(() => new Reader(world)), "reader"), typeof(Warning));
        Cluster = ClusterAccess.Start(System, Settings);
        StartNode();
    }

    public ActorSystem System { get; }

    public ClientSettings Settings { get; }

    public ClusterAccess Cluster { get; }

    /// <summary>The requests that the node has received, and when.</summary>
    public List<(TimeSpan At, ISessionRequest Request)> Received { get; } = [];

    /// <summary>What the client has logged.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The node's response to a request; null for none.</summary>
    public Func<ISessionRequest, ISessionReply?> Response { get; set; } = request =>
        request is DescribeCluster describe ? FakeResponses.Describe(describe.Topics ?? []) : null;

    private IActorRef Node { get; set; } = ActorRefs.Nobody;

    public TimeSpan Now => _scheduler.Elapsed;

    public void StartNode()
    {
        var world = this;
        Node = System.ActorOf(Props.Create(() => new FakeBroker(world)), "broker");
    }

    public void StopNode() => RunInline(() => System.Stop(Node));

    /// <summary>Responds to the first request that had no response.</summary>
    public void RespondLate(ISessionReply reply) => RunInline(() => System.ActorSelection(Node.Path / "sessions").Tell(reply));

    /// <summary>Advances the simulated time in steps of 10 ms, so that timers that are set along the way also fire.</summary>
    public void Advance(TimeSpan time)
    {
        for (var end = Now + time; Now < end;)
        {
            var step = TimeSpan.FromMilliseconds(10);
            RunInline(() => _scheduler.Advance(end - Now < step ? end - Now : step));
        }
    }

    /// <summary>Awaits a task that needs no more simulated time.</summary>
    public static Task<T> Outcome<T>(Task<T> task) => task.WaitAsync(TimeSpan.FromSeconds(30));

    public void Dispose() => System.Terminate();

    /// <summary>Under xUnit's synchronization context, tasks would continue on the thread pool while the simulated time moves on.</summary>
    private static void RunInline(Action action)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private sealed class Reader : ReceiveActor
    {
        public Reader(SimulatedWorld world) => Receive<Warning>(warning => world.Warnings.Add(warning.Message.ToString()!));
    }

    private sealed class FakeBroker : UntypedActor
    {
        public FakeBroker(SimulatedWorld world) => Context.ActorOf(Props.Create(() => new FakeSessions(world)), "sessions");

        protected override void OnReceive(object message) => Unhandled(message);
    }

    private sealed class FakeSessions : ReceiveActor
    {
        private readonly List<IActorRef> _waiting = [];

        public FakeSessions(SimulatedWorld world)
        {
            Receive<ISessionRequest>(request => OnRequest(world, request));
            Receive<ISessionReply>(late => _waiting[0].Tell(late));
        }

        private void OnRequest(SimulatedWorld world, ISessionRequest request)
        {
            world.Received.Add((world.Now, request));
            if (world.Response(request) is { } reply)
            {
                Sender.Tell(reply);
            }
            else
            {
                _waiting.Add(Sender);
            }
        }

        /// <summary>A broker that stops closes its connections, which fails the requests in flight.</summary>
        protected override void PostStop() =>
            _waiting.ForEach(sender => sender.Tell(new BrokerUnreachable(LiveAddress, "the connection closed", IsPermanent: false)));
    }
}
