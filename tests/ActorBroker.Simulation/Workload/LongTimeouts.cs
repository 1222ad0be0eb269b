using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>With raised election timeouts, a stall that outlasts the default ones causes no election, and a crash still does.</summary>
internal sealed class LongTimeouts(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker.raft { election-timeout = 5s, metadata-election-timeout = 5s }")
{
    private const string Topic = "orders";
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(4);

    protected override string Summary => $"a stall of {Stall.TotalSeconds} s and a crash";

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, Nodes.Length, 3));
        await using var producer = Client.CreateProducer<string, string>();
        await ProduceAsync();
        var (leader, before) = (Nodes[Nodes[0].Metadata.Leader.Value - 1], Leaders());

        leader.Machine!.Pause();
        await World.Pause(Stall);
        leader.Machine.Resume();
        await World.Pause(Stall);
        if (Leaders() != before)
        {
            Report($"a stall changed the leaders from [{before}] to [{Leaders()}]");
        }

        leader.Kill();
        await ProduceAsync();

        Task ProduceAsync() => Task.WhenAll(Enumerable.Range(0, Nodes.Length)
            .Select(partition => producer.SendAsync(new ProducerRecord<string, string>(Topic, null, "order") { Partition = partition })));
    }

    private string Leaders() => string.Join("; ", Nodes.Select(node => $"metadata leader {node.Metadata.Leader}, epochs " + string.Join(
        ',', Enumerable.Range(0, Nodes.Length).Select(number => node.Directory.FindLeader(new TopicPartition(Topic, number))?.Epoch))));
}
