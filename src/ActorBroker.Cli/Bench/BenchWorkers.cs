namespace ActorBroker.Cli.Bench;

/// <summary>Runs the workers of one benchmark run.</summary>
internal static class BenchWorkers
{
    /// <summary>Runs all workers to completion. The first failure cancels the others, and is thrown.</summary>
    public static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> workers, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAll([.. workers.Select(worker => WorkAsync(worker, stop))]);
    }

    /// <summary>Runs work on a dedicated thread. The work may block on its connection, which is closed on cancellation.</summary>
    public static Func<CancellationToken, Task> OnThread(RawConnection connection, Action<CancellationToken> work) => async token =>
    {
        await using var closing = token.Register(connection.Dispose);
        try
        {
#pragma warning disable RS0030 // a load generator blocks on its connections
            await Task.Factory.StartNew(
                () => work(token), token, TaskCreationOptions.LongRunning | TaskCreationOptions.DenyChildAttach, TaskScheduler.Default);
#pragma warning restore RS0030
        }
        catch (ConnectionException) when (token.IsCancellationRequested)
        {
            token.ThrowIfCancellationRequested();
        }
    };

    private static async Task WorkAsync(Func<CancellationToken, Task> worker, CancellationTokenSource stop)
    {
        await Task.Yield();    // a worker that never awaits must not delay the next one's start
        try
        {
            await worker(stop.Token);
        }
        catch
        {
            await stop.CancelAsync();
            throw;
        }
    }
}
