using System.Runtime.InteropServices;
using ActorBroker.Log;

namespace ActorBroker.Shares;

/// <summary>Chooses the records for a fetch, locks them and builds the response's batches.</summary>
internal sealed class RecordAcquirer(LockWindow window, BatchCache cache)
{
    private readonly List<long> _offsets = [];
    private byte[] _buffer = [];
    private int _length;

    /// <summary>Where the log must be read before more can be acquired; null if reading would not help.</summary>
    public long? Wanted { get; private set; }

    /// <summary>The delivery count from which a record is suspect: it may be crashing its consumer.</summary>
    private int SuspectFrom => Math.Max(2, (window.Config.DeliveryLimit + 1) / 2);

    public bool HasRecords() => Next(window.Start) is not null;

    /// <param name="fetchers">The number of members that share the window. Each gets room for two fetches, one being processed and one
    /// prefetched; otherwise a few members would lock the whole window and leave the rest idle.</param>
    /// <returns>Null if nothing was acquired.</returns>
    public (BatchLease Batches, List<AcquiredRange> Ranges)? Acquire(string member, AcquireBudget budget, long now, int fetchers = 1)
    {
        List<AcquiredRange> ranges = [];
        (_buffer, _length) = ([], 0);
        var room = fetchers > 1 ? Math.Max(1, window.Config.LocksMax / (2 * fetchers)) : int.MaxValue;
        var (suspectDeliveries, count) = (0, 0);    // the delivery count of the suspect records, if this response has them
        for (var from = window.Start; room > 0 && budget.RecordsLeft > 0 && Next(from) is var (first, batch); from = batch.End)
        {
            if (ranges.Count == 0 && IsSuspect(first))
            {
                (suspectDeliveries, room) = (window.DeliveriesOf(first), Math.Min(room, ThrottledCount(first)));
            }
            else if (suspectDeliveries > 0 ? window.DeliveriesOf(first) != suspectDeliveries : IsSuspect(first))
            {
                break;
            }

            var offsets = Choose(first, batch, budget, room);
            offsets = offsets[..budget.Take(offsets.Length, batch.SizeOf(offsets))];
            if (offsets.IsEmpty)
            {
                break;
            }

            batch.CopyTo(Reserve(batch.SizeOf(offsets)), offsets);
            Lock(offsets, member, now, ranges, budget.BatchSize);
            (room, count) = (room - offsets.Length, count + offsets.Length);
        }

        if (suspectDeliveries > 0 && count > 0)
        {
            budget.Close();
        }

        foreach (var range in ranges)
        {
            if (range.Deliveries == SuspectFrom)
            {
                window.SetFetchSize(range, count);
            }
        }

        return ranges.Count == 0 ? null : (BatchLease.Over(_buffer, _length), ranges);
    }

    /// <summary>The next record that can be acquired. Scans more of the log only when the window has none.</summary>
    private (long Offset, CachedBatch Batch)? Next(long from)
    {
        Wanted = null;
        while (window.NextAvailable(from) is var offset && (offset >= 0 || window.CanScan))
        {
            var needed = offset >= 0 ? offset : window.Scanned;
            if (cache.Find(needed) is not { } batch)
            {
                Wanted = needed;
                break;
            }

            if (offset >= 0 && batch.RecordFrom(offset).Offset != offset)
            {
                window.MarkRemoved(offset);
            }
            else if (window.Scanned < batch.End && window.CanScan)
            {
                Scan(batch);
            }
            else
            {
                return (offset, batch);
            }

            from = Math.Max(from, needed);
        }

        return null;
    }

    private void Scan(CachedBatch batch)
    {
        while (window.Scanned < batch.End && window.CanScan)
        {
            var (offset, key) = batch.RecordFrom(window.Scanned);
            if (offset == window.Scanned)
            {
                window.ScanRecord(key);
            }
            else
            {
                window.ScanGap(offset);
            }
        }
    }

    /// <summary>As in Kafka, each redelivery of a suspect record halves the size of its fetch, and the last attempt delivers it
    /// alone.</summary>
    private int ThrottledCount(long first)
    {
        var (deliveries, fetchSize) = (window.DeliveriesOf(first), window.FetchSizeOf(first));
        return deliveries + 1 >= window.Config.DeliveryLimit ? 1
            : Math.Max(1, fetchSize > 0 ? fetchSize >> (deliveries - SuspectFrom + 1) : window.CountWithSameDeliveries(first) / 2);
    }

    private ReadOnlySpan<long> Choose(long first, CachedBatch batch, AcquireBudget budget, int room)
    {
        var (isSuspect, deliveries) = (IsSuspect(first), window.DeliveriesOf(first));
        var countMax = budget.IsStrict || isSuspect ? Math.Clamp(budget.RecordsLeft, 1, room) : room;
        _offsets.Clear();
        for (var offset = first; offset >= 0; offset = _offsets.Count < countMax ? window.NextAvailable(offset + 1, batch.End) : -1)
        {
            if ((isSuspect ? window.DeliveriesOf(offset) == deliveries : !IsSuspect(offset)) && batch.RecordFrom(offset).Offset == offset)
            {
                _offsets.Add(offset);
            }
        }

        return CollectionsMarshal.AsSpan(_offsets);
    }

    private bool IsSuspect(long offset) => window.DeliveriesOf(offset) >= SuspectFrom;

    private void Lock(ReadOnlySpan<long> offsets, string member, long now, List<AcquiredRange> ranges, int batchSize)
    {
        foreach (var offset in offsets)
        {
            window.Acquire(offset, member, now);
            var deliveries = (short)window.DeliveriesOf(offset);
            if (ranges is [.., var last] && last.Last + 1 == offset && last.Deliveries == deliveries
                && (offset != offsets[0] || offset - last.First < batchSize))
            {
                ranges[^1] = last with { Last = offset };
            }
            else
            {
                ranges.Add(new AcquiredRange(offset, offset, deliveries));
            }
        }
    }

    private Span<byte> Reserve(int bytes)
    {
        if (_length + bytes > _buffer.Length)
        {
            var larger = BufferPool<byte>.Shared.Rent(_length + bytes);
            _buffer.AsSpan(0, _length).CopyTo(larger);
            BufferPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        _length += bytes;
        return _buffer.AsSpan(_length - bytes, bytes);
    }
}
