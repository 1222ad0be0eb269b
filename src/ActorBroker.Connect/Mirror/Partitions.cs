using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[]?, byte[]?>;

namespace ActorBroker.Connect.Mirror;

/// <summary>Helpers for reading partitions of the source and the target.</summary>
internal static class Partitions
{
    public const int SliceBytes = ByteSizes.MiB;

    public static TopicPartition[] Of(params IEnumerable<TopicDescription> topics) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number)))];

    /// <summary>Returns the records of a slice, which is a fetched run of record batches. Decompresses one batch at a time, because a slice
    /// may expand to many times its size.</summary>
    public static IEnumerable<Record> RecordsOf(BatchSlice slice, TopicPartition partition)
    {
        foreach (var piece in slice.Pieces)
        {
            for (var at = 0; at < piece.Length;)
            {
                foreach (var record in Unpack(piece.Span, ref at, partition)) yield return record;
            }
        }
    }

    private static List<Record> Unpack(ReadOnlySpan<byte> piece, ref int at, TopicPartition partition)
    {
        _ = BatchView.Read(piece[at..], int.MaxValue, out var batch);    // validated when it was fetched
        at += batch.SizeInBytes;
        List<Record> records = [];
        using var reader = new RecordReader(batch);
        while (reader.MoveNext())
        {
            var record = reader.Current;
            records.Add(
                new(partition, record.Offset, record.Timestamp, record.Key.ToArray(), record.Value.ToArray(), record.Headers.ToList(),
                    batch.Epoch));
        }

        return reader.Error == BatchError.None ? records
            : throw new ConnectorException(
                $"the records of {partition} from offset {batch.BaseOffset} on cannot be read ({reader.Error}): name the topic in the "
                    + "setting exclude");
    }
}
