using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Benchmarks.Kill;

/// <summary>The requests that the consumers send.</summary>
internal static class ConsumerRequests
{
    private const int BytesMax = 4 << 20;

    /// <returns>Null if the offset is out of range.</returns>
    public static async Task<FetchResponse.PartitionData?> FetchAsync(
        this KafkaClient client, TopicPartition partition, long from, int waitMs, CancellationToken end)
    {
        var response = await client.AskAsync<FetchResponse>(
            new FetchRequest
            {
                MaxWaitMs = waitMs,
                MinBytes = 1,
                MaxBytes = BytesMax,
                Topics =
                    [new()
                    {
                        Topic = partition.Topic,
                        Partitions = [new() { Partition = partition.Partition, FetchOffset = from, PartitionMaxBytes = BytesMax }],
                    }],
            },
            end);
        ResponseErrors.RequireSuccess(response.ErrorCode, "Fetch");
        var found = response.Responses[0].Partitions[0];
        if ((ErrorCode)found.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            return null;
        }

        ResponseErrors.RequireSuccess(found.ErrorCode, $"{partition}: a fetch from {from}");
        return found;
    }

    /// <summary>Returns the log start offset.</summary>
    public static async Task<long> FindStartAsync(this KafkaClient client, TopicPartition partition, CancellationToken end)
    {
        const long Earliest = -2;
        var response = await client.AskAsync<ListOffsetsResponse>(
            new ListOffsetsRequest
            {
                ReplicaId = -1,
                Topics =
                    [new() { Name = partition.Topic, Partitions = [new() { PartitionIndex = partition.Partition, Timestamp = Earliest }] }],
            },
            end);
        var found = response.Topics[0].Partitions[0];
        ResponseErrors.RequireSuccess(found.ErrorCode, $"{partition}: ListOffsets");
        return found.Offset;
    }
}
