using ActorBroker.Kafka.Messages;

namespace ActorBroker.Cli.Bench;

/// <summary>Builds the fetch request for one leader.</summary>
internal static class FetchRequests
{
    /// <summary>A fetch from these positions, which completes as soon as any data is available.</summary>
    /// <param name="maxWait">After this time, the broker returns an empty response.</param>
    /// <param name="responseBytesMax">The limit for all partitions together; a single batch may be larger.</param>
    /// <param name="partitionBytesMax">The limit per partition; a single batch may be larger.</param>
    public static FetchRequest From(
        string topic, IEnumerable<FetchPosition> positions, TimeSpan maxWait, int responseBytesMax, int partitionBytesMax) => new()
        {
            MaxWaitMs = (int)maxWait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = responseBytesMax,
            Topics =
        [
            new()
            {
                Topic = topic,
                Partitions = [.. positions.Select(position => new FetchRequest.FetchPartition
                {
                    Partition = position.Partition,
                    FetchOffset = position.Next,
                    PartitionMaxBytes = partitionBytesMax,
                })],
            },
        ],
        };
}
