using System.Collections.Concurrent;

namespace ActorBroker.Persistence.Storage;

/// <summary>Runs the operations of one entity in call order, and those of different entities concurrently.</summary>
/// <remarks>Thread-safe. An idle entity takes no memory.</remarks>
internal sealed class EntityQueue(CallDeadline deadline)
{
    private readonly ConcurrentDictionary<string, Task<bool>> _last = new(StringComparer.Ordinal);

    /// <summary>The deadline ends the caller's wait, and skips an operation that has not begun. The next operation still waits for one that
    /// has, because a write that Akka has given up on may yet succeed.</summary>
    public Task<T> RunAsync<T>(string persistenceId, Func<Task<T>> operation) =>
        deadline.WaitAsync(persistenceId, RunInTurnAsync(persistenceId, operation));

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(string persistenceId, Func<Task> operation) => RunAsync(
        persistenceId,
        async () =>
        {
            await operation().ConfigureAwait(false);
            return true;
        });

    private async Task<T> RunInTurnAsync<T>(string persistenceId, Func<Task<T>> operation)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var previous = Enqueue(persistenceId, done.Task);
        try
        {
            if (!previous.IsCompleted)
            {
                await deadline.WaitAsync(persistenceId, previous).ConfigureAwait(false);
            }

            return await operation().ConfigureAwait(false);
        }
        finally
        {
            await previous.ConfigureAwait(false);
            _last.TryRemove(KeyValuePair.Create(persistenceId, done.Task));
            done.SetResult(true);
        }
    }

    private Task<bool> Enqueue(string persistenceId, Task<bool> done)
    {
        while (!_last.TryAdd(persistenceId, done))
        {
            if (_last.TryGetValue(persistenceId, out var previous) && _last.TryUpdate(persistenceId, done, previous))
            {
                return previous;
            }
        }

        return Task.FromResult(true);
    }
}
