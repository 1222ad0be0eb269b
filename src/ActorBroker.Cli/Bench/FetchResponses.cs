using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Bench;

/// <summary>Decodes fetch responses.</summary>
internal static class FetchResponses
{
    /// <summary>Decodes a response. Its records refer to the frame, and are not copied.</summary>
    /// <exception cref="ConnectionException">The frame is not a valid response to that request.</exception>
    /// <exception cref="BrokerException">The response, or one of its partitions, has an error.</exception>
    public static FetchResponse Read(ReadOnlyMemory<byte> frame, short version, int correlationId, string topic, BrokerAddress broker)
    {
        var reader = new WireReader(frame);
        var response = ResponseDecoder.Decode(ApiKey.Fetch, version, ref reader, out var actualId) as FetchResponse;
        if (actualId != correlationId)
        {
            throw new ConnectionException(broker, $"its response has correlation ID {actualId}, expected {correlationId}");
        }

        if (response is null || reader.Error != WireError.None)
        {
            throw new ConnectionException(broker, $"its Fetch response in version {version} cannot be read ({reader.Error})");
        }

        KafkaErrors.ThrowIf(response.ErrorCode, $"Topic '{topic}'");
        foreach (var partition in response.Responses.SelectMany(one => one.Partitions))
        {
            KafkaErrors.ThrowIf(partition.ErrorCode, $"Topic '{topic}' partition {partition.PartitionIndex}");
        }

        return response;
    }
}
