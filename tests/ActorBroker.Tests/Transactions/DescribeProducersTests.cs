using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Transactions;

public sealed class DescribeProducersTests(PlainNode shared) : IClassFixture<PlainNode>
{
    private const long BatchTimestamp = 1_700_000_000_000;

    [Fact]
    public async Task A_producer_has_a_coordinator_epoch_from_its_first_marker_on()
    {
        using var client = await KafkaClient.ConnectAsync(shared.Node);
        await client.CreateTopicAsync("marked");
        var producer = new TransactionalClient(client, "marked");
        await producer.BeginAsync();
        await producer.AddAsync("marked");
        await producer.ProduceAsync("marked", "a");
        Assert.Equal(-1, (await DescribeAsync(client, "marked")).CoordinatorEpoch);

        Assert.Equal(ErrorCode.None, await producer.EndAsync(isCommitted: true));

        var ended = await Eventually.GetAsync(() => DescribeAsync(client, "marked"), state => state.CurrentTxnStartOffset < 0);
        Assert.Equal(0, ended.CoordinatorEpoch);
        Assert.True(ended.LastTimestamp > BatchTimestamp);
    }

    [Fact]
    public async Task The_last_timestamp_is_the_batchs_but_the_native_client_gets_the_time_of_the_write()
    {
        using var client = await KafkaClient.ConnectAsync(shared.Node);
        await client.CreateTopicAsync("dated");
        await client.ProduceBatchAsync("dated", 0, KafkaRequests.IdempotentBatch(7, 0, "a"));
        Assert.Equal(BatchTimestamp, (await DescribeAsync(client, "dated")).LastTimestamp);

        await client.AskAsync<ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = "actorbroker", ClientSoftwareVersion = "1" }, 3);
        Assert.True((await DescribeAsync(client, "dated")).LastTimestamp > BatchTimestamp);
    }

    private static async Task<DescribeProducersResponse.ProducerState> DescribeAsync(KafkaClient client, string topic)
    {
        var request = new DescribeProducersRequest { Topics = [new() { Name = topic, PartitionIndexes = [0] }] };
        return Assert.Single((await client.AskAsync<DescribeProducersResponse>(request, 0)).Topics[0].Partitions[0].ActiveProducers);
    }
}
