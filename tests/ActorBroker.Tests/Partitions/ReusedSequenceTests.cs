using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Tests.Delays;
using ActorBroker.Tests.Partitions.Tiering;
using ActorBroker.Tests.Support;
using ActorBroker.Tests.Transactions;

namespace ActorBroker.Tests.Partitions;

/// <summary>A batch is acknowledged as a duplicate only if its records are stored, in its own transaction.</summary>
public sealed class ReusedSequenceTests
{
    private const long Producer = 7;

    [Theory]
    [InlineData(ControlType.Abort, "nothing")]
    [InlineData(ControlType.Commit, "nothing")]
    [InlineData(ControlType.Abort, "restart")]
    [InlineData(ControlType.Abort, "crash")]
    [InlineData(ControlType.Abort, "failover")]
    internal async Task The_sequence_of_a_finished_transaction_is_refused_until_the_epoch_is_bumped(ControlType end, string between)
    {
        await using var trio = await ReplicaTrio.StartAsync(between == "failover" ? [1, 2, 3] : [1]);
        Assert.IsType<Appended>(await trio.AppendAsync(1, Transactional(0, 0, "a=1", "b=1")));
        Assert.IsType<Appended>(await trio.AppendAsync(1, ControlRecord.EndMarker(end, Producer, 0, 0, 1, 1)));
        var leader = await InterruptAsync(trio, between);

        await RefusedAsync(trio, leader, Transactional(0, 0, "a=1", "b=1"));
        await RefusedAsync(trio, leader, Transactional(0, 0, "c=1"));
        await RefusedAsync(trio, leader, Transactional(0, 1, "c=1", "d=1"));

        // The old sequence is also refused while the next transaction is open. A retry within that transaction is still a duplicate.
        Assert.Equal(3, Assert.IsType<Appended>(await trio.AppendAsync(leader, Transactional(0, 2, "e=1"))).BaseOffset.Value);
        await RefusedAsync(trio, leader, Transactional(0, 0, "a=1", "b=1"));
        Assert.True(Assert.IsType<Appended>(await trio.AppendAsync(leader, Transactional(0, 2, "e=1"))).IsDuplicate);
        Assert.False(Assert.IsType<Appended>(await trio.AppendAsync(leader, Transactional(1, 0, "c=1"))).IsDuplicate);
    }

    [Fact]
    public async Task An_operators_abort_ends_the_sequences_of_its_transaction_too()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.AppendAsync(1, Transactional(0, 0, "a=1"));
        await trio.AppendAsync(1, ControlRecord.EndMarker(ControlType.Commit, Producer, 0, 0, 1, 1));
        await trio.AppendAsync(1, Transactional(0, 1, "b=1"));
        await trio.AppendAsync(1, ControlRecord.EndMarker(ControlType.Abort, Producer, 0, 0, 1));

        await RefusedAsync(trio, 1, Transactional(0, 1, "b=1"));
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("restart")]
    [InlineData("crash")]
    [InlineData("failover")]
    public async Task An_idempotent_retry_must_have_the_stored_records_but_not_their_timestamps_or_codec(string between)
    {
        await using var trio = await ReplicaTrio.StartAsync(between == "failover" ? [1, 2, 3] : [1]);
        Assert.IsType<Appended>(await trio.AppendAsync(1, Idempotent().Keyed(1, "a=1", "b=")));
        var leader = await InterruptAsync(trio, between);
        var withHeader = Idempotent();
        withHeader.Add(1, "a"u8, "1"u8, [new RecordHeader("h", Encoding.UTF8.GetBytes("v"))]);

        await RefusedAsync(trio, leader, Idempotent().Keyed(1, "a=2", "b="));
        await RefusedAsync(trio, leader, Idempotent().Keyed(1, "c=1", "b="));
        await RefusedAsync(trio, leader, Idempotent().Keyed(1, "a=1", "b"));
        await RefusedAsync(trio, leader, withHeader.Keyed(1, "b="));
        var retried = Assert.IsType<Appended>(await trio.AppendAsync(leader, Idempotent(CompressionCodec.Gzip).Keyed(2, "a=1", "b=")));
        Assert.Equal((0, true), (retried.BaseOffset.Value, retried.IsDuplicate));
    }

    [Fact]
    public async Task The_retry_of_a_deleted_batch_is_still_a_duplicate()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.AppendAsync(1, Idempotent().Keyed(1, "a=1"));
        await trio.DeleteBeforeAsync(1);

        Assert.True(Assert.IsType<Appended>(await trio.AppendAsync(1, Idempotent().Keyed(1, "a=1"))).IsDuplicate);
    }

    [Fact]
    public async Task Delayed_records_are_compared_too()
    {
        await using var node = new DeliveryNode();
        await node.InitializeAsync();
        await node.Client.CreateTopicAsync("t");

        Assert.Equal(ErrorCode.None, await ProduceAsync("now", "later deliver-after=1h"));
        Assert.Equal(ErrorCode.None, await ProduceAsync("now", "later deliver-after=1h"));
        Assert.Equal(ErrorCode.UnknownProducerId, await ProduceAsync("now", "other deliver-after=1h"));
        Assert.Equal(ErrorCode.UnknownProducerId, await ProduceAsync("now", "other"));

        async Task<ErrorCode> ProduceAsync(params string[] records) =>
            (ErrorCode)(await node.Client.ProduceBatchAsync("t", 0, node.Batch(Idempotent(), records))).ErrorCode;
    }

    [Fact]
    public async Task A_batch_behind_a_refused_one_is_refused_although_it_continues_the_stored_sequence()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var producer = new TransactionalClient(client, "reusing");
        await producer.BeginAsync();
        await producer.AddAsync("t");
        Assert.Equal(ErrorCode.None, await ProduceAsync(0));
        Assert.Equal(ErrorCode.None, await producer.EndAsync(isCommitted: false));
        await Eventually.TrueAsync(async () => await producer.AddAsync("t") == ErrorCode.None);

        Assert.Equal(ErrorCode.UnknownProducerId, await ProduceAsync(0));
        Assert.Equal(ErrorCode.UnknownProducerId, await ProduceAsync(1));

        await producer.BeginAsync();
        await Eventually.TrueAsync(async () => await producer.AddAsync("t") == ErrorCode.None);
        Assert.Equal(ErrorCode.None, await ProduceAsync(0));

        async Task<ErrorCode> ProduceAsync(int sequence)
        {
            var batch = new BatchWriter
            {
                IsTransactional = true,
                ProducerId = producer.ProducerId,
                ProducerEpoch = producer.Epoch,
                BaseSequence = sequence,
            };
            var request = KafkaRequests.Produce("t", 0, batch.With("value"));
            request.TransactionalId = "reusing";
            return (ErrorCode)(await client.AskAsync<ProduceResponse>(request, 7)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }

    private static BatchWriter Idempotent(CompressionCodec codec = CompressionCodec.None) =>
        new() { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0, Codec = codec };

    private static byte[] Transactional(short epoch, int sequence, params string[] records) =>
        new BatchWriter { IsTransactional = true, ProducerId = Producer, ProducerEpoch = epoch, BaseSequence = sequence }.Keyed(1, records);

    private static async Task RefusedAsync(ReplicaTrio trio, int leader, byte[] batch) =>
        Assert.Equal(AppendError.SequenceReused, Assert.IsType<AppendRefused>(await trio.AppendAsync(leader, batch)).Error);

    /// <summary>Interrupts the leader, so that the producer state comes from a snapshot (restart), from a replay of the log (crash), or
    /// from replication (failover).</summary>
    /// <returns>The leader.</returns>
    private static async Task<int> InterruptAsync(ReplicaTrio trio, string how)
    {
        if (how is "nothing" or "failover")
        {
            return how == "failover" ? await trio.FailOverAsync() : 1;
        }

        if (how == "restart")
        {
            await trio[1].CloseAsync();
        }

        await trio.KillAsync(1);
        await trio.RestartAsync(1);
        return await trio.LeaderAsync(above: 0, 1);
    }
}
