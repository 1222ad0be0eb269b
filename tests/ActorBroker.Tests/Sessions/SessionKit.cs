using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Sessions;

/// <summary>A session with probes for its client, controller, groups and partitions, and a manual clock. All run on the test's thread, so
/// messages are processed synchronously.</summary>
public abstract class SessionKit : TestKit
{
    private readonly PartitionDirectory _directory = new();
    private readonly FixedMetadata _metadata;

    protected SessionKit()
        : base(TestKitConfig.VirtualTime)
    {
        Client = CreateTestProbe();
        Controller = CreateTestProbe();
        Groups = CreateTestProbe();
        Host = CreateTestProbe();
        _metadata = new FixedMetadata(Controller);
    }

    protected TestProbe Client { get; }

    protected TestProbe Controller { get; }

    protected TestProbe Groups { get; }

    /// <summary>The node's partition host.</summary>
    protected TestProbe Host { get; }

    /// <summary>The node's view of the cluster; initially only itself, node 1.</summary>
    private protected ClusterImage Image
    {
        get => _metadata.Current;
        set => _metadata.Current = value;
    }

    protected NodeId MetadataLeader
    {
        get => _metadata.Leader;
        set => _metadata.Leader = value;
    }

    internal PartitionDirectory Directory => _directory;

    protected TestScheduler Clock => (TestScheduler)Sys.Scheduler;

    internal NodeServices Node(params string[] settings)
    {
        var read = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Set = settings }));
        return new NodeServices(
            read.NodeId, _metadata, _directory, Host, Groups, read.Kafka, read.TopicDefaults, AutoCreate: true,
            new NodeStorage(new DiskFiles(), "data", new SchedulerClock(Clock)));
    }

    private protected static ImmutableDictionary<NodeId, NodeImage> Cluster(params NodeImage[] nodes) =>
        nodes.ToImmutableDictionary(node => node.Id);

    /// <summary>Creates a topic whose partitions are probes, and returns the first.</summary>
    protected TestProbe Topic(string name, int partitions = 1)
    {
        var id = Guid.NewGuid();
        var topic = new TopicImage(
            id,
            name,
            false,
            [.. Enumerable.Range(0, partitions).Select(i => new PartitionImage(i, [new NodeId(1)], new NodeId(1), new LeaderEpoch(1)))],
            ImmutableDictionary<string, string>.Empty);
        _metadata.Current = _metadata.Current.With(topic);
        var probes = Enumerable.Range(0, partitions).Select(_ => CreateTestProbe()).ToArray();
        for (var i = 0; i < partitions; i++)
        {
            Route(new TopicPartition(name, i), probes[i], id);
        }

        return probes[0];
    }

    protected void FailPartition(string topic) => Reroute(topic, route => route with { Fenced = "test" });

    private protected void Reroute(string topic, Func<PartitionRoute, PartitionRoute> change) =>
        Set(new TopicPartition(topic, 0), change(_directory.Find(new TopicPartition(topic, 0))!));

    /// <summary>Removes the partition from this node; the topic remains.</summary>
    protected void Unroute(string topic) => _directory.Remove(new TopicPartition(topic, 0));

    protected void RemoveLeader(string topic)
    {
        var image = _metadata.Current.Topic(topic)!;
        _metadata.Current = _metadata.Current.With(
            image with { Partitions = [.. image.Partitions.Select(partition => partition with { Leader = NodeId.None })] });
        Unroute(topic);
    }

    protected void Delete(string topic)
    {
        _metadata.Current = _metadata.Current.Without(_metadata.Current.Topic(topic)!);
        Unroute(topic);
    }

    /// <summary>Starts an actor on the test's thread; the client watches it.</summary>
    protected IActorRef Start(Props props)
    {
        // ActorOf would start it later, on the guardian's thread, which would also process its first messages.
        var session = new TestActorRef<ActorBase>(Sys, props.WithDispatcher(CallingThreadDispatcher.Id)).Ref;
        Client.Watch(session);
        return session;
    }

    protected static void ExpectNothing(TestProbe probe) => Assert.False(probe.HasMessages);

    private void Route(TopicPartition partition, TestProbe probe, Guid id) =>
        Set(partition, new PartitionRoute(
            probe, PartitionRole.Leader, new LeaderEpoch(1), id,
            BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults, null));

    private void Set(TopicPartition partition, PartitionRoute route) => _directory.Set(partition, route);

    private sealed class FixedMetadata(IActorRef controller) : IClusterMetadata
    {
        public NodeId Leader { get; set; } = NodeId.None;

        public ClusterImage Current { get; set; } = ClusterImage.Empty with
        {
            ClusterId = Guid.NewGuid(),
            Nodes = Cluster(new NodeImage(new NodeId(1), "localhost", 9092, null)),
        };

        public IActorRef Controller { get; } = controller;
    }

    private sealed class SchedulerClock(TestScheduler scheduler) : TimeProvider
    {
        /// <summary>Elapsed times are computed as doubles, which would round the ticks of a date.</summary>
        private readonly DateTimeOffset _bootedAt = scheduler.Now.AddDays(-1);

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => (scheduler.Now - _bootedAt).Ticks;
    }
}
