using ActorBroker.Client.Consuming;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Transactions.TransactionNode;

namespace ActorBroker.Client.Tests.Transactions;

/// <summary>Tests group offsets that are committed in a transaction. With <c>isOld</c>, the node appears to support only the classic group
/// protocol and transaction version 1.</summary>
public sealed class TransactionalOffsetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Offsets_are_committed_with_the_transaction_or_not_at_all(bool isOld)
    {
        await using var node = await StartAsync(isOld, ("in", 1));
        await using var producer = node.Producer();
        await FillAsync(producer, 3);
        await using var consumer = node.Member();
        consumer.Subscribe("in");
        await using var records = consumer.GetAsyncEnumerator();

        await using (var aborted = await Outcome(producer.BeginTransactionAsync()))
        {
            Assert.True(await Outcome(records.MoveNextAsync().AsTask()));
            await Outcome(aborted.SendOffsetsAsync(consumer));
        }

        Assert.Null(await node.CommittedOffsetAsync("in"));
        await Outcome(consumer.RewindAsync());
        await using (var transaction = await Outcome(producer.BeginTransactionAsync()))
        {
            Assert.True(await Outcome(records.MoveNextAsync().AsTask()));
            Assert.Equal("0", records.Current.Value);
            Assert.True(await Outcome(records.MoveNextAsync().AsTask()));
            await Outcome(transaction.SendOffsetsAsync(consumer));
            Assert.Null(await node.CommittedOffsetAsync("in"));
            await Outcome(transaction.CommitAsync());
        }

        Assert.Equal(2, await node.CommittedOffsetAsync("in"));
        Assert.Equal(isOld, node.Network.Requests.Any(sent => sent.Request is JoinGroupRequest));
    }

    [Fact]
    public async Task Member_whose_partitions_were_reassigned_cannot_commit()
    {
        await using var node = await StartAsync(topics: ("in", 1));
        await using var producer = node.Producer();
        await FillAsync(producer, 1);
        await using var stale = node.Client.CreateConsumer(new ConsumerOptions<string, string>
        {
            GroupId = "g",
            CommitMode = CommitMode.Manual,
            RebalanceTimeout = TimeSpan.FromMilliseconds(200),
            GroupProtocol = GroupProtocol.Classic,
        });
        stale.Subscribe("in");
        await using var records = stale.GetAsyncEnumerator();
        Assert.True(await Outcome(records.MoveNextAsync().AsTask()));
        await using var transaction = await Outcome(producer.BeginTransactionAsync());

        // The assignor gives a single partition to a static member before all others.
        await using var other = node.Client.CreateConsumer(
            new ConsumerOptions<string, string>
            {
                GroupId = "g",
                InstanceId = "first",
                CommitMode = CommitMode.Manual,
                GroupProtocol = GroupProtocol.Classic,
            });
        other.Subscribe("in");
        await Eventually.TrueAsync(() => other.Assignment.Count > 0);

        var error = await Assert.ThrowsAsync<TransactionException>(() => Outcome(transaction.SendOffsetsAsync(stale)));
        Assert.IsType<GroupException>(error.InnerException);
        Assert.True(error.IsRetriable);
        await Assert.ThrowsAsync<TransactionException>(() => Outcome(transaction.CommitAsync()));
        Assert.Null(await node.CommittedOffsetAsync("in"));
    }

    /// <summary>The consumer may have been assigned the lost partitions again meanwhile and restarted at the old offsets, so committing the
    /// transaction would process their records twice.</summary>
    [Fact]
    public async Task Partitions_lost_during_TxnOffsetCommit_are_not_committed()
    {
        await using var node = await StartAsync(topics: ("in", 1));
        var isLost = false;
        node.Network.Intercept = (request, response) =>
        {
            isLost |= request is TxnOffsetCommitRequest;
            return response;
        };
        await using var producer = node.Producer();
        await using var transaction = await Outcome(producer.BeginTransactionAsync());
        var progress = new GroupProgress(
            "g", "", GroupIdentity.None, [new(new TopicPartition("in", 0), new Offset(1), LeaderEpoch.None, "")])
        { IsLost = () => isLost };

        var error = await Assert.ThrowsAsync<TransactionException>(() => Outcome(transaction.SendOffsetsAsync(progress, default)));
        Assert.True(error.IsRetriable);
        await Assert.ThrowsAsync<TransactionException>(() => Outcome(transaction.CommitAsync()));
        Assert.Null(await node.CommittedOffsetAsync("in"));
    }

    [Fact]
    public async Task Offsets_of_a_group_without_members_are_given_explicitly()
    {
        await using var node = await StartAsync(topics: ("in", 1));
        await using var producer = node.Producer();
        await using var transaction = await Outcome(producer.BeginTransactionAsync());
        await Outcome(
            transaction.SendOffsetsAsync("g", new Dictionary<TopicPartition, Offset> { [new TopicPartition("in", 0)] = new Offset(7) }));
        await Outcome(transaction.CommitAsync());

        Assert.Equal(7, await node.CommittedOffsetAsync("in"));
    }

    [Fact]
    public async Task Auto_committing_consumer_is_rejected()
    {
        await using var node = await StartAsync(topics: ("in", 1));
        await using var producer = node.Producer();
        await using var consumer = node.Client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "g" });
        await using var transaction = await Outcome(producer.BeginTransactionAsync());

        await Assert.ThrowsAsync<InvalidOperationException>(() => Outcome(transaction.SendOffsetsAsync(consumer)));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => Outcome(producer.TransformAsync(consumer, record => [new("out", record.Key, record.Value)])));
    }

    private static async Task FillAsync(Producer<string, string> producer, int count)
    {
        await using var transaction = await Outcome(producer.BeginTransactionAsync());
        for (var i = 0; i < count; i++)
        {
            _ = producer.SendAsync(new("in", "k", $"{i}"));
        }

        await Outcome(transaction.CommitAsync());
    }
}
