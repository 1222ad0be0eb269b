using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Bench;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Tests.Bench;

public sealed class FetchResponsesTests
{
    private const short Version = 12;
    private static readonly BrokerAddress Broker = new("127.0.0.1", 9092);

    [Fact]
    public void Records_are_decoded()
    {
        var response = Read(Respond(correlationId: 5), correlationId: 5);

        Assert.Equal([1, 2, 3], response.Responses[0].Partitions[0].Records!.Value.ToArray());
    }

    [Fact]
    public void Response_with_another_correlation_id_is_rejected() =>
        Assert.Contains(
            "has correlation ID 6", Assert.Throws<ConnectionException>(() => Read(Respond(correlationId: 6), correlationId: 5)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Truncated_response_is_rejected()
    {
        var response = Respond(correlationId: 5);

        Assert.All(
            Enumerable.Range(0, response.Length),
            length => Assert.Throws<ConnectionException>(() => Read(response[..length], correlationId: 5)));
    }

    [Theory]
    [InlineData(ErrorCode.FetchSessionIdNotFound, ErrorCode.None, "topic 'orders'")]
    [InlineData(ErrorCode.None, ErrorCode.NotLeaderOrFollower, "topic 'orders' partition 3")]
    public void Error_code_is_thrown_with_its_name(ErrorCode whole, ErrorCode partition, string where)
    {
        var failure = Assert.ThrowsAny<BrokerException>(() => Read(Respond(correlationId: 5, whole, partition), correlationId: 5));

        Assert.StartsWith($"{where}: ", ErrorText.Of(failure), StringComparison.Ordinal);
        Assert.Contains(ErrorText.NameOf(whole == ErrorCode.None ? partition : whole), ErrorText.Of(failure), StringComparison.Ordinal);
    }

    private static FetchResponse Read(ReadOnlyMemory<byte> frame, int correlationId) =>
        FetchResponses.Read(frame, Version, correlationId, "orders", Broker);

    private static ReadOnlyMemory<byte> Respond(int correlationId, ErrorCode whole = ErrorCode.None, ErrorCode partition = ErrorCode.None)
    {
        using var writer = new WireWriter();
        ResponseEncoder.Encode(writer, ApiKey.Fetch, Version, correlationId, new FetchResponse
        {
            ErrorCode = (short)whole,
            Responses =
                [new()
                {
                    Topic = "orders",
                    Partitions = [new() { PartitionIndex = 3, ErrorCode = (short)partition, Records = new byte[] { 1, 2, 3 } }],
                }],
        });
        return writer.ToArray().AsMemory(FrameReader.LengthBytes);
    }
}
