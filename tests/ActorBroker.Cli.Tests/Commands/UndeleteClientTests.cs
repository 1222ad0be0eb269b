using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Applications that keep running while their topic is deleted and undeleted.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class UndeleteClientTests : IAsyncLifetime
{
    private readonly TrashCluster _cluster = new() { Options = new() { Set = ["broker.topics.auto-create=off"] } };
    private ActorSystem _system = null!;

    private BrokerClient Client => BrokerClient.Get(_system);

    public async Task InitializeAsync()
    {
        await _cluster.FoundAsync();
        await _cluster.CreateOrdersAsync();
        _system = ActorSystem.Create("app", $"""akka.loglevel = OFF, actorbroker.client.contact-points = ["{_cluster.Node.Bootstrap}"]""");
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, false)]
    [InlineData(GroupProtocol.Classic, true)]
    [InlineData(GroupProtocol.Consumer, false)]
    [InlineData(GroupProtocol.Consumer, true)]
    public async Task A_running_consumer_continues_from_its_committed_offset(GroupProtocol protocol, bool losesPartition)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var consumer = Subscribe(protocol);
        await using var records = consumer.GetAsyncEnumerator(limit.Token);
        for (var count = 0; count < 3; count++) Assert.True(await records.MoveNextAsync());
        await consumer.CommitAsync();
        var next = records.MoveNextAsync();
        await _cluster.SucceedAsync("topics delete orders");
        await Eventually.TrueAsync(() => !losesPartition || consumer.Assignment.Count == 0);

        await _cluster.SucceedAsync("trash restore orders");
        await _cluster.WriteAsync("d");

        Assert.True(await next);
        Assert.Equal("d", records.Current.Value);
    }

    [Fact]
    public async Task A_running_consumer_stops_an_undelete_if_the_name_was_reused()
    {
        await _cluster.CommitAsync("billing", 2);
        var hidden = await _cluster.HideOrdersAsync();
        await _cluster.SucceedAsync("topics create orders --partitions 1");
        await using (var consumer = Subscribe(GroupProtocol.Consumer))
        {
            await Eventually.TrueAsync(() => consumer.Assignment.Count == 1);
            await _cluster.SucceedAsync("topics delete orders --purge");

            Assert.Contains("group billing has 1 member", await _cluster.RefusalAsync("trash restore orders"), StringComparison.Ordinal);
            Assert.Equal([hidden], await _cluster.EntriesAsync());
        }

        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal(2, await _cluster.Node.CommittedAsync("billing", "orders"));
    }

    [Theory]
    [InlineData(true, false, "a b c open d ")]
    [InlineData(false, false, "a b c d ")]
    [InlineData(true, true, "a b c open d ")]
    [InlineData(false, true, "a b c d ")]
    public async Task A_transaction_that_is_open_at_the_deletion_ends_as_its_producer_decides(bool commits, bool isBack, string expected)
    {
        await using var producer = Client.CreateProducer<string, string>(new() { TransactionalId = "shop" });
        await using var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new("orders", "key", "open"));
        await _cluster.SucceedAsync("topics delete orders");

        if (isBack) await _cluster.SucceedAsync("trash restore orders");
        await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        if (!isBack) await _cluster.SucceedAsync("trash restore orders");

        await _cluster.WriteAsync("d");
        var committed = await Eventually.GetAsync(ReadCommittedAsync, values => values.EndsWith("d ", StringComparison.Ordinal));
        Assert.Equal(expected, committed);
    }

    private async Task<string> ReadCommittedAsync()
    {
        var partition = new TopicPartition("orders", 0);
        await using var consumer = Client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        var end = (await consumer.EndOffsetsAsync([partition]))[partition];
        consumer.Assign([new TopicPartitionStart(partition, Start.Earliest) { End = end }]);
        return string.Concat(await consumer.Select(record => $"{record.Value} ").ToListAsync());
    }

    private Consumer<string, string> Subscribe(GroupProtocol protocol)
    {
        var consumer = Client.CreateConsumer<string, string>(
            new() { GroupId = "billing", GroupProtocol = protocol, CommitMode = CommitMode.Manual, OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe("orders");
        return consumer;
    }
}
