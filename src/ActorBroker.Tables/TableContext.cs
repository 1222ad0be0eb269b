using System.Threading.Channels;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>A committed version of a table.</summary>
internal sealed record TableCommit(string Topic, string MetadataUrl, byte[] Metadata);

/// <summary>What the tables of one worker share: the object store, and the limits on CPU and memory.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TableContext(IObjectStore store, int concurrencyMax = 1)
{
    private readonly Channel<bool> _permits = Channel.CreateBounded<bool>(concurrencyMax);
    private long _cachedKeyBytes;

    public IObjectStore Store => store;

    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    public long CachedKeyBytesMax { get; init; } = 128 * ByteSizes.MiB;

    /// <summary>Says why the store cannot hold tables now; null if it can.</summary>
    public Func<string?>? WhyUnusable { get; init; }

    /// <summary>Called with the latest committed version, and retried if it throws. No file is deleted until it has succeeded.</summary>
    public Func<TableCommit, CancellationToken, Task>? AfterCommit { get; init; }

    /// <summary>Runs work under the worker's concurrency limit, in FIFO order. Rows are in memory only during that work.</summary>
    public async Task RunLimitedAsync(Func<Task> work, CancellationToken ct)
    {
        await _permits.Writer.WriteAsync(true, ct);
        try
        {
            await work();
        }
        finally
        {
            _permits.Reader.TryRead(out _);
        }
    }

    /// <summary>Reserves memory in the worker's cache of key files; see <c>KeyIndex</c>.</summary>
    public bool TryReserveKeys(long bytes)
    {
        if (Interlocked.Add(ref _cachedKeyBytes, bytes) <= CachedKeyBytesMax) return true;
        ReleaseKeys(bytes);
        return false;
    }

    public void ReleaseKeys(long bytes) => Interlocked.Add(ref _cachedKeyBytes, -bytes);
}
