namespace ActorBroker.Ingest;

/// <summary>The memory that all requests of a node's ingest ports share.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class MemoryBudget(long bytesMax)
{
    /// <summary>A request that holds more is large. A page's events and an exporter's usual batch stay below it.</summary>
    private const int SmallRequestBytes = 256 * ByteSizes.KiB;

    private long _taken;

    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>What large requests may hold together. The rest is kept for small ones, so that uploads cannot lock them out.</summary>
    public long LargeBytesMax => bytesMax / 4 * 3;

    /// <param name="requestBytes">What the request will hold in all.</param>
    public bool TryTake(long bytes, long requestBytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= (requestBytes > SmallRequestBytes ? LargeBytesMax : bytesMax)) return true;

        Release(bytes);
        return false;
    }

    public void Release(long bytes) => Check.That(Interlocked.Add(ref _taken, -bytes) >= 0);
}
