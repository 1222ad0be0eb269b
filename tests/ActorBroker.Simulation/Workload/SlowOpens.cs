using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Hundreds of partitions queue to be opened on slow disks, while nodes restart or stall, or partitions are reassigned.
/// Afterwards <see cref="LeaderInvariant"/> must hold within a bounded time.</summary>
internal sealed class SlowOpens(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker.partition { opening-max = 2, idle-timeout = off }")
{
    private const string Topic = "wide";
    private const int Partitions = 200;
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(8);
    private readonly int _variant = seed % 5;
    private TimeSpan _recovery;
    private Task _load = Task.CompletedTask;

    protected override string Summary => $"{Partitions} partitions, recovery took {_recovery.TotalSeconds:0.0} s";

    protected override async Task RunAsync()
    {
        await World.Pause(TimeSpan.FromSeconds(10));    // until the nodes' start-up grace period is over
        SlowDown(Nodes);
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, Partitions, 3));
        await World.Pause(SlowFor);
        await (_variant switch
        {
            1 => Task.CompletedTask,
            2 => RestartAsync([AnyNode]),
            3 => RestartAsync(Nodes),
            4 => ReassignAsync(),
            _ => StallUnderLoadAsync(),
        });

        Array.ForEach(Nodes, node => node.Machine?.FlushTimeMax = Machine.FlushTimeUsual);
        var healed = World.Now;
        var hasRecovered = await WithinAsync(RecoveryMax, () => !LeaderInvariant.Violations(Nodes).Any());
        _recovery = World.Now - healed;
        if (!hasRecovered)
        {
            LeaderInvariant.Violations(Nodes).ToList().ForEach(Report);
            return;
        }

        await Task.WhenAll(_load, WriteToAllAsync());
    }

    /// <summary>An overloaded machine: stalls longer than the election timeout cause one election after another.</summary>
    private async Task StallUnderLoadAsync()
    {
        _load = WriteToAllAsync();
        for (var stall = 0; stall < 10; stall++)
        {
            var machine = AnyNode.Machine;
            machine?.Pause();
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(3)));
            machine?.Resume();
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(1)));
        }
    }

    private async Task WriteToAllAsync()
    {
        await using var producer = Client.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(
            async partition => await producer.SendAsync(new ProducerRecord<string, string>(Topic, null, "x") { Partition = partition })));
    }

    private void SlowDown(Node[] nodes) =>
        Array.ForEach(nodes, node => node.Machine!.FlushTimeMax = TimeSpan.FromMilliseconds(World.Random.Next(100, 400)));

    private async Task RestartAsync(Node[] nodes)
    {
        Array.ForEach(nodes, node => node.Kill());
        await World.Pause(World.UpTo(TimeSpan.FromSeconds(3)));
        Array.ForEach(nodes, node => node.Start());
        SlowDown(nodes);
        await World.Pause(World.UpTo(2 * SlowFor));
    }

    /// <summary>Reassigns the last partitions, which no node has opened yet.</summary>
    private async Task ReassignAsync()
    {
        for (var partition = Partitions - 6; partition < Partitions; partition++)
        {
            var replicas = Nodes.Select(node => node.Id).ToArray();
            World.Random.Shuffle(replicas);
            await Client.Admin.ReassignPartitionsAsync([new TopicPartition(Topic, partition)], replicas[..World.Random.Next(1, 4)]);
        }
    }
}
