using System.Text;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <returns>Null leaves the record where it is.</returns>
internal delegate int? PartitionOfKey(NullableBytes key);

/// <summary>Moves records to their keys' partitions after a topic with a key index has refused them, because the producer's metadata was
/// older than the topic's partitioner; out of a partition that a recreated topic does not have; or into smaller batches.</summary>
/// <remarks>Runs inside the engine, the actor that sends a producer's batches.</remarks>
internal static class Rerouting
{
    private const string Demand = KeyNames.Partitioner + "=";

    private delegate int PartOfRecord(int index, NullableBytes key);

    /// <summary>Whether newer metadata may help a refused batch. A batch is routed again only once, and only if neither it nor a later
    /// one may have been written: their records get other sequence numbers.</summary>
    public static bool MayHelp(PartitionQueue queue, ProducerBatch batch, BatchRefused refused) =>
        refused.Error == SessionError.InvalidBatch && batch is { State: BatchState.InFlight, IsRerouted: false }
        && refused.Message.Contains($"because the topic has {Demand}", StringComparison.Ordinal)
        && !queue.Batches.Any(each => each.MayBeWritten);

    /// <summary>Whether the broker may accept some of a refused batch's records, and they may get other sequence numbers.</summary>
    public static bool HalvingMayHelp(PartitionQueue queue, ProducerBatch batch, SessionError error) =>
        batch.State == BatchState.InFlight && batch.IsRefusedAsWhole(error) && !queue.Batches.Any(each => each.MayBeWritten);

    /// <summary>False while the metadata is older than the refusal.</summary>
    public static bool Explains(KeyRouting routing, string refusal) =>
        routing.Partitioner is { } partitioner && refusal.Contains(Demand + partitioner, StringComparison.Ordinal);

    /// <summary>Whether the partition's topic was recreated with fewer partitions.</summary>
    public static bool IsRemoved(PartitionSendState sendState, ClusterView view) => view.Find(sendState.Partition) is null
        && view.IdOf(sendState.Partition.Topic) is var id && id != Guid.Empty && id != sendState.TopicId;

    /// <summary>Chooses partitions as a send would now.</summary>
    public static PartitionOfKey Choose(string topic, ClusterView view, IPartitioner partitioner)
    {
        var (routing, count) = (KeyRouting.Of(view, topic), view.Topics[topic].Partitions.Length);
        return key =>
        {
            try
            {
                return routing.PartitionOf(key) ?? partitioner.Choose(topic, key, count);
            }
            catch (Exception)
            {
                return null;    // the application's partitioner has no place for the record, which then fails at its timeout
            }
        };
    }

    /// <summary>Divides a batch by partition.</summary>
    public static IEnumerable<ProducerBatch> Split(ProducerBatch batch, PartitionOfKey partitionOf) => Divide(
        batch,
        (index, key) => (batch.IsPinned(index) ? null : partitionOf(key)) ?? batch.Partition.Partition,
        partition => NewPart(batch, partition, isRerouted: true));

    public static IEnumerable<ProducerBatch> Halve(ProducerBatch batch) => Divide(
        batch, (index, _) => index < batch.RecordCount / 2 ? 0 : 1, _ => NewPart(batch, batch.Partition.Partition, batch.IsRerouted));

    /// <summary>The parts take over the batch's outcomes, its share of the buffer, and the flushes that wait for it.</summary>
    /// <returns>The parts, in the order of their first records.</returns>
    private static List<ProducerBatch> Divide(ProducerBatch batch, PartOfRecord partOf, Func<int, ProducerBatch> newPart)
    {
        if (batch.Sealed.IsEmpty)
        {
            batch.Seal(CompressionCodec.None, isTransactional: false);
        }

        Check.That(BatchView.ReadHeader(batch.Sealed.Span, int.MaxValue, out var view) == BatchError.None);
        OrderedDictionary<int, ProducerBatch> parts = [];
        using var records = new RecordReader(view);
        foreach (var record in records)
        {
            var number = partOf(record.OffsetDelta, record.Key);
            if (!parts.TryGetValue(number, out var part))
            {
                parts.Add(number, part = newPart(number));
            }

            var copy = new SerializedRecord(record.Key, record.Value, HeadersOf(record)) { IsPinned = batch.IsPinned(record.OffsetDelta) };
            Check.That(part.TryAdd(record.Timestamp, copy, batch.OutcomeOf(record.OffsetDelta)));
        }

        batch.Flushes?.ForEach(flush => flush.Remove());
        return [.. parts.Values];
    }

    private static ProducerBatch NewPart(ProducerBatch batch, int partition, bool isRerouted)
    {
        batch.Flushes?.ForEach(flush => flush.Add());
        var buffer = new BatchBuffer(new byte[BatchView.HeaderBytes], int.MaxValue);
        return new(new TopicPartition(batch.Partition.Topic, partition), buffer, batch.OpenedAt, outcomesExpected: 0)
        {
            Deadline = batch.Deadline,
            Flushes = batch.Flushes?.ToList(),
            IsRerouted = isRerouted,
        };
    }

    private static List<RecordHeader> HeadersOf(in Record record)
    {
        List<RecordHeader> headers = [];
        foreach (var header in record.Headers)
        {
            headers.Add(new(Encoding.UTF8.GetString(header.KeyUtf8), header.Value.IsNull ? null : header.Value.Span.ToArray()));
        }

        return headers;
    }
}
