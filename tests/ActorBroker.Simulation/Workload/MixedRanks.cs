using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Raft;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>Each node becomes drained, slow or full, or stays healthy. The faults are noticed one after another, and each may move a
/// partition once. When the ranks are steady, no partition, written or passivated, may be transferred more than twice. Each must end on the
/// best rank in its ISR. Any 64 consecutive seeds give all mixes of three nodes.</summary>
internal sealed class MixedRanks(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker.partition.idle-timeout = 2s")
{
    private const string Written = "written", Idle = "idle";
    private const int TransfersMax = 2;
    private static readonly NodeRank[] Faults = [NodeRank.Healthy, NodeRank.Drained, NodeRank.SlowDisk, NodeRank.LowOnSpace];

    /// <summary>Seed 1 gives a drained, a slow and a healthy node.</summary>
    private readonly NodeRank[] _mix = [.. Enumerable.Range(0, nodeCount).Select(node => Faults[((seed + 8) >> (2 * node)) & 3])];
    private int _transfers, _steadyTransfers;

    protected override string Summary =>
        $"{string.Join(", ", Nodes.Select(RankOf))}: at most {_transfers} transfers per partition, {_steadyTransfers} with steady ranks";

    private ClusterImage Image => Nodes[0].Metadata.Current;

    private PartitionImage[] Partitions => [.. Image.Topic(Written)!.Partitions, .. Image.Topic(Idle)!.Partitions];

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Written, Nodes.Length, (short)Nodes.Length));
        await Client.Admin.CreateTopicAsync(new NewTopic(Idle, Nodes.Length, (short)Nodes.Length));
        new SteadyLoad(World, Client, Written, Nodes.Length).Start();
        await World.Pause(TimeSpan.FromSeconds(6));
        Dictionary<(Guid Topic, int Partition, int Epoch), NodeRank[]> transfers = [];
        World.Observe += (_, message) =>
        {
            if (message is ReplicaEnvelope { Message: TimeoutNow } sent)
            {
                transfers.TryAdd((sent.TopicId, sent.Partition, sent.Message.Epoch), Array.ConvertAll(Nodes, RankOf));
            }
        };
        await Task.WhenAll(Nodes.Zip(_mix, InjectAsync));
        await World.Pause(TimeSpan.FromSeconds(75));
        foreach (var partition in transfers.GroupBy(each => (each.Key.Topic, each.Key.Partition), each => each.Value))
        {
            _transfers = Math.Max(_transfers, partition.Count());
            _steadyTransfers = Math.Max(_steadyTransfers, partition.Count(then => then.SequenceEqual(Nodes.Select(RankOf))));
        }

        if (_steadyTransfers > TransfersMax || _transfers > Math.Max(TransfersMax, _mix.Count(fault => fault != NodeRank.Healthy)))
        {
            Report("a partition was transferred too often");
        }

        var ranks = Nodes.ToDictionary(node => node.Id, RankOf);
        foreach (var partition in Partitions)
        {
            if (partition.Replicas.Any(node => Image.IsInSync(partition, node) && ranks[node] < ranks[partition.Leader]))
            {
                Report($"node {partition.Leader} leads although a node of a better rank is in sync");
            }
        }
    }

    private static NodeRank RankOf(Node node) => NodeStorage.Of(node.Machine!.System).Ranks.Own;

    private async Task InjectAsync(Node node, NodeRank fault)
    {
        if (fault == NodeRank.SlowDisk)
        {
            node.Machine!.FlushTimeMax = TimeSpan.FromMilliseconds(400);
        }
        else if (fault == NodeRank.LowOnSpace)
        {
            (node.Disk.Size, node.Disk.BytesMax) = (64 << 20, node.Disk.BytesUsed + (1 << 20));
        }
        else if (fault == NodeRank.Drained && _mix.Any(each => each != NodeRank.Drained))
        {
            await Client.Admin.DrainNodeAsync(node.Id, true);
        }
    }
}
