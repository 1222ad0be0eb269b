using System.Buffers.Binary;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Bench;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Tests.Bench;

public sealed class ProduceFrameTests
{
    private static readonly BrokerAddress Broker = new("127.0.0.1", 9092);

    public static TheoryData<short> Versions =>
        [.. Enumerable.Range(0, ApiVersions.Known(ApiKey.Produce)!.Value.Max + 1).Select(version => (short)version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Patched_copy_has_the_correlation_id_and_partition(short version)
    {
        var batch = BenchBatch.Of(recordBytes: 20, records: 3, DateTimeOffset.UnixEpoch);
        var frame = new ProduceFrame(version, "orders", acks: 1, TimeSpan.FromSeconds(7), batch.Bytes);
        var copy = new byte[frame.Length];
        frame.WriteTo(copy);

        frame.Patch(copy, correlationId: 0x01020304, partition: 12_345);

        Assert.Equal(copy.Length - FrameReader.LengthBytes, BinaryPrimitives.ReadInt32BigEndian(copy));
        var reader = new WireReader(copy.AsMemory(FrameReader.LengthBytes));
        Assert.True(RequestHeader.TryRead(ref reader, out var header));
        Assert.Equal((ApiKey.Produce, version, 0x01020304), (header.Key, header.Version, header.CorrelationId));
        var data = Assert.Single(
            Assert.Single(Assert.IsType<ProduceRequest>(RequestDecoder.Decode(header, ref reader)).TopicData).PartitionData);
        Assert.Equal((12_345, WireError.None), (data.Index, reader.Error));
        Assert.Equal(batch.Bytes.ToArray(), data.Records!.Value.ToArray());
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void Response_without_an_error_is_accepted(short version) =>
        ProduceFrame.ThrowIfRefused(Respond(version, correlationId: 5, ErrorCode.None), version, correlationId: 5, "orders", Broker);

    [Theory]
    [MemberData(nameof(Versions))]
    public void Error_code_is_thrown_with_its_location(short version)
    {
        var response = Respond(version, correlationId: 5, ErrorCode.MessageTooLarge);

        var failure = Assert.ThrowsAny<BrokerException>(
            () => ProduceFrame.ThrowIfRefused(response, version, correlationId: 5, "orders", Broker));

        Assert.Equal(SessionError.BatchTooLarge, failure.Error);
        Assert.StartsWith("topic 'orders' partition 3: ", ErrorText.Of(failure), StringComparison.Ordinal);
    }

    [Fact]
    public void Response_with_another_correlation_id_is_rejected()
    {
        var response = Respond(version: 9, correlationId: 6, ErrorCode.None);

        Assert.Throws<ConnectionException>(() => ProduceFrame.ThrowIfRefused(response, version: 9, correlationId: 5, "orders", Broker));
    }

    [Fact]
    public void Truncated_response_is_rejected()
    {
        var response = Respond(version: 9, correlationId: 5, ErrorCode.None);

        Assert.All(Enumerable.Range(0, 20), length =>
            Assert.Throws<ConnectionException>(
                () => ProduceFrame.ThrowIfRefused(response[..length], version: 9, correlationId: 5, "orders", Broker)));
    }

    private static ReadOnlyMemory<byte> Respond(short version, int correlationId, ErrorCode error)
    {
        using var writer = new WireWriter();
        ResponseEncoder.Encode(writer, ApiKey.Produce, version, correlationId, new ProduceResponse
        {
            Responses = [new() { Name = "orders", PartitionResponses = [new() { Index = 3, ErrorCode = (short)error, BaseOffset = 77 }] }],
        });
        return writer.ToArray().AsMemory(FrameReader.LengthBytes);
    }
}
