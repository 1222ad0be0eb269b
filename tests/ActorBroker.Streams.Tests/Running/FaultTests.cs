using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Xunit.Abstractions;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Injects faults at each step of a commit. Output, state and committed offsets must stay consistent.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class FaultTests(StreamNode node, ITestOutputHelper output) : IClassFixture<StreamNode>
{
    [Theory]
    [InlineData(ApiKey.Produce, ErrorCode.NotLeaderOrFollower)]
    [InlineData(ApiKey.TxnOffsetCommit, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ApiKey.TxnOffsetCommit, ErrorCode.IllegalGeneration)]
    [InlineData(ApiKey.EndTxn, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ApiKey.EndTxn, ErrorCode.InvalidTxnState)]
    [InlineData(ApiKey.TxnOffsetCommit, ErrorCode.InvalidProducerEpoch)]
    [InlineData(ApiKey.ConsumerGroupHeartbeat, ErrorCode.UnknownMemberId)]
    public async Task Counts_and_windows_and_joins_are_right_whatever_fails(ApiKey kind, ErrorCode error)
    {
        const int Rounds = 8;
        var (orders, payments) = (await node.NewTopicAsync(2), await node.NewTopicAsync(2));
        var (counts, windows, pairs) = (await node.NewTopicAsync(), await node.NewTopicAsync(), await node.NewTopicAsync());
        var topology = new Topology($"faults-{orders}").ExactlyOnce();
        var stream = topology.Stream<string, string>(orders);
        stream.KeyBy(order => order.Value).Count("counted").To(counts);
        stream.Window(Tumbling.Of(TimeSpan.FromMinutes(1))).Count("windowed").To(windows);
        stream.Join(
            "joined", topology.Stream<string, string>(payments), Within.Of(TimeSpan.FromHours(1)), (order, payment) => $"{order}+{payment}")
                .To(pairs);
        using var stop = new CancellationTokenSource();
        using var system = node.NewSystem("streams");
        var options = new StreamOptions { CommitInterval = TimeSpan.FromMilliseconds(20), TransactionTimeout = TimeSpan.FromSeconds(1) };
        var running = topology.RunAsync(system, options, stop.Token);
        await using var producer = node.Client.CreateProducer<string, string>();
        var triggered = 0;
        for (var round = 0; round < Rounds; round++)
        {
            using var fault = (round % 4) switch
            {
                1 => node.Faults.Refuse(kind, error, times: 1, clientId: "streams"),
                2 => node.Faults.DropAnswer(kind, times: 1, clientId: "streams"),
                _ => null,
            };
            await WithTimeout(
                producer.SendAsync(new(payments, $"k{round}", "p") { Timestamp = DateTimeOffset.UnixEpoch.AddMinutes(round) }));
            await WithTimeout(
                Task.WhenAll(
                    Enumerable.Range(0, 10).Select(
                        i => producer.SendAsync(
                            new(orders, $"k{round}", $"v{i}") { Timestamp = DateTimeOffset.UnixEpoch.AddMinutes(round) }))));
            if (round % 4 == 2)
            {
                // Felt counts the requests that the injected fault has affected.
                await Eventually.TrueAsync(() => fault!.Felt > 0 || running.IsCompleted);
                node.Faults.CutConnections();
            }

            await Eventually.TrueAsync(
                async () => running.IsCompleted || (await node.ReadAsync<string, long>(counts)).Length >= 10 * (round + 1));
            triggered += fault?.Felt ?? 0;
        }

        await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync(pairs)).Length >= 10 * Rounds);
        await stop.CancelAsync();
        await WithTimeout(running);
        output.WriteLine($"{triggered} faults were triggered");
        Assert.All(
            (await node.ReadAsync<string, long>(counts)).GroupBy(count => count.Key),
            word => Assert.Equal(Enumerable.Range(1, Rounds).Select(count => (long)count), word.Select(count => count.Value)));
        Assert.All(
            (await node.ReadAsync<Windowed<string>, long>(windows, topology)).GroupBy(count => count.Key),
            window => Assert.Equal(Enumerable.Range(1, 10).Select(count => (long)count), window.Select(count => count.Value)));
        Assert.Equal(
            Enumerable.Range(0, Rounds).SelectMany(round => Enumerable.Range(0, 10).Select(i => $"k{round}: v{i}+p")).Order(),
            (await node.ReadAsync<string, string>(pairs)).Select(pair => $"{pair.Key}: {pair.Value}").Order());
    }

    [Fact]
    public async Task Commit_that_fails_during_revocation_loses_nothing()
    {
        var (orders, counts) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        using var stop = new CancellationTokenSource();
        using var first = node.NewSystem("first");
        using var second = node.NewSystem("second");
        await using var producer = node.Client.CreateProducer<string, string>();
        await OrderAsync();
        List<Task> running = [RunAsync(first)];
        await Eventually.TrueAsync(async () => (await node.ReadAsync<string, long>(counts)).Length == 2);
        await Eventually.TrueAsync(async () => (await node.Client.Admin.GroupOffsetsAsync($"giving-{orders}")).Count == 2);

        using (var refusal = node.Faults.Refuse(ApiKey.TxnOffsetCommit, ErrorCode.CoordinatorLoadInProgress, clientId: "first"))
        {
            await OrderAsync();
            await Eventually.TrueAsync(() => refusal.Felt > 0);
            running.Add(RunAsync(second));
            await Eventually.TrueAsync(async () => (await node.Client.Admin.DescribeGroupAsync($"giving-{orders}")).State == "Reconciling");
            using var delayed = node.Faults.Delay(ApiKey.ConsumerGroupHeartbeat, TimeSpan.FromMilliseconds(1), clientId: "first");
            await Eventually.TrueAsync(() => delayed.Felt > 1);
            node.Faults.Refuse(ApiKey.TxnOffsetCommit, ErrorCode.RebalanceInProgress, times: 1, clientId: "first");
        }

        await Eventually.TrueAsync(async () => (await node.Client.Admin.DescribeGroupAsync($"giving-{orders}")).State == "Stable");
        await OrderAsync();
        await Eventually.TrueAsync(
            async () => (await node.Client.Admin.GroupOffsetsAsync($"giving-{orders}")).Values.All(offset => offset.Offset.Value == 3));
        await stop.CancelAsync();
        await WithTimeout(Task.WhenAll(running));
        await Eventually.TrueAsync(async () => (await node.ReadAsync<string, long>(counts)).Length >= 6);
        Assert.All(
            (await node.ReadAsync<string, long>(counts)).GroupBy(count => count.Key),
            key => Assert.Equal([1, 2, 3], key.Select(count => count.Value)));

        Task OrderAsync() =>
            WithTimeout(
                Task.WhenAll(
                    Enumerable.Range(0, 2).Select(number => producer.SendAsync(new(orders, $"k{number}", "book") { Partition = number }))));

        Task RunAsync(ActorSystem system)
        {
            var topology = new Topology($"giving-{orders}").AssumeCoPartitioned();
            topology.Stream<string, string>(orders).Count("counted").To(counts);
            return topology.RunAsync(system, new StreamOptions { TransactionTimeout = TimeSpan.FromMinutes(1) }, stop.Token);
        }
    }
}
