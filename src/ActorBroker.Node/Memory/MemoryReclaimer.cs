namespace ActorBroker.Node.Memory;

/// <summary>Collects garbage whenever the process has grown, and returns the freed memory to the system.</summary>
/// <remarks>A node promotes so little that .NET can go for an hour without a full collection. Until one runs, it frees neither closed
/// connections and stopped actors, nor their native TLS state, nor unused pooled buffers. A background collection leaves their space
/// resident, and later buffers of other sizes do not fit into it, so a small heap is also compacted while the load is light.</remarks>
internal sealed class MemoryReclaimer : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CompactionIntervalMin = TimeSpan.FromMinutes(1);

    private const long GrowthBytesMin = 2 * ByteSizes.MiB;

    /// <summary>A larger heap costs more to collect, so it has to grow by this fraction.</summary>
    private const double GrowthFractionMin = 0.01;

    /// <summary>Steady traffic needs the young generation's 16 MiB and little more. The rest is left over from bursts.</summary>
    private const long UnusedBytesMin = 22 * ByteSizes.MiB;

    /// <summary>A compaction stops all threads, for a time that grows with the live objects.</summary>
    private const long CompactedBytesMax = 40 * ByteSizes.MiB;

    /// <summary>A few thousand replicated requests a second. Above it, the pause delays many, and the memory is soon reused.</summary>
    private const long LightLoadBytesPerSecond = 8 * ByteSizes.MiB;

    private readonly IProcessMemory _memory;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private long _baseline;
    private long _allocated;
    private long _compactedAt;
    private bool _hasCollected;

    /// <summary>A burst may outlast the collection that it caused, and threads keep their own buffers until a second one.</summary>
    private bool _needsSecondCollection;

    public MemoryReclaimer(IProcessMemory memory, TimeProvider clock)
    {
        (_memory, _clock, _compactedAt) = (memory, clock, clock.GetTimestamp());
        _timer = clock.CreateTimer(_ => OnTick(), null, Interval, Interval);
    }

    public void Dispose() => _timer.Dispose();

    private void OnTick()
    {
        // At every tick: a heap that has stopped growing may still hold what its last burst needed.
        var hasCompacted = MeasureLoad() <= LightLoadBytesPerSecond && TryCompact();
        if (_hasCollected || hasCompacted)
        {
            // A background collection began a tick ago: it has ended, and its finalizers have freed their native memory.
            _memory.TrimNativeHeap();
            (_baseline, _hasCollected) = (_memory.ResidentBytes, false);
            return;
        }

        var resident = _memory.ResidentBytes;
        _baseline = Math.Min(_baseline, resident);
        var hasGrown = resident - _baseline > Math.Max(GrowthBytesMin, _baseline * GrowthFractionMin);
        if (hasGrown || _needsSecondCollection)
        {
            _memory.DiscardPooledBuffers();
            _memory.CollectInBackground();
            (_hasCollected, _needsSecondCollection) = (true, hasGrown);
        }
    }

    /// <returns>Bytes allocated per second since the last tick.</returns>
    private double MeasureLoad()
    {
        var before = _allocated;
        _allocated = _memory.AllocatedBytes;
        return (_allocated - before) / Interval.TotalSeconds;
    }

    private bool TryCompact()
    {
        var (live, committed) = _memory.Heap;
        if (live > CompactedBytesMax || committed - live < UnusedBytesMin || _clock.GetElapsedTime(_compactedAt) < CompactionIntervalMin)
        {
            return false;
        }

        _memory.DiscardPooledBuffers();
        _memory.Compact();
        _compactedAt = _clock.GetTimestamp();
        return true;
    }
}
