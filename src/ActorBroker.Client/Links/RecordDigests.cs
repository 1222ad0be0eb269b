using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <param name="Key">A hash of the key.</param>
/// <param name="Checksum">Covers the timestamp, key, value and headers.</param>
/// <param name="IsDisposable">Compaction may remove it although no later record has its key.</param>
internal readonly record struct RecordDigest(long Offset, ulong Key, ulong Checksum, bool IsTombstone, bool IsDisposable);

/// <summary>Reads the checksums of a range of records, including transaction markers and aborted records.</summary>
internal sealed class RecordDigests(BrokerAdmin admin, TopicPartition partition, long from, long end, int fetchBytes)
{
    private readonly PartitionBatches _batches = new(admin, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
    private readonly Queue<RecordDigest> _digests = [];
    private ReadOnlyMemory<byte> _fetched;
    private long _next = from;

    /// <returns>Null at the end of the range.</returns>
    public async ValueTask<RecordDigest?> NextAsync(CancellationToken ct)
    {
        while (_digests.Count == 0 && _next < end)
        {
            if (!TryReadBatch())
            {
                _fetched = (await _batches.FetchAsync(new Offset(_next), fetchBytes, ct: ct)).Records.GetValueOrDefault();
                if (!TryReadBatch())
                {
                    throw new BrokerException(SessionError.LeaderNotAvailable, $"{partition} has no readable batch at offset {_next}");
                }
            }
        }

        return _digests.TryDequeue(out var digest) ? digest : null;
    }

    private bool TryReadBatch()
    {
        if (BatchView.Read(_fetched.Span, int.MaxValue, out var batch) != BatchError.None)
        {
            return false;
        }

        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            if (records.Current.Offset.Value >= _next && records.Current.Offset.Value < end)
            {
                _digests.Enqueue(DigestOf(records.Current, batch));
            }
        }

        if (records.Error != BatchError.None) throw CopySlice.Unreadable(batch.BaseOffset.Value, records.Error);
        (_next, _fetched) = (Math.Max(_next, batch.NextOffset.Value), _fetched[batch.SizeInBytes..]);
        return true;
    }

    private static RecordDigest DigestOf(Record record, BatchView batch)
    {
        var key = Mix(batch.IsControl ? (ulong)batch.ProducerId + 1 : 0, record.Key);

        // A marker's timestamp is left out of the checksum. Making a linked copy writable aborts its open transactions, and the source's
        // coordinator may abort the same transactions at another time.
        var checksum = batch.IsControl ? key : Mix(key + (ulong)record.Timestamp, record.Value);
        foreach (var header in record.Headers)
        {
            checksum = Mix(Mix(checksum, header.KeyUtf8), header.Value);
        }

        return new RecordDigest(record.Offset.Value, key, checksum, record.Value.IsNull, batch.IsTransactional || record.Key.IsNull);
    }

    private static ulong Mix(ulong hash, NullableBytes bytes) =>
        unchecked((hash * 0x100000001b3) + (bytes.IsNull ? ulong.MaxValue : ((ulong)bytes.Span.Length << 32) | Crc32C.Of(bytes.Span)));
}
