using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Versions;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorBroker.Tests.Controller;

/// <summary>A metadata leader whose log the test controls: proposals stay pending until they are committed or abandoned.</summary>
internal sealed class FakeMetadataLeader : IMetadataLeader
{
    public static readonly Guid ClusterId = new(1, 2, 3, new byte[8]);
    private readonly Queue<(IReadOnlyList<IMetadataEvent> Events, Action<bool>? Done)> _proposals = [];
    private readonly Dictionary<int, ClusterMember> _members = [];
    private ImmutableHashSet<int> _lost = [];
    private MetadataState _committed;
    private int _ids;

    /// <param name="nodes">Node 1 leads; all of them are registered and can be reached.</param>
    public FakeMetadataLeader(int nodes = 3)
    {
        var settings = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions()));
        Settings = new ControllerSettings(
            new NodeImage(new NodeId(1), "localhost", 9092, null, AddressOf(1)),
            settings.TopicDefaults,
            DefaultPartitions: 2,
            settings.DefaultReplicas,
            PartitionsMax: 100,
            PartitionsTotalMax: 150,
            new ClusterLimits(
                4, 2, TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(20), TimeSpan.FromMinutes(15),
                TimeSpan.FromMinutes(1), 1000),
            () => new Guid(++_ids, 0, 0, new byte[8]),
            new Random(1))
        {
            Clock = TimeProvider.System,
        };
        Peers = new ClusterPeers(Address.Parse(AddressOf(1)));
        _committed = MetadataState.Empty.Apply(new ClusterCreated(ClusterId));
        for (var node = 1; node <= nodes; node++)
        {
            _committed = _committed.Apply(Registered(node));
            Join(node, BrokerRelease.Current);
        }

        ProposedState = _committed;
    }

    public ControllerSettings Settings { get; set; }

    public MetadataState ProposedState { get; private set; }

    public ClusterImage Committed => _committed.Image;

    /// <summary>Nodes whose metadata replica does not respond.</summary>
    public HashSet<NodeId> Silent { get; } = [];

    public bool IsResponsive(NodeId node) => !Silent.Contains(node);

    /// <summary>Nodes whose metadata replica acknowledges the log.</summary>
    public HashSet<NodeId> Replicating { get; } = [];

    public bool IsReplicating(NodeId node) => Replicating.Contains(node);

    public long AcknowledgedBy(NodeImage node) => Committed.Version;

    public ClusterPeers Peers { get; }

    public ILoggingAdapter Log { get; set; } = NoLogger.Instance;

    public TimeSpan Now { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Replies to commands sent from this node.</summary>
    public List<IReply> Replies { get; } = [];

    /// <summary>Events that wait for their commit.</summary>
    public IEnumerable<IMetadataEvent> Proposed => _proposals.SelectMany(proposal => proposal.Events);

    public static CommandSender Sender { get; } = new(new RecordingActorRef(), -1);

    public static string AddressOf(int node) => $"akka.tcp://actorbroker@10.0.0.{node}:2552";

    public static NodeRegistered Registered(int node) => new(node, 0, FolderOf(node), "localhost", 9092 + node, null, AddressOf(node));

    public static Guid FolderOf(int node) => new(1000 + node, 0, 0, new byte[8]);

    /// <summary>A manager that has old reports of unlimited disks, also from nodes that join later.</summary>
    public ReassignmentManager NewReassignments()
    {
        var (manager, now) = (new ReassignmentManager(this), Now);
        Now = TimeSpan.Zero;
        for (var node = 1; node <= 10; node++)
        {
            manager.Reports.Add(new ReportLoad(node, LoadSettings.Default.Window, IsComplete: false, [], default, [], 0, long.MaxValue));
        }

        Now = now;
        return manager;
    }

    public void Propose(IReadOnlyList<IMetadataEvent> events, Action<bool>? done = null)
    {
        ProposedState = ProposedState.Apply(events, ProposedState.Image.Version);
        _proposals.Enqueue((events, done));
    }

    public void Reply(in CommandSender sender, IReply reply) => Replies.Add(reply);

    /// <summary>Commits the pending proposals and any that follow from them.</summary> <returns>The events.</returns>
    public IMetadataEvent[] Commit()
    {
        List<IMetadataEvent> all = [];
        while (_proposals.TryDequeue(out var proposal))
        {
            _committed = _committed.Apply(proposal.Events, _committed.Image.Version + 1);
            all.AddRange(proposal.Events);
            proposal.Done?.Invoke(true);
        }

        return [.. all];
    }

    /// <summary>Simulates a failover to a leader that has none of the pending proposals.</summary>
    public void LoseLeadership()
    {
        ProposedState = _committed;
        while (_proposals.TryDequeue(out var proposal))
        {
            proposal.Done?.Invoke(false);
        }
    }

    /// <summary>Applies events as if another leader had written them.</summary>
    public void Given(params IMetadataEvent[] events)
    {
        Propose(events);
        Commit();
    }

    public T OneReply<T>()
        where T : IReply
    {
        var reply = Assert.IsType<T>(Assert.Single(Replies));
        Replies.Clear();
        return reply;
    }

    /// <summary>A topic whose partitions all have these replicas; the first one leads.</summary>
    public Guid GivenReplicatedTopic(string name, int partitions, params int[] replicas)
    {
        var id = new Guid(name.Length, 8, (short)name[0], new byte[8]);
        Given(new TopicCreated(id, name, false, [.. Enumerable.Repeat(replicas, partitions)], []));
        return id;
    }

    /// <summary>Creates a topic with one unreplicated partition for each entry of <paramref name="nodes"/>, on that node.</summary>
    public Guid GivenTopic(string name, params int[] nodes)
    {
        var id = new Guid(name.Length, 7, (short)name[0], new byte[8]);
        Given(new TopicCreated(id, name, false, [.. nodes.Select(node => new[] { node })], []));
        return id;
    }

    public PartitionImage Partition(string topic, int number) => ProposedState.Image.Topics[topic].Partitions[number];

    public void MarkUnreachable(int node) => PublishMembership(_lost.Add(node));

    public void MarkReachable(int node) => PublishMembership(_lost.Remove(node));

    /// <summary>Starts a process of this release at the node's address.</summary>
    public void Join(int node, BrokerRelease release)
    {
        _members[node] = MemberAt(node, AddressOf(node)) with { EventsVersion = release.Version };
        PublishMembership(_lost);
    }

    private void PublishMembership(ImmutableHashSet<int> lost)
    {
        _lost = lost;
        Peers.UpdateMembers(
            new MembershipView([.. _members.Values.Select(member => member with { IsReachable = !lost.Contains(member.Node.Value) })]));
    }

    /// <summary>A full member of the cluster.</summary>
    public static ClusterMember MemberAt(int node, string address) =>
        new(Address.Parse(address), new NodeId(node), MemberStatus.Up, IsReachable: true, FolderOf(node));
}
