using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Running;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Event;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Failover from one instance to another.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TakeoverTests(StreamNode node) : IClassFixture<StreamNode>
{
    /// <summary>Unless it is aborted, the open transaction blocks its partitions and the consumers of its output for five
    /// minutes.</summary>
    [Fact]
    public async Task New_owner_aborts_the_transaction_of_a_crashed_member()
    {
        var (from, to) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        var topology = new Topology($"dies-{from}");
        topology.Stream<string, string>(from).Count("counted").To(to).ExactlyOnce();
        var options = new StreamOptions { TransactionTimeout = TimeSpan.FromMinutes(5) };
        var dying = node.NewSystem();
        var first = topology.RunAsync(dying, options with { CommitInterval = TimeSpan.FromHours(1) });
        await node.FillAsync(from, 100, i => Murmur2.PartitionOf(System.Text.Encoding.UTF8.GetBytes($"{i}"), 2));
        await Eventually.TrueAsync(
            async () => (await WithTimeout(node.Client.Admin.OffsetsAsync([new TopicPartition(to, 0)], OffsetSpec.Latest))).Values
                .Single().Offset.Value >= 100);
        await WithTimeout(dying.Terminate());
        await WithTimeout(Task.WhenAny(first));

        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, options, stop.Token);
        await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync<string, long>(to)).Length == 100);
        await stop.CancelAsync();
        await WithTimeout(running);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hanging_operator_is_reported_and_another_member_takes_over(bool isStopped)
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        using var release = new ManualResetEventSlim();
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var topology = new Topology($"hangs-{from}").ExactlyOnce();
        topology.Stream<string, string>(from).Where(e => e.Value != "3" || !hangs.TrySetResult() || release.Wait(Timeout.Infinite))
            .Count("counted").To(to);
        await node.FillAsync(from, 5);
        var folder = Directory.CreateTempSubdirectory("actorbroker-state-").FullName;
        using var stopFirst = new CancellationTokenSource();
        var first = topology.RunAsync(
            node.System, new StreamOptions { StateFolder = folder, OperatorTimeout = TimeSpan.FromSeconds(isStopped ? 3600 : 5) },
            stopFirst.Token);
        await WithTimeout(hangs.Task);
        await (isStopped ? stopFirst.CancelAsync() : Task.CompletedTask);

        var failure = await Assert.ThrowsAsync<StreamException>(() => WithTimeout(first));
        Assert.Equal(("where", new TopicPartition(from, 0), new Offset(3)), (failure.Operator, failure.Partition, failure.Offset));
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => (await node.ReadAsync<string, long>(to)).Length >= 5);

        release.Set();    // the operator returns and updates its store, but produces nothing
        await Eventually.TrueAsync(() => Xunit.Record.Exception(() => StateFolder.Open(folder, TimeProvider.System).Dispose()) is null);
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal([1, 1, 1, 1, 1], (await node.ReadAsync<string, long>(to)).Select(count => count.Value));
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Newer_instance_fences_an_older_one_with_the_same_id(bool isExactlyOnce)
    {
        var (from, to) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        var topology = isExactlyOnce ? new Topology($"twice-{from}").ExactlyOnce() : new Topology($"twice-{from}").AtLeastOnce();
        topology.Stream<string, string>(from).To(to);
        using var stop = new CancellationTokenSource();
        var older = topology.RunAsync(node.System, new StreamOptions { InstanceId = "one" }, stop.Token);
        await node.FillAsync(from, 10, i => i % 2);
        await Eventually.TrueAsync(async () => await node.CommittedAsync(topology.Name, from) == 10);

        var newer = topology.RunAsync(node.System, new StreamOptions { InstanceId = "one" }, stop.Token);
        Assert.Contains(
            "InstanceId 'one'", (await Assert.ThrowsAsync<ProducerFencedException>(() => WithTimeout(older))).Message,
            StringComparison.Ordinal);
        var other = topology.RunAsync(node.System, new StreamOptions { InstanceId = "other" }, stop.Token);
        await node.FillAsync(from, 10, i => i % 2);
        await Eventually.TrueAsync(async () => await node.CommittedAsync(topology.Name, from) == 20);
        await stop.CancelAsync();
        await WithTimeout(Task.WhenAll(newer, other));
    }

    [Fact]
    public async Task Standby_follows_a_store_until_it_is_released()
    {
        var topic = await node.NewTopicAsync(2);
        var (store, table, partition) = (new StoreNode("counted", new Subtopology(), topic, IsSource: false),
            new MemoryTable(isOrdered: false), new TopicPartition(topic, 1));
        await using var standby = new StandbyFeed(node.Client, TimeProvider.System, NoLogger.Instance);
        standby.Follow([KeyValuePair.Create(partition, (store, (IStateTable)table))], Task.CompletedTask);
        await node.FillAsync(topic, 50, _ => 1);
        await Eventually.TrueAsync(() => Task.FromResult(table.Next == new Offset(50)));
        Assert.NotNull(table.Get("7"u8.ToArray()));

        await WithTimeout(standby.ReleaseAsync([partition]));
        await node.FillAsync(topic, 10, _ => 1);
        standby.Follow(
            [KeyValuePair.Create(new TopicPartition(topic, 0), (store, (IStateTable)new MemoryTable(isOrdered: false)))],
            Task.CompletedTask);
        Assert.Equal(new Offset(50), table.Next);
    }
}
