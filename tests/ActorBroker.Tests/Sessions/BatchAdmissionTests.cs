using System.Buffers.Binary;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Batches are validated on arrival, so bad client data is never mistaken for disk corruption.</summary>
public sealed class BatchAdmissionTests
{
    private const long Day = 24L * 3600 * 1000;

    private static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Batch_that_cannot_be_decompressed_is_rejected_and_the_rest_of_the_request_is_stored(CompressionCodec codec)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        var request = KafkaRequests.Produce("t", 0, UndecompressibleBatch(codec, Now));
        request.TopicData[0].PartitionData.Add(new() { Index = 1, Records = KafkaRequests.Batch("good") });

        var responses = (await client.AskAsync<ProduceResponse>(request, 9)).Responses[0].PartitionResponses;

        Assert.Equal(ErrorCode.InvalidRecord, (ErrorCode)responses[0].ErrorCode);
        Assert.Contains("t-0: the records cannot be decompressed", responses[0].ErrorMessage, StringComparison.Ordinal);
        Assert.Equal((ErrorCode.None, 0), ((ErrorCode)responses[1].ErrorCode, responses[1].BaseOffset));
        Assert.Equal((ErrorCode.None, -1), await OffsetAtAsync(client, 0));
        Assert.Equal(0, await client.ProduceAsync("t", 0, "next"));
    }

    /// <summary>If the broker stored any of these batches, some clients could not decompress it.</summary>
    [Theory]
    [InlineData(CompressionCodec.Gzip, "bytes follow the first compressed stream")]
    [InlineData(CompressionCodec.Snappy, "bytes follow the first compressed stream")]
    [InlineData(CompressionCodec.Lz4, "bytes follow the first compressed stream")]
    [InlineData(CompressionCodec.Zstd, "bytes follow the first compressed stream")]
    [InlineData(CompressionCodec.Lz4, "another checksum or size", "04224d18" + "6470b9" + "03000080010203" + "00000000" + "00000000")]
    [InlineData(CompressionCodec.Lz4, "dependent blocks", "04224d18" + "4040c0" + "03000080010203" + "00000000")]
    [InlineData(CompressionCodec.Zstd, "a window of more than 128 MiB", "28b52ffd00a0" + "190000010203")]
    public async Task A_batch_that_only_some_clients_can_read_is_refused_with_the_reason(
        CompressionCodec codec, string reason, string? payload = null)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var writer = new BatchWriter { Codec = codec };
        writer.Add(Now, NullableBytes.Null, "some value"u8);
        var batch = writer.ToArray();
        var stream = payload is null
            ? [.. batch[BatchView.HeaderBytes..], .. batch[BatchView.HeaderBytes..]]
            : Convert.FromHexString(payload);

        var response = await client.ProduceBatchAsync("t", 0, WithLengthAndChecksum([.. batch[..BatchView.HeaderBytes], .. stream]));

        Assert.Equal(ErrorCode.InvalidRecord, (ErrorCode)response.ErrorCode);
        Assert.Contains(reason, response.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(0, (await client.ProduceBatchAsync("t", 0, batch)).ErrorCode);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Batch_of_another_format_is_rejected_with_its_magic_number(byte magic)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var batch = KafkaRequests.Batch("a");
        batch[16] = magic;

        var response = await client.ProduceBatchAsync("t", 0, batch);

        Assert.Equal(
            (ErrorCode.CorruptMessage, $"t-0: the batch has format {magic} (magic); only format 2 (Kafka 0.11 and later) is accepted"),
            ((ErrorCode)response.ErrorCode, response.ErrorMessage));
    }

    [Theory]
    [InlineData(0, ErrorCode.CorruptMessage)]
    [InlineData(1000, ErrorCode.CorruptMessage)]
    [InlineData(int.MaxValue, ErrorCode.MessageTooLarge)]
    public async Task Batch_with_a_wrong_length_field_is_rejected_with_that_reason(int length, ErrorCode expected)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var batch = KafkaRequests.Batch("a");
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), length);

        var response = await client.ProduceBatchAsync("t", 0, batch);

        Assert.Equal(
            (expected, $"t-0: the length field of the batch does not match the {batch.Length} bytes that came"),
            ((ErrorCode)response.ErrorCode, response.ErrorMessage));
    }

    [Fact]
    public async Task Lookup_uses_the_header_of_a_stored_batch_that_cannot_be_decompressed()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            await using var firstClient = await KafkaClient.ConnectAsync(before);
            await firstClient.CreateTopicAsync("t");
            await firstClient.ProduceAsync("t", 0, "first");
        }

        using (var log = PartitionLog.Open(
            new DiskFiles(), Path.Combine(folder.Path, "partitions", "t-0"), LogSettings.Default, TimeProvider.System))
        {
            log.Append(UndecompressibleBatch(CompressionCodec.Gzip, 1_800_000_000_000), log.LastEpoch);
            log.Close();
        }

        await using var node = await BrokerNode.StartAsync(options);
        await using var client = await KafkaClient.ConnectAsync(node);

        Assert.Equal((ErrorCode.None, 1), await OffsetAtAsync(client, 1_750_000_000_000));
        Assert.Equal((ErrorCode.None, 1), await OffsetAtAsync(client, -3));
        Assert.Equal(2, await client.ProduceAsync("t", 0, "goes on"));
        Assert.Equal(["goes on"], await client.ConsumeAsync("t", 0, from: 2));

        Assert.Empty(node.Health().Fenced);
    }

    [Fact]
    public async Task Wrong_max_timestamp_in_a_header_is_corrected()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var now = Now;
        var batch = new BatchWriter { MaxTimestamp = -1 };
        batch.Add(now - 5, NullableBytes.Null, "a"u8);
        batch.Add(now, NullableBytes.Null, "b"u8);

        Assert.Equal(0, (await client.ProduceBatchAsync("t", 0, batch.ToArray())).ErrorCode);

        Assert.Equal((ErrorCode.None, 1), await OffsetAtAsync(client, now));
        var stored = (await client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11)).Responses[0].Partitions[0].Records!.Value;
        Assert.Equal(BatchError.None, BatchView.Read(stored.Span, stored.Length, out var view));
        Assert.Equal(now, view.MaxTimestamp);
    }

    [Theory]
    [InlineData(2, null, ErrorCode.InvalidTimestamp)]
    [InlineData(2, "message.timestamp.after.max.ms=259200000", ErrorCode.None)]
    [InlineData(2, "message.timestamp.type=LogAppendTime", ErrorCode.None)]
    [InlineData(0, "message.timestamp.after.max.ms=0", ErrorCode.None)]
    [InlineData(-2, null, ErrorCode.None)]
    [InlineData(-2, "message.timestamp.before.max.ms=86400000", ErrorCode.InvalidTimestamp)]
    [InlineData(-2, "message.timestamp.before.max.ms=9223372036854775807", ErrorCode.None)]
    public async Task Records_far_from_the_brokers_time_are_refused(int days, string? setting, ErrorCode expected)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, setting is null ? [] : [(setting.Split('=')[0], setting.Split('=')[1])]);
        var batch = new BatchWriter { Codec = CompressionCodec.Gzip };
        batch.Add(Now, NullableBytes.Null, "now"u8);
        batch.Add(-1, NullableBytes.Null, "no time"u8);
        batch.Add(Now + (days * Day), NullableBytes.Null, "then"u8);

        var response = await client.ProduceBatchAsync("t", 0, batch.ToArray());

        Assert.Equal(expected, (ErrorCode)response.ErrorCode);
        Assert.Equal(expected == ErrorCode.None ? [] : [2], response.RecordErrors.Select(error => error.BatchIndex));
        if (expected != ErrorCode.None)
        {
            Assert.Contains("message.timestamp.", response.ErrorMessage, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("CreateTime", ErrorCode.None)]
    [InlineData("LogAppendTime", ErrorCode.InvalidTimestamp)]
    public async Task Client_cannot_claim_log_append_time(string type, ErrorCode expected)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("message.timestamp.type", type));
        var batch = KafkaRequests.Batch("mirrored");
        BatchView.StampLogAppendTime(batch, Now + (30 * Day));

        Assert.Equal(expected, (ErrorCode)(await client.ProduceBatchAsync("t", 0, batch)).ErrorCode);

        // If the batch is accepted, its record keeps the timestamp that the producer gave it.
        Assert.Equal((ErrorCode.None, expected == ErrorCode.None ? 0 : -1), await OffsetAtAsync(client, 1_700_000_000_000));
        Assert.Equal((ErrorCode.None, -1), await OffsetAtAsync(client, 1_700_000_000_001));
    }

    /// <summary>A batch with a valid checksum whose payload is invalid for its codec.</summary>
    private static byte[] UndecompressibleBatch(CompressionCodec codec, long timestampMs)
    {
        var writer = new BatchWriter();
        writer.Add(timestampMs, NullableBytes.Null, "some value"u8);
        var batch = writer.ToArray();
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(21), (short)codec);
        return WithLengthAndChecksum(batch);
    }

    /// <summary>Corrects the length and the checksum.</summary>
    private static byte[] WithLengthAndChecksum(byte[] batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Of(batch.AsSpan(21)));
        return batch;
    }

    private static async Task<(ErrorCode Error, long Offset)> OffsetAtAsync(KafkaClient client, long timestamp)
    {
        var response = (await client.AskAsync<ListOffsetsResponse>(
            new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { Timestamp = timestamp }] }] },
            7)).Topics[0].Partitions[0];
        return ((ErrorCode)response.ErrorCode, response.Offset);
    }
}
