using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Reads a few records of each partition of a sink's topics, whichever task has them. A batch may come from one topic alone,
/// while a name in <c>mask</c>, <c>pick</c> or <c>filter</c> is a field of another.</summary>
internal sealed class SinkSamples(BrokerClient client, CommonSettings common, ConnectorTransactions transactions)
{
    private const int OffsetsOfEach = 100;

    /// <returns>The next records of each partition, or its last ones if the sink has read nearly all.</returns>
    public async IAsyncEnumerable<Record> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var partitions = SinkChecks.PartitionsOf(await SinkChecks.TopicsAsync(client.Admin, common, ct), ConnectorTask.Single);
        var starts = await client.Admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await client.Admin.OffsetsAsync(partitions, OffsetSpec.CommittedEnd, ct: ct);
        await using var consumer = client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        consumer.Assign(partitions.Select(RangeOf));
        await foreach (var record in consumer.WithCancellation(ct)) yield return record;

        TopicPartitionStart RangeOf(TopicPartition partition)
        {
            var (next, end) = (SinkOffsets.NextOf(transactions.State, partition)?.Value ?? 0, ends[partition].Offset.Value);
            var start = Math.Max(starts[partition].Offset.Value, Math.Min(next, end - OffsetsOfEach));
            return new(partition, Start.At(new Offset(start))) { End = new Offset(Math.Min(end, start + OffsetsOfEach)) };
        }
    }
}
