using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Records;

/// <summary>A copy of a stored record.</summary>
internal sealed record StoredRecord(
    int Partition, long Offset, long TimestampMs, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    public static StoredRecord Of(int partition, in Record record) =>
        new(partition, record.Offset.Value, record.Timestamp, record.Key.ToArray(), record.Value.ToArray(), record.Headers.ToList());

    /// <returns>Null if there is no committed record at that offset.</returns>
    public static async Task<StoredRecord?> ReadAsync(BrokerAdmin admin, TopicPartition partition, long offset, CancellationToken ct)
    {
        try
        {
            var slice = await new PartitionBatches(admin, partition).ReadAsync(new Offset(offset), bytesMax: 1, ct: ct);
            return slice.Pieces is [var first, ..] ? FirstOf(partition.Partition, first.Span, offset) : null;
        }
        catch (OffsetOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>The same record, with its timestamp, for another topic.</summary>
    public ProducerRecord<byte[], byte[]> To(string topic) => new(topic, Key, Value)
    {
        Headers = Headers,
        Timestamp = TimestampMs >= 0 && TimestampMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(TimestampMs)
            : null,
    };

    public static BrokerException Undecodable(BatchView batch, BatchError error) => new(
        SessionError.InvalidBatch,
        $"The records of offsets {batch.BaseOffset}..{batch.LastOffset} cannot be decoded ({error}). "
            + "`actorbroker cluster scrub --decode` finds all such records.");

    private static StoredRecord? FirstOf(int partition, ReadOnlySpan<byte> batches, long offset)
    {
        if (BatchView.Read(batches, int.MaxValue, out var batch) != BatchError.None) return null;
        using var records = new RecordReader(batch);
        return records.MoveNext() && records.Current.Offset.Value == offset ? Of(partition, records.Current)
            : records.Error == BatchError.None ? null
            : throw Undecodable(batch, records.Error);
    }
}
