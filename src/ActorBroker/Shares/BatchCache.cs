using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Partitions;

namespace ActorBroker.Shares;

/// <summary>Caches a share partition's recent log reads. Evicted batches are read again on demand.</summary>
/// <param name="memory">Shared by the node's share partitions. When it is full, each keeps only the read that it is serving.</param>
internal sealed class BatchCache(SharedLimit memory)
{
    public const int ReadBytes = 256 * ByteSizes.KiB;

    private const int BytesMax = 4 * ByteSizes.MiB;
    private const int ReadsMax = 64;

    private readonly List<Read> _reads = [];
    private CachedBatch? _current;
    private long _readBytes;
    private long _counted;

    /// <summary>Whether another read would evict an earlier one.</summary>
    public bool IsFull => _readBytes >= BytesMax || _reads.Count >= ReadsMax || memory.IsFull;

    /// <summary>Takes ownership of the batches.</summary>
    public void Add(long from, Fetched fetched)
    {
        while (_reads.Count > 0 && IsFull)
        {
            Evict(0);
        }

        List<CachedBatch> batches = [];
        var aborted = fetched.Aborted.ToLookup(transaction => transaction.ProducerId);
        for (var rest = fetched.Batches?.Bytes ?? default; !rest.IsEmpty;)
        {
            var view = CachedBatch.ViewOf(rest.Span);
            var isSkipped = view.IsControl || (view.IsTransactional && Covers(aborted[view.ProducerId], view.BaseOffset));
            batches.Add(new CachedBatch(rest[..view.SizeInBytes], view.BaseOffset.Value, view.NextOffset.Value, !isSkipped));
            rest = rest[view.SizeInBytes..];
        }

        if (batches.Count == 0 || batches[^1].End < fetched.Next.Value)
        {
            batches.Add(new CachedBatch(default, from, fetched.Next.Value, isDeliverable: false));
        }

        _reads.Add(new Read(from, batches, fetched.Batches));
        _readBytes += fetched.Batches?.Length ?? 0;
        Recount();
    }

    /// <summary>The first batch that ends after the offset; null if that part of the log is not cached.</summary>
    public CachedBatch? Find(long offset)
    {
        foreach (var (from, batches, _) in _reads)
        {
            if (offset < from || offset >= batches[^1].End)
            {
                continue;
            }

            var (low, high) = (0, batches.Count - 1);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = batches[middle].End <= offset ? (middle + 1, high) : (low, middle);
            }

            return Use(batches[low]);
        }

        return null;
    }

    /// <summary>Evicts what lies before the start offset, and everything if the node is short of memory.</summary>
    public void Trim(long start)
    {
        Recount();
        for (var at = _reads.Count - 1; at >= 0; at--)
        {
            if (_reads[at].Batches[^1].End <= start || memory.IsFull)
            {
                Evict(at);
            }
        }
    }

    public void Clear() => Trim(long.MaxValue);

    private static bool Covers(IEnumerable<AbortedTransaction> transactions, Offset offset) =>
        transactions.Any(transaction => transaction.First <= offset && offset <= transaction.Last);

    /// <summary>Only one batch at a time is kept decompressed.</summary>
    private CachedBatch? Use(CachedBatch? batch)
    {
        if (_current != batch)
        {
            _current?.DropDecompressed();
        }

        return _current = batch;
    }

    private void Evict(int at)
    {
        Use(null);
        _readBytes -= _reads[at].Lease?.Length ?? 0;
        _reads[at].Lease?.Dispose();
        _reads.RemoveAt(at);
        Recount();
    }

    private void Recount()
    {
        var change = _readBytes + (_current?.DecompressedBytes ?? 0) - _counted;
        _counted += change;
        if (change > 0)
        {
            memory.ForceAcquire(change);
        }
        else if (change < 0)
        {
            memory.Release(-change);
        }
    }

    private sealed record Read(long From, List<CachedBatch> Batches, BatchLease? Lease);
}
