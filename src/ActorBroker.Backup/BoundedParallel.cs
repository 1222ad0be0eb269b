using System.Collections.Concurrent;

namespace ActorBroker.Backup;

/// <summary>Processes items with bounded parallelism.</summary>
internal static class BoundedParallel
{
    /// <summary>The number of partitions copied at a time, so that network and disk waits overlap.</summary>
    public const int Size = 4;

    /// <summary>Processes all items. The first failure cancels the others, and is thrown once they have stopped.</summary>
    public static async Task ForEachAsync<T>(
        IEnumerable<T> items, Func<T, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pending = new ConcurrentQueue<T>(items);
        Exception? first = null;
        await Task.WhenAll(Enumerable.Range(0, Size).Select(async _ =>
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            try
            {
                while (pending.TryDequeue(out var item))
                {
                    end.Token.ThrowIfCancellationRequested();
                    await work(item, end.Token);
                }
            }
            catch (Exception failure)
            {
                Interlocked.CompareExchange(ref first, failure, null);
                await end.CancelAsync();
            }
        }));
        cancellationToken.ThrowIfCancellationRequested();
        if (first is not null) System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(first);
    }
}
