namespace ActorBroker.Ingest;

/// <summary>The memory that all requests of a node's ingest ports share.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class MemoryBudget(long bytesMax)
{
    /// <summary>A request that holds more is large. A page's events and an exporter's usual batch stay below it.</summary>
    private const int SmallRequestBytes = 256 * ByteSizes.KiB;

    /// <summary>What each sender holds, by its hash, so any number of senders takes no more memory.</summary>
    private readonly long[] _takenBySender = new long[4096];
    private long _taken;

    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>What large requests may hold together. The rest is kept for small ones, so that uploads cannot lock them out.</summary>
    public long LargeBytesMax => bytesMax / 4 * 3;

    /// <summary>A sender's further requests leave room for the large requests of other senders, even if they all stall.</summary>
    /// <param name="requestBytes">What the request will hold in all.</param>
    /// <param name="sender">A hash of the request's sender.</param>
    public bool TryTake(long bytes, long requestBytes, int sender)
    {
        var (allMax, siblingsMax) = requestBytes > SmallRequestBytes ? (LargeBytesMax, LargeBytesMax / 2) : (bytesMax, bytesMax / 8 * 5);
        var siblingBytes = Interlocked.Add(ref TakenBy(sender), bytes) - requestBytes;
        if (Interlocked.Add(ref _taken, bytes) <= allMax && siblingBytes <= siblingsMax) return true;

        Release(bytes, sender);
        return false;
    }

    public void Release(long bytes, int sender)
    {
        Interlocked.Add(ref TakenBy(sender), -bytes);
        Check.That(Interlocked.Add(ref _taken, -bytes) >= 0);
    }

    private ref long TakenBy(int sender) => ref _takenBySender[(uint)sender % _takenBySender.Length];
}
