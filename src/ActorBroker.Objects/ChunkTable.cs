using System.Collections.Concurrent;

namespace ActorBroker.Objects;

/// <summary>An aligned range of an object: one request, and one file of the cache.</summary>
internal sealed class Chunk(long number, ObjectRef source, long start, int length)
{
    /// <summary>Limits the number of files when objects are small.</summary>
    private const int CostMin = 64 << 10;

    public long Number => number;

    public ObjectRef Source => source;

    public long Start => start;

    public int Length => length;

    public int Cost => Math.Max(length, CostMin);

    /// <summary>Completes with the failure, or with null.</summary>
    public TaskCompletionSource<ObjectStoreException?> Downloaded { get; } = new();

    public bool IsOnDisk { get; set; }

    /// <summary>The readers, plus one until the download ends. A pinned chunk keeps its file.</summary>
    public int Pins { get; set; } = 1;

    /// <summary>The chunk's node in the LRU list. Null once it is dropped.</summary>
    public LinkedListNode<Chunk>? LruNode { get; set; }
}

/// <summary>Decides which chunks <see cref="ObjectCache"/> keeps and downloads. It does no I/O, so its lock is held briefly.</summary>
internal sealed class ChunkTable(ObjectCacheSettings settings)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(ObjectRef Source, long Start), Chunk> _chunks = [];
    private readonly LinkedList<Chunk> _leastRecentFirst = [];
    private readonly Queue<Chunk> _queued = [];
    private int _downloads;
    private long _nextNumber;

    public long Bytes { get; private set; }

    /// <summary>Chunks whose files are to be deleted.</summary>
    public ConcurrentQueue<Chunk> Evicted { get; } = [];

    /// <returns>Null if pinned chunks fill the cache.</returns>
    public Chunk? Pin(ObjectRef source, long start)
    {
        lock (_lock)
        {
            var chunk = Touch(source, start) ?? Add(source, start);
            chunk?.Pins += 1;
            return chunk;
        }
    }

    /// <summary>Leaves a quarter of the downloads to readers that are waiting.</summary>
    /// <returns>Null if there is no capacity for read-ahead.</returns>
    public Chunk? Prefetch(ObjectRef source, long start)
    {
        lock (_lock)
        {
            return Touch(source, start) ?? (_downloads + _queued.Count < settings.DownloadsMax * 3 / 4 ? Add(source, start) : null);
        }
    }

    public void Unpin(Chunk? chunk)
    {
        lock (_lock)
        {
            if (chunk is not null)
            {
                chunk.Pins--;
                ReleaseIfUnused(chunk);
            }
        }
    }

    public Chunk? TakeDownload()
    {
        lock (_lock)
        {
            if (_downloads == settings.DownloadsMax || !_queued.TryDequeue(out var chunk))
            {
                return null;
            }

            _downloads++;
            return chunk;
        }
    }

    public void EndDownload(Chunk chunk)
    {
        lock (_lock)
        {
            _downloads--;
            if (!chunk.IsOnDisk)
            {
                Drop(chunk);
            }

            Unpin(chunk);
        }
    }

    public void Drop(Func<string, bool> hasName)
    {
        lock (_lock)
        {
            _leastRecentFirst.Where(chunk => hasName(chunk.Source.Name)).ToList().ForEach(Drop);
        }
    }

    public void Drop(Chunk chunk)
    {
        lock (_lock)
        {
            if (chunk.LruNode is { } node)
            {
                _leastRecentFirst.Remove(node);
                _chunks.Remove((chunk.Source, chunk.Start));
                chunk.LruNode = null;
                ReleaseIfUnused(chunk);
            }
        }
    }

    private void ReleaseIfUnused(Chunk chunk)
    {
        if (chunk is { Pins: 0, LruNode: null })
        {
            Bytes -= chunk.Cost;
            Evicted.Enqueue(chunk);
        }
    }

    private Chunk? Touch(ObjectRef source, long start)
    {
        if (_chunks.TryGetValue((source, start), out var chunk))
        {
            _leastRecentFirst.Remove(chunk.LruNode!);
            _leastRecentFirst.AddLast(chunk.LruNode!);
        }

        return chunk;
    }

    private Chunk? Add(ObjectRef source, long start)
    {
        var chunk = new Chunk(_nextNumber++, source, start, (int)Math.Min(settings.ChunkBytes, source.Length - start));
        for (var node = _leastRecentFirst.First; Bytes + chunk.Cost > settings.BytesMax;)
        {
            if (node is null)
            {
                return null;
            }

            (var oldest, node) = (node.Value, node.Next);
            if (oldest.Pins == 0)
            {
                Drop(oldest);
            }
        }

        Bytes += chunk.Cost;
        chunk.LruNode = _leastRecentFirst.AddLast(chunk);
        _chunks.Add((source, start), chunk);
        _queued.Enqueue(chunk);
        return chunk;
    }
}
