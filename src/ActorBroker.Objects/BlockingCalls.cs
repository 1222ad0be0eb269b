namespace ActorBroker.Objects;

#pragma warning disable RS0030 // only the real stores use it, and the simulation replaces them
#pragma warning disable CA1001 // the semaphore has no wait handle, and calls may outlive their store

/// <summary>Runs blocking calls on threads of their own, so that a hung mount cannot starve the pool that actors run on.</summary>
internal sealed class BlockingCalls
{
    public const int ThreadsMax = 16;

    /// <summary>Callers must not continue on these threads: buffers that they return to the shared pool would die with them.</summary>
    private const TaskCreationOptions Options = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;

    private static readonly TimeSpan QueueTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);
    private readonly SemaphoreSlim _threads = new(ThreadsMax);

    /// <summary>Waits for the running calls, unless one of them hangs.</summary>
    public void Drain()
    {
        var held = 0;
        while (held < ThreadsMax && _threads.Wait(DrainTimeout))
        {
            held++;
        }

        if (held > 0)
        {
            _threads.Release(held);
        }
    }

    /// <summary>A call that has started is always awaited: it may be using the caller's buffer.</summary>
    public async Task<T> RunAsync<T>(Func<T> call, CancellationToken ct)
    {
        if (!await _threads.WaitAsync(QueueTimeout, ct).ConfigureAwait(false))
        {
            throw new IOException($"earlier requests have kept all {ThreadsMax} threads busy for {QueueTimeout.TotalMinutes} minutes");
        }

        try
        {
            return await Task.Factory.StartNew(call, ct, Options, TaskScheduler.Default).ConfigureAwait(false);
        }
        finally
        {
            _threads.Release();
        }
    }
}
