using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Door;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>A topic's compression.type: batches are recompressed before they are stored.</summary>
public sealed class CompressionTypeTests
{
    private static readonly string[] Values = [new('a', 10_000), "b"];

    [Theory]
    [InlineData("uncompressed", CompressionCodec.Zstd, CompressionCodec.None)]
    [InlineData("gzip", CompressionCodec.None, CompressionCodec.Gzip)]
    [InlineData("snappy", CompressionCodec.Gzip, CompressionCodec.Snappy)]
    [InlineData("lz4", CompressionCodec.None, CompressionCodec.Lz4)]
    [InlineData("zstd", CompressionCodec.Lz4, CompressionCodec.Zstd)]
    [InlineData("producer", CompressionCodec.Lz4, CompressionCodec.Lz4)]
    public async Task Batches_are_stored_in_the_topic_codec(string type, CompressionCodec sent, CompressionCodec kept)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("compression.type", type));

        Assert.Equal(ErrorCode.None, (ErrorCode)(await client.ProduceBatchAsync("t", 0, Batch(sent))).ErrorCode);

        Assert.Equal(kept, await CodecAsync(client, 0));
        Assert.Equal(Values, await client.ConsumeAsync("t", 0));
    }

    [Fact]
    public async Task Batch_too_large_after_recompression_is_rejected_and_a_small_one_is_stored()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("compression.type", "uncompressed"), ("max.message.bytes", "5000"));

        var refused = await client.ProduceBatchAsync("t", 0, Batch(CompressionCodec.Gzip));

        Assert.Equal(ErrorCode.MessageTooLarge, (ErrorCode)refused.ErrorCode);
        Assert.Contains("compression.type", refused.ErrorMessage, StringComparison.Ordinal);
        Assert.Contains("5000 (max.message.bytes)", refused.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(0, await client.ProduceAsync("t", 0, "small"));
        Assert.Equal(["small"], await client.ConsumeAsync("t", 0));
    }

    /// <summary>Small batches may expand in many partitions at once. The request size limit also applies to their total size after
    /// recompression.</summary>
    [Fact]
    public async Task Recompressed_request_cannot_exceed_the_request_size_limit()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.kafka.request-bytes-max=64k"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 10, ("compression.type", "uncompressed"));
        var request = KafkaRequests.Produce("t", 0, Batch(CompressionCodec.Gzip));
        for (var partition = 1; partition < 10; partition++)
        {
            request.TopicData[0].PartitionData.Add(new() { Index = partition, Records = Batch(CompressionCodec.Gzip) });
        }

        var responses = (await client.AskAsync<ProduceResponse>(request, 9)).Responses[0].PartitionResponses;

        Assert.Equal(
            [.. Enumerable.Repeat(ErrorCode.None, 6), .. Enumerable.Repeat(ErrorCode.MessageTooLarge, 4)],
            responses.Select(response => (ErrorCode)response.ErrorCode));
    }

    [Fact]
    public async Task Gateway_records_are_compressed_too()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("compression.type", "zstd"));

        using var shop = ActorSystem.Create("shop", Akka.Configuration.ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """).WithFallback(BrokerGateway.Config));

        await shop.ActorSelection(node.AkkaAddress + BrokerGateway.Path)
            .Ask<Produced>(new Produce("t", "k", Values[0]), TimeSpan.FromSeconds(30));

        Assert.Equal(CompressionCodec.Zstd, await CodecAsync(client, 0));
        Assert.Equal(Values[..1], await client.ConsumeAsync("t", 0));
        await shop.Terminate();
    }

    private static byte[] Batch(CompressionCodec codec)
    {
        var writer = new BatchWriter { Codec = codec };
        foreach (var value in Values)
        {
            writer.With(value);
        }

        return writer.ToArray();
    }

    private static async Task<CompressionCodec> CodecAsync(KafkaClient client, long offset)
    {
        var response = await client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, offset), 11);
        Assert.Equal(BatchError.None, BatchView.Read(response.Responses[0].Partitions[0].Records!.Value.Span, int.MaxValue, out var batch));
        return batch.Codec;
    }
}
