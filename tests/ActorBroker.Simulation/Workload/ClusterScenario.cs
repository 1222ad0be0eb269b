using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>A scenario that checks one invariant on a running cluster, with faults aimed at that invariant.</summary>
/// <param name="settings">HOCON for every node.</param>
internal abstract class ClusterScenario(int seed, int nodeCount, Trace trace, string settings = "") : IScenario
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private readonly List<string> _problems = [];
    private Gossip _gossip = null!;
    private byte _duplicates;

    public IReadOnlyList<string> Problems => _problems;

    /// <summary>Every topic is tiered.</summary>
    public bool IsTiered { get; init; }

    protected VirtualWorld World { get; } = new(seed, trace);

    protected VirtualNetwork Network { get; private set; } = null!;

    protected Node[] Nodes { get; private set; } = [];

    protected BrokerClient Client { get; private set; } = null!;

    protected Machine ClientMachine { get; private set; } = null!;

    protected NodeRequests Calls { get; private set; } = null!;

    protected Node AnyNode => Nodes[World.Random.Next(Nodes.Length)];

    /// <summary>How many of the nodes run from the start.</summary>
    protected virtual int InitialNodes => nodeCount;

    /// <summary>What the run did, for its line of output.</summary>
    protected abstract string Summary { get; }

    public void Run(TimeSpan timeout) => World.Run(StartAsync, _problems, timeout);

    public override string ToString() => $"seed {seed}: {Summary}, {World.Steps} steps, {_problems.Count} problems";

    protected abstract Task RunAsync();

    protected virtual string RackOf(int node) => $"rack-{node}";

    protected void Report(string problem) => _problems.Add(problem);

    /// <returns>False if the condition still does not hold after <paramref name="limit"/>.</returns>
    protected async Task<bool> WithinAsync(TimeSpan limit, Func<bool> condition)
    {
        for (var end = World.Now + limit; !condition(); await World.Pause(Poll))
        {
            if (World.Now >= end)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Another machine with a node's ID and an empty disk. It is not started, and not among <see cref="Nodes"/>.</summary>
    protected Node AddDuplicateNode(Node node, string address)
    {
        var duplicate = new Node(
            World, Network, _gossip, node.Id, settings, InjectedBug.None)
        { Rack = node.Rack, Generation = ++_duplicates };
        duplicate.Host.Name = address;
        _gossip.Add(duplicate);
        return duplicate;
    }

    /// <summary>Cuts the links between a node and its peers. Clients still reach it.</summary>
    /// <param name="inboundOnly">The peers still receive what the node sends.</param>
    /// <returns>An action that restores the links.</returns>
    protected Action Isolate(Node node, bool inboundOnly = false)
    {
        var links = Nodes.Where(peer => peer != node).Select(peer => (From: peer.Host, To: node.Host)).ToList();
        if (!inboundOnly)
        {
            links.AddRange(links.ConvertAll(link => (link.To, link.From)));
        }

        links.ForEach(link => Network.Cut(link.From, link.To));
        return () => links.ForEach(link => Network.Heal(link.From, link.To));
    }

    /// <summary>Waits until the initial nodes are online, and enough of them are voters to survive the loss of one.</summary>
    protected async Task AwaitReadyAsync()
    {
        var end = World.Now + TimeSpan.FromMinutes(1);
        do
        {
            await World.Pause(TimeSpan.FromSeconds(1));
            if (World.Now > end)
            {
                throw new TimeoutException("the cluster has not settled after a minute");
            }
        }
        while (!Nodes.Take(InitialNodes).All(node => IsComplete(node.Metadata))
            || (await Client.Admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) < Math.Min(InitialNodes, 3));

        bool IsComplete(PublishedImage seen) => seen.Leader != NodeId.None && seen.Current.OnlineNodes.Count() == InitialNodes;
    }

    private async Task StartAsync()
    {
        Network = new VirtualNetwork(World);
        var bucket = IsTiered ? new VirtualBucket(World) : null;
        var gossip = _gossip = new Gossip(World, Network);
        Nodes = [.. Enumerable.Range(1, nodeCount)
            .Select(
                id => new Node(World, Network, gossip, new NodeId(id), settings, InjectedBug.None) { Rack = RackOf(id), Bucket = bucket })];
        var started = Nodes[..InitialNodes];
        Array.ForEach(started, node => node.Start());
        gossip.Begin(Nodes);
        await Task.WhenAll(started.Select(node => node.ReadyAsync()));
        (var host, Client) = ClientHost.Start(World, Network, started);
        ClientMachine = host.Machine!;
        Calls = new NodeRequests(World, new HostNetwork(Network, host), nodeCount);
        await AwaitReadyAsync();
        await RunAsync();
    }
}
