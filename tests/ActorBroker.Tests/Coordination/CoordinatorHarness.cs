using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.TestKit;

namespace ActorBroker.Tests.Coordination;

/// <summary>A real coordinator over a <see cref="ModelLog"/>, on the test's thread and on virtual time.</summary>
internal sealed class CoordinatorHarness : IDisposable
{
    private static readonly TopicPartition Partition = new("state", 0);
    private static readonly BrokerSettings Defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions()));

    private readonly IActorRef _partition;
    private readonly IActorRef _parent;
    private readonly VirtualTime _clock;
    private IActorRef _coordinator = ActorRefs.Nobody;

    private CoordinatorHarness(ActorSystem system, ModelLog log, Func<PartitionRoute, PartitionDirectory, TimeProvider, Props> coordinator)
    {
        Log = log;
        _partition = Start(system, _ => { }, (message, sender) => log.Requests.Enqueue((message, sender)));
        var route = new PartitionRoute(_partition, PartitionRole.Leader, new(1), Guid.Empty, Defaults.TopicDefaults, null);
        var directory = new PartitionDirectory();
        directory.Set(Partition, route);
        _clock = new VirtualTime(system.Scheduler);
        var props = coordinator(route, directory, _clock).WithDispatcher(CallingThreadDispatcher.Id);
        _parent = Start(system, context => _coordinator = context.ActorOf(props), (message, _) => Received.Add(message));
    }

    public ModelLog Log { get; }

    /// <summary>What the coordinator has sent to its clients and its parent.</summary>
    public List<object> Received { get; } = [];

    public static CoordinatorHarness ForGroups(ActorSystem system, NodeServices node, ModelLog log)
    {
        var members = 0;
        var settings = Defaults.Groups with { NewId = () => new Guid(++members, 0, 0, new byte[8]) };
        return new(system, log, (route, directory, clock) =>
            Props.Create<GroupCoordinatorActor>(Partition, route, settings, node.Metadata, directory, clock));
    }

    public static CoordinatorHarness ForTransactions(ActorSystem system, ModelLog log) => new(system, log, (route, directory, clock) =>
        Props.Create<TransactionCoordinatorActor>(
            Partition, route, Defaults.Transactions with { IdExpiry = TimeSpan.FromMinutes(1) },
            new ClusterMetadata(new PublishedImage(), ActorRefs.Nobody), directory, clock));

    public void Tell(object command, IActorRef? client = null) => _coordinator.Tell(command, client ?? _parent);

    /// <summary>Steps the coordinator's wall clock without advancing elapsed time.</summary>
    public void StepClock(TimeSpan by) => _clock.Step += by;

    /// <summary>Sends a command, lets the log serve everything, and returns the last reply of this type.</summary>
    public T Ask<T>(object command)
    {
        var before = Received.Count;
        Tell(command);
        Log.ServeAll();
        return Received.Skip(before).OfType<T>().Last();
    }

    public void Dispose()
    {
        Log.ServeAll();
        _parent.Tell(PoisonPill.Instance);
        _partition.Tell(PoisonPill.Instance);
    }

    /// <summary>Unlike a top-level actor from <c>ActorOf</c>, a test actor has started when its constructor returns.</summary>
    public static IActorRef Start(ActorSystem system, Action<IActorContext> start, Action<object, IActorRef> receive) =>
        new TestActorRef<Recorder>(system, Props.Create<Recorder>(start, receive)).Ref;

    internal sealed class Recorder : ReceiveActor
    {
        public Recorder(Action<IActorContext> start, Action<object, IActorRef> receive)
        {
            ReceiveAny(message => receive(message, Sender));
            start(Context);
        }
    }

    private sealed class VirtualTime(IScheduler scheduler) : TimeProvider
    {
        /// <summary>Elapsed times are computed as doubles, which would round the ticks of a date.</summary>
        private readonly DateTimeOffset _bootedAt = scheduler.Now.AddDays(-1);

        public TimeSpan Step { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => (scheduler.Now - _bootedAt).Ticks;

        public override DateTimeOffset GetUtcNow() => scheduler.Now + Step;
    }
}
