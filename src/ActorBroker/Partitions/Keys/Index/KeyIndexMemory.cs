using System.Collections.Concurrent;

namespace ActorBroker.Partitions.Keys.Index;

/// <summary>The memory that all key indexes of a node share: half for the entries that are not on the disk yet, and half for cached pages.
/// Filters and fences come first, and pages of entries get the rest. Without room in the cache, a page is read from its file each
/// time.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class KeyIndexMemory(long bytesMax)
{
    public const long BytesDefault = 64 * ByteSizes.MiB, BytesMin = 16 * ByteSizes.KiB;

    private const int EntriesMin = 64, EntriesMax = 128 * 1024;

    /// <summary>A page is allocated only when this is empty, so these and the cached ones together stay within the limit.</summary>
    private readonly ConcurrentQueue<byte[]> _freePages = new();
    private int _indexes;
    private long _reservedPages;
    private long _largestGrant;
    private long _cachedBytes;
    private long _tableBytes;
    private long _files;

    /// <summary>The cache is full because an index, which may be idle, still uses an earlier and larger grant. Raised on any
    /// thread.</summary>
    public event Action? GrantShrank;

    /// <summary>The entries at which a memtable is written. Each index has two memtables.</summary>
    public int TableEntries => (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(
        (bytesMax / 4 / Memtable.BytesPerEntry / Math.Max(1, Volatile.Read(ref _indexes)) / 2) + 1, EntriesMin, EntriesMax));

    public bool AreTablesOverLimit => Volatile.Read(ref _tableBytes) > bytesMax / 2;

    public long UsedBytes => Volatile.Read(ref _tableBytes) + Volatile.Read(ref _cachedBytes);

    private long EntryPagesPerIndex =>
        Math.Max(0, (bytesMax / 2 / RunPage.Bytes) - Volatile.Read(ref _reservedPages)) / Math.Max(1, Volatile.Read(ref _indexes));

    public void CountIndexes(int change)
    {
        if (Interlocked.Add(ref _indexes, change) == 0)
        {
            _freePages.Clear();
        }
    }

    public void CountTableBytes(long change) => Interlocked.Add(ref _tableBytes, change);

    /// <summary>Keeps room for the filter and the fences of an open run.</summary>
    public void ReservePages(long change) => Interlocked.Add(ref _reservedPages, change);

    /// <summary>The pages of entries that an index may cache until it asks again.</summary>
    public long GrantEntryPages()
    {
        var pages = EntryPagesPerIndex;
        while (Volatile.Read(ref _largestGrant) is var largest && largest < pages)
        {
            Interlocked.CompareExchange(ref _largestGrant, pages, largest);
        }

        return pages;
    }

    /// <returns>A copy of the page, or null if the cache is full.</returns>
    public byte[]? TryCachePage(ReadOnlySpan<byte> page)
    {
        if (Volatile.Read(ref _cachedBytes) + RunPage.Bytes > bytesMax / 2)
        {
            if (Volatile.Read(ref _largestGrant) > EntryPagesPerIndex && Interlocked.Exchange(ref _largestGrant, 0) > 0)
            {
                GrantShrank?.Invoke();
            }

            return null;
        }

        Interlocked.Add(ref _cachedBytes, RunPage.Bytes);
        var copy = _freePages.TryDequeue(out var free) ? free : new byte[RunPage.Bytes];
        page.CopyTo(copy);
        return copy;
    }

    /// <summary>Takes cached pages back, and clears their places.</summary>
    public void ReleasePages(Span<byte[]?> pages)
    {
        foreach (var page in pages)
        {
            if (page is not null)
            {
                _freePages.Enqueue(page);
                Interlocked.Add(ref _cachedBytes, -RunPage.Bytes);
            }
        }

        pages.Clear();
    }

    /// <summary>Keeps a job from using the file name of an abandoned job that is still running.</summary>
    public long NextFileNumber() => Interlocked.Increment(ref _files);
}
