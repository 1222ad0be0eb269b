using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Why;

/// <summary><c>why</c> reports reassignments, and nodes that are drained, stopped and lost.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class WhyClusterTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);
    private readonly Support.TemporaryFolder _folder = new();
    private readonly Dictionary<int, BrokerNode> _nodes = [];
    private readonly Dictionary<int, FailingFiles> _files = [];
    private BrokerAdmin _admin = null!;

    private BrokerNode First => _nodes[1];

    public async Task InitializeAsync()
    {
        await StartAsync(1);
        await Task.WhenAll(StartAsync(2), StartAsync(3));
        _admin = new BrokerAdmin(new AdminOptions([First.Bootstrap]) { RequestTimeout = TimeLimit });
        await Eventually.TrueAsync(
            async () => (await _admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) == 3, TimeLimit);
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.System.Terminate()));
        await Task.WhenAll(_nodes.Values.Select(node => node.StopAsync()));
    }

    public void Dispose()
    {
        _admin.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Reassignments_and_leadership_transfers_are_reported_with_their_cause()
    {
        await PlaceAsync("orders", 2, 3, 1);
        await PlaceAsync("single", 2);
        await PlaceAsync("single", 3);
        await First.ExpectAsync(
            "partition single-0",
            "the cluster began moving single-0 from node 2 to node 3: an operator assigned the replicas to node 3",
            "the cluster finished moving single-0 from node 2 to node 3: node 3 has caught up");
        await First.ExpectAsync("partition single-0", "node 3 took the lead of single-0: …");

        // Repeats if a busy machine has caused an unplanned election in between.
        await Eventually.TrueAsync(DrainAndReturnAsync, TimeLimit);
        await First.ExpectAsync(
            "node 2", "node 2 is drained: an operator requested it", "node 2 is back in service: an operator requested it");

        // A disk that fails all writes: a new replica never catches up, and an existing one falls behind.
        _files[2].Broken = "single";
        await WriteAsync("single", 3);
        await _admin.ReassignPartitionsAsync([new TopicPartition("single", 0)], [new NodeId(2)]);
        await First.ExpectAsync(
            "topic single", "the cluster began moving single-0 from node 3 to node 2: an operator assigned the replicas to node 2");
        await _admin.CancelReassignmentsAsync([new TopicPartition("single", 0)]);
        await First.ExpectAsync("topic single", "the cluster cancelled moving single-0 from node 3 to node 2: an operator requested it");
        _files[3].Broken = "orders";
        await ElectPreferredLeaderAsync("orders", 2);
        await WriteAsync("orders", 2);
        await First.ExpectAsync(
            "partition orders-0", "node 3 fenced orders-0 against …",
            "node 3 fell out of sync in orders-0: it was unresponsive, or lagged behind the leader, node #");

        await _nodes[3].StopAsync();
        await First.ExpectAsync(
            "node 3", "node 3 is offline: it was stopped",
            "no node leads single-0: node 3 is offline, and too few replicas are left to elect a leader");
        await StartAsync(3);
        await First.ExpectAsync(
            "node 3", "node 3 is back: it was started again", "node 3 is in sync again in orders-0: it has caught up with node #");
        await ElectPreferredLeaderAsync("orders", 2);
        await _nodes[2].StopAsync();
        await First.ExpectAsync(
            "partition orders-0", "node # took the lead of orders-0: node 2 transferred leadership, as it is being stopped");
    }

    [Fact]
    public async Task Crash_of_the_events_topics_leader_is_in_the_history()
    {
        await PlaceAsync("orders", 3, 1, 2);
        await PlaceAsync("single", 3);
        await _admin.DrainNodeAsync(new NodeId(2));
        await _admin.DrainNodeAsync(new NodeId(2), isDraining: false);
        await First.ExpectAsync("node 2", "node 2 is drained: …", "node 2 is back in service: …");
        await PlaceAsync(CausalEvent.Topic, 3, 1, 2);

        await ElectPreferredLeaderAsync("orders", 3);
        await _nodes[3].System.Terminate();

        await First.ExpectAsync("partition orders-0", "node # took the lead of orders-0: …node 3, the previous leader, was …");
        await First.ExpectAsync(
            "", "node 2 is drained: …", "node 3 is offline: node #, the metadata leader, cannot reach it", "no node leads single-0: …");
        await _admin.RemoveNodeAsync(new NodeId(3), mayLoseData: true);
        await First.ExpectAsync(
            "",
            "node 3 is decommissioned: an operator removed it from the cluster",
            "node # restarts single-0 empty: an operator dropped the unreachable replicas, accepting data loss");
        await First.ExpectAsync("topic orders", "the cluster began removing orders-0 from node 3: node 3 is decommissioned");
    }

    [Fact]
    public async Task A_hung_disk_is_named_and_its_partitions_fail_over()
    {
        await PlaceAsync("orders", 2, 3, 1);
        var responds = new TaskCompletionSource();
        _files[2].WaitingForDisk = _ => responds.Task.Wait();
        try
        {
            await First.ExpectAsync(
                "partition orders-0", "node # took the lead of orders-0: the disk of node 2, the previous leader, does not respond");
            Assert.Equal("degraded", _nodes[2].Health().Status);
            var disk = _nodes[2].Health().Disk!;
            Assert.Contains("the disk of node 2 with ", disk, StringComparison.Ordinal);
            Assert.Contains(disk, (await First.RunAsync("doctor")).Output, StringComparison.Ordinal);
            Assert.Contains(disk, (await _nodes[2].RunAsync("doctor")).Output, StringComparison.Ordinal);
        }
        finally
        {
            responds.SetResult();
        }

        await Eventually.TrueAsync(() => _nodes[2].Health().Status == "ok", TimeLimit);
    }

    [Fact]
    public async Task Added_and_removed_replicas_are_reported_with_their_cause()
    {
        await _admin.CreateTopicAsync(new NewTopic("orders", 1, 1));
        (await First.RunAsync("topics alter orders --replication-factor 3 --wait")).Ok();
        await First.ExpectAsync("topic orders", "the cluster began copying orders-0 to node #: the target is 3 replicas");

        await _nodes[3].StopAsync();
        await StartAsync(3, folder: "new-disk");
        await First.ExpectAsync("node 3", "node 3 has lost its data: it was started with another data folder");
        await Eventually.TrueAsync(
            async () => (await _admin.FindTopicAsync("orders"))!.Partitions[0].InSync.Length == 3
                && (await _admin.ListReassignmentsAsync()).Count == 0, TimeLimit);

        (await First.RunAsync("topics alter orders --replication-factor 2 --wait")).Ok();
        await First.ExpectAsync("topic orders", "the cluster finished removing orders-0 from node #: the other replicas have agreed");
        var drained = (await _admin.FindTopicAsync("orders"))!.Partitions[0].Replicas[0];
        await _admin.DrainNodeAsync(drained);
        await First.ExpectAsync(
            "topic orders", $"the cluster began moving orders-0 from node {drained} to node #: node {drained} is drained");
    }

    /// <returns>Whether both leadership transfers are in the history, from this attempt or an earlier one.</returns>
    private async Task<bool> DrainAndReturnAsync()
    {
        await ElectPreferredLeaderAsync("orders", 2);
        await _admin.DrainNodeAsync(new NodeId(2));
        await Eventually.TrueAsync(async () => (await _admin.FindTopicAsync("orders"))!.Partitions[0].Leader.Value is 1 or 3, TimeLimit);
        await _admin.DrainNodeAsync(new NodeId(2), isDraining: false);
        await ElectPreferredLeaderAsync("orders", 2);
        var history = (await First.WhyAsync("partition orders-0 --limit 1000")).Output;
        return history.Contains("took the lead of orders-0: node 2 transferred leadership, as it is drained", StringComparison.Ordinal)
            && history.Contains("transferred leadership, as node 2 is the preferred leader, and in sync", StringComparison.Ordinal);
    }

    private async Task StartAsync(int id, string? folder = null)
    {
        var files = new FailingFiles();
        var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            NodeId = id,
            DataFolder = _folder[folder ?? $"node-{id}"],
            Files = files,
            Seeds = id == 1 ? [] : [First.AkkaAddress],
            Set = ["broker.events.enabled=on", "akka.loglevel=OFF"],
        });
        lock (_nodes)
        {
            (_nodes[id], _files[id]) = (node, files);
        }
    }

    /// <summary>Waits until the topic's partition is on these nodes, and led by the first. Creates the topic if necessary.</summary>
    private async Task PlaceAsync(string topic, params int[] nodes)
    {
        NodeId[] replicas = [.. nodes.Select(node => new NodeId(node))];
        if (await _admin.FindTopicAsync(topic) is null)
        {
            await _admin.CreateTopicAsync(new NewTopic(topic, 1, nodes.Length));
        }

        await _admin.ReassignPartitionsAsync([new TopicPartition(topic, 0)], replicas);
        await Eventually.TrueAsync(
            async () => (await _admin.FindTopicAsync(topic))!.Partitions[0].Replicas.SequenceEqual(replicas)
                && (await _admin.ListReassignmentsAsync()).Count == 0, TimeLimit);
        await ElectPreferredLeaderAsync(topic, nodes[0]);
    }

    /// <summary>Elects the preferred leader, which would happen automatically only after half a minute.</summary>
    private Task ElectPreferredLeaderAsync(string topic, int leader) => Eventually.TrueAsync(
        async () =>
        {
            await _admin.ElectLeadersAsync([new TopicPartition(topic, 0)]);
            return (await _admin.FindTopicAsync(topic))!.Partitions[0].Leader.Value == leader;
        },
        TimeLimit);

    private async Task WriteAsync(string topic, int leader)
    {
        await using var client = await KafkaClient.ConnectAsync(_nodes[leader]);
        await Eventually.TrueAsync(
            async () => (await client.ProduceBatchAsync(topic, 0, KafkaRequests.Batch("a record"))).ErrorCode == 0, TimeLimit);
    }
}
