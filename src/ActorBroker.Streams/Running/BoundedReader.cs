using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Running;

/// <summary>Reads partitions up to a fixed end offset.</summary>
internal static class BoundedReader
{
    /// <summary>Reads a single-partition topic up to its current end.</summary>
    public static async IAsyncEnumerable<ConsumeResult<byte[], byte[]>> ReadAsync(
        BrokerClient client, string topic, [EnumeratorCancellation] CancellationToken ct)
    {
        var partition = new TopicPartition(topic, 0);
        var ends = await client.Admin.OffsetsAsync([partition], OffsetSpec.ConfirmedLatest, ct: ct).ConfigureAwait(false);
        await foreach (var record in ReadAsync(
            client, [new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset }], ct).ConfigureAwait(false))
        {
            yield return record;
        }
    }

    /// <param name="partitions">Each must have an end offset.</param>
    /// <returns>The committed records.</returns>
    public static async IAsyncEnumerable<ConsumeResult<byte[], byte[]>> ReadAsync(
        BrokerClient client, IReadOnlyCollection<TopicPartitionStart> partitions, [EnumeratorCancellation] CancellationToken ct)
    {
        if (partitions.Count == 0)
        {
            yield break;
        }

        await using var consumer = client.CreateConsumer(
            new ConsumerOptions<byte[], byte[]> { IsolationLevel = IsolationLevel.ReadCommitted, IsTraced = false });
        consumer.Assign(partitions);
        await foreach (var record in consumer.WithCancellation(ct).ConfigureAwait(false))
        {
            yield return record;
        }
    }
}
