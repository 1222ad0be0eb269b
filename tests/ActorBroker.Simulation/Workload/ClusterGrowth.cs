using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Simulation.World;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>A loaded cluster grows from three nodes in three racks, loses a rack, gets it back, and shrinks to five nodes.</summary>
/// <param name="nodeCount">The largest size; at least 6.</param>
internal sealed class ClusterGrowth(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker.cluster { replace-delay = 10s, balance-delay = 2s }")
{
    private const string Live = "live";

    /// <summary>Written once, so whatever is replicated for it later is reassignment traffic.</summary>
    private const string Archive = "archive";
    private const int Racks = 3;
    private const int PartitionsPerNode = 3;
    private const int RecordBytes = 10_000;
    private static readonly int[] Survivors = [1, 2, 3, 4, 6];
    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan FailoverMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Sample = TimeSpan.FromSeconds(2);

    /// <summary>Longer than the balance delay: without a change for this long, no further reassignment starts.</summary>
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(3);

    private string _summary = "unfinished";
    private long _bytesCopied;
    private long _replicaBytes;

    protected override int InitialNodes => Racks;

    protected override string Summary => _summary;

    private int PartitionCount => Nodes.Length * PartitionsPerNode;

    /// <summary>Node 2 runs throughout.</summary>
    private ClusterImage Image => Nodes[1].Metadata.Current;

    private IEnumerable<PartitionImage> Partitions => Image.Topics.Values.SelectMany(topic => topic.Partitions);

    /// <summary>The first three nodes get one rack each. Later nodes join the racks two at a time, so nodes 1, 4 and 5 share a
    /// rack.</summary>
    protected override string RackOf(int node) => $"rack-{(node <= Racks ? node - 1 : (node - Racks - 1) / 2 % Racks)}";

    protected override async Task RunAsync()
    {
        await WriteArchiveAsync();
        await Client.Admin.CreateTopicAsync(new NewTopic(Live, PartitionCount, Racks));
        var load = new SteadyLoad(World, Client, Live, PartitionCount);
        load.Start();

        var rack = Array.FindAll(Nodes, node => node.Rack == Nodes[0].Rack);
        await StepAsync("start", () => Task.CompletedTask);
        var atHalf = await StepAsync("grow", () => StartAsync(Nodes[..(Nodes.Length / 2)]));
        var atFull = await StepAsync("grow", () => StartAsync(Nodes));
        if (atFull > atHalf * (Nodes.Length - 1) / ((Nodes.Length / 2) - 1))
        {
            Report($"messages per node grew faster than the number of peers, from {atHalf:0} to {atFull:0} per second");
        }

        await StepAsync("lose a rack", () => LoseAsync(rack));
        await StepAsync("rack returns", () => StartAsync(rack));
        await StepAsync("shrink", () => RemoveAsync(Array.FindAll(Nodes, node => !Survivors.Contains(node.Id.Value))));

        (await load.StopAndCheckAsync()).ToList().ForEach(Report);
        CheckArchive();
        _summary = $"{load.Acknowledged} records acknowledged, the slowest in {load.LongestWait.TotalSeconds:0.0} s";
        if (load.LongestWait > FailoverMax)
        {
            Report($"a record waited {load.LongestWait} for its acknowledgement");
        }
    }

    private async Task WriteArchiveAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Archive, PartitionCount, Racks));
        await using var producer = Client.CreateProducer<string, string>();
        var value = new string('x', RecordBytes);
        await Task.WhenAll(Enumerable.Range(0, PartitionCount).Select(async number =>
            await producer.SendAsync(new ProducerRecord<string, string>(Archive, null, value) { Partition = number })));
        await World.Pause(Sample);
        _replicaBytes = Nodes[0].LogOf(new TopicPartition(Archive, 0)).Length;
        World.Observe = (actor, message) => _bytesCopied +=
            message is ReplicaEnvelope { Records: { } records } && actor.Contains(Archive, StringComparison.Ordinal) ? records.Length : 0;
    }

    private void CheckArchive()
    {
        foreach (var partition in Image.Topic(Archive)!.Partitions)
        {
            var name = new TopicPartition(Archive, partition.Number);
            var logs = partition.Replicas.Select(node => Nodes[node.Value - 1].LogOf(name)).ToArray();
            if (logs[0].Length < _replicaBytes || !LogBytes.AreSame(logs))
            {
                Report($"the replicas of {name} have {string.Join(", ", logs.Select(log => log.Length))} of {_replicaBytes} bytes");
            }
        }
    }

    private async Task StartAsync(Node[] nodes)
    {
        Array.ForEach(nodes, node => node.Start());
        await RequireAsync("all nodes are online", StepMax, () => nodes.All(node => Image.IsOnline(node.Id)));
    }

    private async Task LoseAsync(Node[] rack)
    {
        Array.ForEach(rack, node => node.CutPower(CrashKind.LoseUnflushed));
        await RequireAsync("all leaders are outside the lost rack", FailoverMax, () =>
            Partitions.All(partition => rack.All(node => node.Id != partition.Leader)));
        await RequireAsync("the lost replicas are rebuilt", StepMax, () => AreEmpty(rack));
    }

    private async Task RemoveAsync(Node[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => Client.Admin.DrainNodeAsync(node.Id)));
        await RequireAsync("the drained nodes are empty", StepMax, () => AreEmpty(nodes));
        foreach (var node in nodes)
        {
            await node.StopAsync();
        }

        await RequireAsync("the stopped nodes are removed", StepMax, () => Image.Nodes.Count == Survivors.Length);
    }

    private bool AreEmpty(Node[] nodes) => !Partitions.Any(partition => nodes.Any(node => partition.Involves(node.Id)));

    /// <summary>Makes a change, waits until the reassignments have ended, and reports the result.</summary>
    /// <returns>Network messages per node and second afterwards.</returns>
    private async Task<double> StepAsync(string name, Func<Task> change)
    {
        var (before, copiedBefore, startedAt) = (ArchiveReplicas(), _bytesCopied, World.Now);
        await change();
        await AwaitStableAsync();
        var took = World.Now - startedAt - Stable;
        await Client.Admin.ElectLeadersAsync();
        await AwaitStableAsync();

        var running = Array.FindAll(Nodes, node => node.Machine is not null);
        var sent = Array.ConvertAll(running, node => node.Host.MessagesSent);
        await World.Pause(Sample);
        var rates = running.Select((node, index) => (node.Host.MessagesSent - sent[index]) / Sample.TotalSeconds).ToArray();
        var minimum = ArchiveReplicas().Zip(before, (now, then) => Math.Max(0, now - then)).Sum() * _replicaBytes;
        var replicas = Array.ConvertAll(running, node => Partitions.Count(partition => partition.Involves(node.Id)));
        var leaders = Array.ConvertAll(running, node => Partitions.Count(partition => partition.Leader == node.Id));
        Console.WriteLine($"{name}: {running.Length} nodes after {took.TotalSeconds:0} s; "
            + $"{rates.Average():0} messages/s per node, at most {rates.Max():0}; "
            + $"{_bytesCopied - copiedBefore} bytes moved, minimum {minimum}; "
            + $"{replicas.Min()} to {replicas.Max()} replicas and {leaders.Min()} to {leaders.Max()} leaders per node");

        var racks = running.DistinctBy(node => node.Rack).Count();
        if (Partitions.Count(partition => partition.Replicas.DistinctBy(node => RackOf(node.Value)).Count() < racks) is > 0 and var count)
        {
            Report($"after '{name}', {count} partitions are in fewer than {racks} racks");
        }

        return rates.Average();
    }

    // Move is the reassignment in progress.
    private static bool IsStable(PartitionImage partition) => partition is { IsReassigning: false, OutOfSync: null };

    private Task AwaitStableAsync()
    {
        var (seen, changedAt) = (Image, World.Now);
        return RequireAsync("the metadata is stable", StepMax, () =>
        {
            (seen, changedAt) = (Image, ReferenceEquals(seen, Image) ? changedAt : World.Now);
            return World.Now - changedAt > Stable && Partitions.All(IsStable);
        });
    }

    private int[] ArchiveReplicas() =>
        Array.ConvertAll(Nodes, node => Image.Topic(Archive)!.Partitions.Count(partition => partition.Involves(node.Id)));

    private async Task RequireAsync(string condition, TimeSpan limit, Func<bool> holds)
    {
        if (!await WithinAsync(limit, holds))
        {
            var unstable = Partitions.FirstOrDefault(partition => !IsStable(partition));
            throw new TimeoutException($"not within {limit}, at {World.Now}: {condition}. {unstable}");
        }
    }
}
