using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>A replica's stored state is outdated by a change that it did not see, and no request comes that would activate it.</summary>
internal sealed class MissedChanges(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker { partition.idle-timeout = 1s, storage.retention-check-interval = 1s }")
{
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(1);

    protected override string Summary => "an expired log, a missed cleanup policy and a returning partition";

    private ClusterImage Image => Nodes[0].Metadata.Current;

    protected override async Task RunAsync()
    {
        await ExpireIdleLogAsync();
        await EnableCompactionWhileStoppedAsync(Nodes[^1]);
        await ReturnLostPartitionsAsync(Nodes[^1]);
    }

    private async Task ExpireIdleLogAsync()
    {
        var name = new TopicPartition("brief", 0);
        await Client.Admin.CreateTopicAsync(new(name.Topic, 1, Nodes.Length, new Dictionary<string, string> { ["retention.ms"] = "9000" }));
        await using var producer = Client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(name.Topic, null, "value"));
        await World.Pause(Idle);
        await ExpectAsync("no replica keeps the expired record", () => Nodes.All(node => node.LogOf(name).Length == 0));
    }

    private async Task EnableCompactionWhileStoppedAsync(Node node)
    {
        var name = new TopicPartition("state", 0);
        await Client.Admin.CreateTopicAsync(new(name.Topic, 1, Nodes.Length, new Dictionary<string, string> { ["segment.ms"] = "1000" }));
        await using var producer = Client.CreateProducer<string, string>();
        for (var round = 0; round < 4; round++)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(name.Topic, "key", new string('x', 1000)));
            await World.Pause(Idle);
        }

        var before = node.LogOf(name).Length;
        await node.StopAsync();
        await Client.Admin.AlterConfigsAsync(name.Topic, new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, []);
        await World.Pause(Idle);
        node.Start();
        await ExpectAsync("the restarted replica is compacted", () => node.LogOf(name).Length < before);
    }

    /// <summary>Partitions lose their only replica, and restart empty on nodes whose journals still hold the state of earlier replicas of
    /// them.</summary>
    private async Task ReturnLostPartitionsAsync(Node lost)
    {
        const string Topic = "moved";
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, 2, Nodes.Length));
        await MoveAsync(lost.Id);
        lost.Kill();
        await ExpectAsync("the node is offline", () => !Image.IsOnline(lost.Id));
        await Client.Admin.RemoveNodeAsync(lost.Id, mayLoseData: true);
        await World.Pause(Idle);
        await MoveAsync(Nodes[0].Id, Nodes[1].Id);

        async Task MoveAsync(params NodeId[] to)
        {
            await Client.Admin.ReassignPartitionsAsync([new(Topic, 0), new(Topic, 1)], to);

            await ExpectAsync($"the partitions are on nodes {string.Join(", ", to)}", () =>
                Image.Topic(Topic)?.Partitions.All(each => !each.IsReassigning && each.Replicas.ToHashSet().SetEquals(to)) == true);
        }
    }

    private async Task ExpectAsync(string condition, Func<bool> holds)
    {
        if (!await WithinAsync(StepMax, holds))
        {
            Report($"not within {StepMax}: {condition}");
        }
    }
}
