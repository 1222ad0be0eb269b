using System.Buffers.Binary;
using ActorBroker.Log;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Shares;

/// <summary>A batch of the log with an index of its records, so that a few can be delivered without parsing or sending the rest.</summary>
/// <param name="isDeliverable">False for control batches and aborted transactions.</param>
internal sealed class CachedBatch(ReadOnlyMemory<byte> bytes, long first, long end, bool isDeliverable)
{
    private const byte WithoutCodec = 0xf8;

    private Entry[] _index = [];
    private long _indexedFrom;
    private long _indexedEnd;
    private BatchLease? _decompressed;

    public long End => end;

    public int DecompressedBytes => _decompressed?.Length ?? 0;

    public BatchView View => ViewOf(bytes.Span);

    private ReadOnlySpan<byte> Payload
    {
        get
        {
            var view = View;
            if (view.Codec != CompressionCodec.None && _decompressed is null)
            {
                ThrowIf(PayloadCodec.Decompress(view.Codec, view.Payload, RecordReader.DecompressedBytesMax, out _decompressed));
            }

            return _decompressed is null ? view.Payload : _decompressed.Bytes.Span;
        }
    }

    public static BatchView ViewOf(ReadOnlySpan<byte> batch)
    {
        Check.That(BatchView.ReadHeader(batch, int.MaxValue, out var view) == BatchError.None);
        return view;
    }

    /// <summary>The first record at or after an offset, with its key's hash; <see cref="End"/> if there is none.</summary>
    public (long Offset, uint Key) RecordFrom(long offset) =>
        isDeliverable && Find(offset) is var at && at < _index.Length ? (first + _index[at].Delta, _index[at].Key) : (end, 0);

    /// <summary>The size of what <see cref="CopyTo"/> writes for these records.</summary>
    public int SizeOf(ReadOnlySpan<long> offsets)
    {
        if (offsets.Length == View.RecordCount)
        {
            return bytes.Length;
        }

        var size = BatchView.HeaderBytes;
        foreach (var offset in offsets)
        {
            size += EntryOf(offset).Size;
        }

        return Math.Min(size, bytes.Length);
    }

    /// <summary>
    /// Writes an uncompressed batch with only these records, as compaction would leave it, or the original if that is no larger.
    /// </summary>
    public void CopyTo(Span<byte> target, ReadOnlySpan<long> offsets)
    {
        if (target.Length == bytes.Length)
        {
            bytes.Span.CopyTo(target);
            return;
        }

        bytes.Span[..BatchView.HeaderBytes].CopyTo(target);
        var payload = Payload;
        var at = BatchView.HeaderBytes;
        foreach (var offset in offsets)
        {
            var entry = EntryOf(offset);
            payload.Slice(entry.At, entry.Size).CopyTo(target[at..]);
            at += entry.Size;
        }

        Check.That(at == target.Length);
        target[AttributesAt + 1] &= WithoutCodec;
        BinaryPrimitives.WriteInt32BigEndian(target[LengthAt..], at - LengthAt - sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(target[RecordCountAt..], offsets.Length);
        BinaryPrimitives.WriteUInt32BigEndian(target[CrcAt..], Crc32C.Of(target[AttributesAt..]));
    }

    public void DropDecompressed()
    {
        _decompressed?.Dispose();
        _decompressed = null;
    }

    private Entry EntryOf(long offset)
    {
        var at = Find(offset);
        return _index[at];
    }

    private int Find(long offset)
    {
        if (offset < _indexedFrom || offset >= _indexedEnd)
        {
            Index(offset);
        }

        var (delta, low, high) = (offset - first, 0, _index.Length);
        if (high > 0 && delta - _index[0].Delta is >= 0 and var guess && guess < high && _index[guess].Delta == delta)
        {
            return (int)guess;
        }

        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _index[middle].Delta < delta ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>A compressed batch can hold millions of records, so only the records near the offset are indexed. The indexed range is a
    /// multiple of the most records that a share partition can have in flight.</summary>
    private void Index(long offset)
    {
        const int Window = Groups.Sharing.ShareState.WindowMax;
        ThrowIf(BatchView.Read(bytes.Span, int.MaxValue, out var view));    // a copy gets a new CRC, which must not hide damage
        var (index, count, at) = (new Entry[Math.Min(view.RecordCount, 10 * Window)], 0, 0);
        using var records = new RecordReader(view);
        while (count < index.Length && records.MoveNext())
        {
            var record = records.Current;
            if (record.Offset.Value >= offset - Window)
            {
                var key = record.Key.IsNull ? 0 : Math.Max(1, Crc32C.Of(record.Key.Span));
                index[count++] = new Entry(record.OffsetDelta, at, record.SizeInBytes, key);
            }

            at += record.SizeInBytes;
        }

        ThrowIf(records.Error);
        Array.Resize(ref index, count);
        (_index, _indexedFrom, _indexedEnd) = (index, offset - Window, count == 10 * Window ? first + index[^1].Delta + 1 : long.MaxValue);
    }

    private void ThrowIf(BatchError error)
    {
        if (error != BatchError.None)
        {
            throw new InvalidDataException($"the batch at offset {first} is damaged ({error})");
        }
    }

    private readonly record struct Entry(int Delta, int At, int Size, uint Key);
}
