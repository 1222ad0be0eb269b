using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>One node has a replica of every large partition. Replicas must move until the fullest disk holds at most 1.25 times the mean,
/// keep their records and their racks, and then stay. A manually assigned partition must not move, and a drain must still work.</summary>
internal sealed class UnevenDisks(int seed, int nodeCount, Trace trace)
    : BalanceScenario(seed, nodeCount, trace, TimeSpan.FromSeconds(12), "balance-disk-min = 20k")
{
    private const int PartitionsPerNode = 5;
    private const int SmallBytes = 2_000, LargeBytes = 40_000;
    private string _summary = "unfinished";

    protected override string Summary => _summary;

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, Nodes.Length * PartitionsPerNode, Racks));
        await World.Pause(TimeSpan.FromSeconds(1));
        var full = AnyNode.Id;
        var manual = Partitions.First(partition => partition.Replicas.Contains(full));
        await Client.Admin.ReassignPartitionsAsync([new TopicPartition(Topic, manual.Number)], manual.Replicas);
        var sizes = await WriteAsync(full);
        var before = Imbalance(DiskUse());

        var (took, moved) = await AwaitBalanceAsync();
        var after = Imbalance(DiskUse());
        _summary = $"from {before:0.00} to {after:0.00} times the mean in {took.TotalSeconds:0} s, {moved} partitions moved";
        if (before <= ImbalanceMax || after > ImbalanceMax)
        {
            Report($"the fullest disk had {before:0.00} times the mean and has {after:0.00}; the limit is {ImbalanceMax}");
        }

        if (!Partitions.ElementAt(manual.Number).Replicas.SequenceEqual(manual.Replicas))
        {
            Report($"the manually assigned partition {manual.Number} has moved");
        }

        await CheckFailoverMovesNothingAsync();
        await CheckDrainAsync(Array.Find(Nodes, node => node.Rack == RackOf(full.Value) && node.Id != full)!);
        CheckRecords(sizes);
    }

    /// <returns>The size of each partition's log.</returns>
    private async Task<int[]> WriteAsync(NodeId full)
    {
        await using var producer = Client.CreateProducer<string, string>();
        await Task.WhenAll(Partitions.Select(async partition => await producer.SendAsync(
            new ProducerRecord<string, string>(Topic, null, new string('x', partition.Replicas.Contains(full) ? LargeBytes : SmallBytes))
            {
                Partition = partition.Number,
            })));
        await World.Pause(TimeSpan.FromSeconds(1));
        return [.. Partitions.Select(partition => LogsOf(partition.Number)[0].Length)];
    }

    private async Task CheckDrainAsync(Node node)
    {
        await Client.Admin.DrainNodeAsync(node.Id);

        if (!await WithinAsync(TimeSpan.FromMinutes(1), () => Partitions.All(each => !each.IsReassigning && !each.Involves(node.Id))))
        {
            Report($"the drained node {node.Id} still has replicas");
        }
    }

    private void CheckRecords(int[] sizes)
    {
        foreach (var number in Enumerable.Range(0, sizes.Length))
        {
            if (LogsOf(number) is var logs && logs.Any(log => log.Length < sizes[number]))
            {
                Report($"the replicas of partition {number} have {string.Join(", ", logs.Select(log => log.Length))} of {sizes[number]} B");
            }
        }
    }

    private byte[][] LogsOf(int number) =>
        [.. Partitions.ElementAt(number).Replicas.Select(node => Nodes[node.Value - 1].LogOf(new TopicPartition(Topic, number)))];

    /// <summary>The segment files on each disk, whatever the metadata says.</summary>
    private long[] DiskUse() => Array.ConvertAll(Nodes, node => node.Folders
        .Select(folder => Path.Combine(Node.PartitionsFolder, folder))
        .SelectMany(node.Disk.ListFiles, Path.Combine)
        .Where(file => file.EndsWith(".log", StringComparison.Ordinal) && file.Contains(Topic, StringComparison.Ordinal))
        .Sum(file => (long)node.Disk.Peek(file).Length));
}
