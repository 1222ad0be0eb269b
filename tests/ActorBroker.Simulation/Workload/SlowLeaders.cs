using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>The metadata leader's disk becomes slow. It must lose all its leaderships within 10 s, and get its partitions back only after
/// the disk has recovered. Then all disks become slow, which must move no leadership.</summary>
internal sealed class SlowLeaders(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace)
{
    private const string Topic = "orders";
    private static readonly TimeSpan SlowFlush = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan TransferMax = TimeSpan.FromSeconds(10);

    /// <summary>Longer than a leader waits before it returns a partition to its preferred leader.</summary>
    private static readonly TimeSpan Observation = TimeSpan.FromSeconds(40);
    private TimeSpan _transfer;

    protected override string Summary => $"the slow node led for {_transfer.TotalSeconds:0.0} s";

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, Nodes.Length, 3));
        var load = new SteadyLoad(World, Client, Topic, Nodes.Length);
        load.Start();
        await World.Pause(TimeSpan.FromSeconds(6));
        var slow = Nodes.Single(node => node.Id == Nodes[0].Metadata.Leader);
        var startedAt = World.Now;
        slow.Machine!.FlushTimeMax = SlowFlush;
        if (!Leads(slow) || !await WithinAsync(TransferMax, () => !Leads(slow) && !LeadsMetadata(slow)))
        {
            Report($"node {slow.Id} did not lead at first, or still leads {TransferMax.TotalSeconds} s after its disk became slow");
        }

        _transfer = World.Now - startedAt;
        if (await WithinAsync(Observation, () => Leads(slow)))
        {
            Report($"node {slow.Id} leads again although its disk is still slow");
        }

        slow.Machine.FlushTimeMax = Machine.FlushTimeUsual;
        if (!await WithinAsync(2 * Observation, () => Leads(slow)))
        {
            Report($"node {slow.Id} does not lead again after its disk has recovered");
        }

        await World.Pause(TimeSpan.FromSeconds(2));
        var epochs = Epochs();
        Array.ForEach(Nodes, node => node.Machine!.FlushTimeMax = SlowFlush);
        await World.Pause(Observation / 2);
        Array.ForEach(Nodes, node => node.Machine!.FlushTimeMax = Machine.FlushTimeUsual);
        await World.Pause(TransferMax);
        if (Epochs() != epochs)
        {
            Report($"{Epochs() - epochs} leader changes while all disks were equally slow");
        }

        (await load.StopAndCheckAsync()).ToList().ForEach(Report);
    }

    private bool Leads(Node node) => Partitions().Any(partition => partition.Leader == node.Id);

    private bool LeadsMetadata(Node node) => Nodes.Any(each => each.Metadata.Leader == node.Id || each.Metadata.Leader == NodeId.None);

    private int Epochs() => Partitions().Sum(partition => partition.Epoch.Value);

    private ImmutableArray<Cluster.PartitionImage> Partitions() => Nodes[0].Metadata.Current.Topic(Topic)!.Partitions;
}
