using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class PartitionOffsetTests
{
    [Fact]
    public async Task The_last_stable_offset_is_never_before_the_log_start()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        var open = new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        Assert.IsType<Appended>(await trio.AppendAsync(1, open.With("open")));
        await trio.StoreAsync(1, "a", "b", "c");

        Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, new DeleteRecords(default, new Offset(3))));

        Assert.Equal(3, await FindAsync(trio, OffsetQuery.Latest));
    }

    [Fact]
    public async Task A_reassignment_does_not_change_lookups_by_timestamp()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2]);
        foreach (var timestamp in (long[])[1000, 4000, 2000, 3000])
        {
            var batch = new BatchWriter();
            batch.Add(timestamp, NullableBytes.Null, new byte[10_000]);
            Assert.IsType<Appended>(await trio.AppendAsync(1, batch.ToArray()));
        }

        await trio.ReassignAsync(5, from: 2, to: 3);

        Assert.Equal(1, await FindAsync(trio, OffsetQuery.MaxTimestamp));
        Assert.Equal(-1, await FindAsync(trio, OffsetQuery.AtTimestamp, 4001));
    }

    [Fact]
    public async Task A_follower_lists_its_producers()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(7, 0, "a")));
        await trio.AreSameAsync(1, 2, 3);

        var listed = Assert.IsType<ProducersListed>(await trio.AskAsync(2, new ListProducers(default)));

        Assert.Equal(7, Assert.Single(listed.Producers).ProducerId);
    }

    [Fact]
    public async Task A_new_replica_copies_a_batch_that_is_larger_than_the_current_segment_size()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2], ("max.message.bytes", "3000000"));
        await trio.StoreAsync(1, new string('x', 1_500_000));
        trio.Configure("segment.bytes", "1048576");

        await trio.ReassignAsync(5, from: -1, to: 3);

        await trio.AreSameAsync(1, 2, 3);
    }

    private static async Task<long> FindAsync(ReplicaTrio trio, OffsetQuery query, long timestamp = 0)
    {
        var request = new FindOffset(default, query, timestamp, LeaderEpoch.None) { IsCommittedOnly = true };
        return Assert.IsType<OffsetFound>(await trio.AskAsync(await trio.LeaderAsync(above: 0, 1, 2, 3), request)).Offset.Value;
    }
}
