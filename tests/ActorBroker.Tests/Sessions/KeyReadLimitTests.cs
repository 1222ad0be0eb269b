using ActorBroker.Kafka.Messages;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Partitions.Keys;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

public sealed class KeyReadLimitTests
{
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Small_batches_that_decompress_to_large_ones_stay_within_the_limits(bool isTiered)
    {
        await using var node = await BrokerNode.StartAsync(new() { Config = "broker.storage.retention-check-interval = 50ms" });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync(
            "zeros", 1,
            isTiered ? [("remote.storage.enable", "true"), ("remote.log.upload.interval.ms", "700"), ("local.retention.bytes", "0")] : []);
        var batch = new BatchWriter { Codec = CompressionCodec.Zstd };
        batch.Add(-1, "a"u8, "1"u8);
        batch.Add(-1, "b"u8, new byte[8 * MiB]);
        for (var i = 0; i < 6; i++)
        {
            Assert.Equal(0, (await client.ProduceBatchAsync("zeros", 0, batch.ToArray())).ErrorCode);
        }

        var localStart = new ListOffsetsRequest { Topics = [new() { Name = "zeros", Partitions = [new() { Timestamp = -4 }] }] };
        await Eventually.GetAsync(
            () => client.AskAsync<ListOffsetsResponse>(localStart, 8), seen => seen.Topics[0].Partitions[0].Offset == (isTiered ? 12 : 0));
        var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "zeros" }] };
        alter.Resources[0].Configs = [new() { Name = "key.index", Value = "true" }, new() { Name = "key.partitioner", Value = "murmur2" }];
        await client.AskAsync<IncrementalAlterConfigsResponse>(alter, 1);

        var page = (await Eventually.GetAsync(() => ReadAsync(client, 'a', times: 1), read => read[0].ErrorCode == 0))[0].KeyResult!;
        Assert.Equal((6, 4, 5), (page.Version, page.Records.Count, page.NextVersion));
        Assert.All(await ReadAsync(client, 'a', times: 8), each => Assert.Single(each.KeyResult!.Records));

        var large = await ReadAsync(client, 'b', times: 64);
        var served = Array.FindAll(large, each => each.ErrorCode == 0);
        Assert.InRange(served.Length, 1, isTiered ? Environment.ProcessorCount : 1);    // remote reads run in parallel
        Assert.All(served, each => Assert.Equal(8 * MiB, Assert.Single(each.KeyResult!.Records).Value!.Value.Length));
        await Eventually.TrueAsync(() => node.Services.Limits.Replies.Used == 0);
    }

    [Fact]
    public void Without_free_memory_a_request_gets_one_record_from_the_reserve()
    {
        var replies = new SharedLimit(1000, room: 1, reserve: 100);
        KeyReplyMemory first = new(replies), second = new(replies);

        Assert.Equal([true, false, true, false], [first.TryTake(1000), second.TryTake(101), second.TryTake(10), second.TryTake(10)]);
        first.Close();
        Assert.Equal((false, true, 20), (first.TryTake(10), second.TryTake(10), replies.Used));
    }

    [Fact]
    public void Messages_behind_a_large_batch_pass_before_the_next_one()
    {
        var turn = new TurnBudget(MiB);
        turn.Spend(100 * MiB);
        turn.BeginTurn("an append");
        Assert.True(turn.IsSpent);
        turn.BeginTurn(new KeyTick(EndsPause: false));
        Assert.False(turn.IsSpent);
    }

    private static async Task<ListOffsetsResponse.ListOffsetsPartitionResponse[]> ReadAsync(KafkaClient client, char key, int times)
    {
        var topic = new ListOffsetsRequest.ListOffsetsTopic
        {
            Name = "zeros",
            Partitions = [new() { Timestamp = -1, KeyLookup = new() { Key = new[] { (byte)key }, FromVersion = 1, RecordsMax = 100 } }],
        };
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [.. Enumerable.Repeat(topic, times)] };
        return [.. (await client.AskAsync<ListOffsetsResponse>(request, 7)).Topics.SelectMany(each => each.Partitions)];
    }
}
