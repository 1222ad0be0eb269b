using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;
using ActorBroker.Versions;

namespace ActorBroker.Simulation.Scripts;

/// <summary>The nodes of a script, with their object store and a client.</summary>
internal sealed class SimulatedCluster
{
    /// <summary>Background work happens within a run's seconds, and nothing expires unless a step says so.</summary>
    private const string Defaults = $$"""
        broker.log { retention-age = 3650d, index-interval-bytes = 1k }
        broker.storage.retention-check-interval = 1s
        broker.object-store.snapshot-interval = 5s
        broker.cluster { auto-finalize = off, trash-retention = 24h }
        broker.groups.offsets-partitions = 1
        broker.transactions.state-partitions = 1
        broker.groups.share.heartbeat-interval = 1s
        {{Workers.Settings}}
        """;

    private readonly VirtualWorld _world;

    /// <param name="step">The step <c>cluster</c>.</param>
    public SimulatedCluster(VirtualWorld world, VirtualNetwork network, Step step, int firstId = 1)
    {
        (_world, Bug, TiersAllTopics) = (world, step.Choice<InjectedBug>("bug"), step.Text("tiered") == "all");
        FirstRelease = ReleaseOf(step);
        Bucket = new VirtualBucket(world) { IsFaulty = false };
        var gossip = new Gossip(world, network);
        var settings = string.Join('\n', step.Settings.Select(each => $"{each.Key} = {each.Value}").Prepend(Defaults));
        var count = step.Number(0) is >= 1 and <= 7 and var number ? (int)number : throw step.Invalid("a cluster has 1 to 7 nodes");
        Nodes = [.. Enumerable.Range(firstId, count).Select(
            id => new Node(world, network, gossip, new NodeId(id), settings, Bug) { Bucket = Bucket, TiersAllTopics = TiersAllTopics })];
        Array.ForEach(Nodes, node => node.Release = FirstRelease);
        Array.ForEach(Nodes, node => node.Start());
        gossip.Begin(Nodes);
        (ClientHost, Client) = Workload.ClientHost.Start(world, network, Nodes);
    }

    public Node[] Nodes { get; }

    public VirtualBucket Bucket { get; }

    public InjectedBug Bug { get; }

    public bool TiersAllTopics { get; }

    /// <summary>The release that has founded it.</summary>
    public BrokerRelease FirstRelease { get; }

    public Host ClientHost { get; }

    public BrokerClient Client { get; }

    public BrokerAdmin Admin => Client.Admin;

    public int Replicas => Math.Min(Nodes.Length, 3);

    public IEnumerable<Node> Running => Nodes.Where(node => node.Machine is not null);

    /// <summary>The newest metadata that any node has, or had before it restarted.</summary>
    public ClusterImage Image => Nodes.Select(node => node.LastImage).MaxBy(image => image.Version)!;

    public Dictionary<TopicPartition, PartitionImage> Partitions => Image.Topics.Values
        .SelectMany(topic => topic.Partitions, (topic, each) => (new TopicPartition(topic.Name, each.Number), each)).ToDictionary();

    public static BrokerRelease ReleaseOf(Step step) => step.Text("release") switch
    {
        null => BrokerRelease.Current,
        "previous" => BrokerRelease.Previous,
        "older" => UpgradeSteps.Older,
        var name => throw step.Invalid($"there is no release {name}: use previous or older"),
    };

    /// <summary>Waits until the cluster can survive the loss of a node.</summary>
    public async Task AwaitReadyAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.ReadyAsync()));
        while (await new ClusterOperator(_world, Admin).CountVotesAsync() < Replicas)
        {
            await _world.Pause(TimeSpan.FromMilliseconds(200));
        }
    }
}
