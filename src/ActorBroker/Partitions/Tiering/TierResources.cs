using System.Buffers;
using ActorBroker.Limits;

namespace ActorBroker.Partitions.Tiering;

/// <summary>What the tiered partitions of a node share, which bounds their memory and their requests. Any thread.</summary>
#pragma warning disable CA1001 // a semaphore without a wait handle holds nothing to dispose
internal sealed class TierResources(int uploadsMax, CleanerSettings cleaning, TimeProvider clock)
#pragma warning restore CA1001
{
    /// <summary>The size of a remote segment, unless one batch is larger.</summary>
    public const int SegmentBytes = 16 * ByteSizes.MiB;

    /// <summary>One for each buffer of a segment that is being uploaded.</summary>
    public SemaphoreSlim Uploads { get; } = new(uploadsMax);

    /// <summary>One for each partition that is changing its manifest.</summary>
    public SemaphoreSlim Jobs { get; } = new(4 * uploadsMax);

    public SemaphoreSlim Deletions { get; } = new(uploadsMax);

    public SemaphoreSlim Compactions { get; } = new(1);

    public KeyMapCache KeyMaps { get; } = new();

    /// <summary>Compaction merges segments up to this size.</summary>
    public int CompactedBytes { get; init; } = SegmentBytes;

    /// <summary>The shared pool would keep one such buffer for every thread.</summary>
    public ArrayPool<byte> Buffers { get; } = BufferPool<byte>.Create(SegmentBytes, uploadsMax);

    public CleanerSettings Cleaning => cleaning;

    public LogRateLimiter Warnings { get; } = new(clock, TimeSpan.FromMinutes(1), 5);

    /// <summary>Separate, so that an outage does not hide the name of a damaged object.</summary>
    public LogRateLimiter Losses { get; } = new(clock, TimeSpan.FromMinutes(1), 5);

    /// <summary>Runs work on the thread pool once the gate admits it.</summary>
    public static async Task<T> RunAsync<T>(SemaphoreSlim gate, Func<Task<T>> work, CancellationToken cancel)
    {
        await gate.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await work();
        }
        finally
        {
            gate.Release();
        }
    }
}
