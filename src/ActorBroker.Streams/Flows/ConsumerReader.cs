using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>A subscribed or assigned consumer, and the object that controls its lifetime.</summary>
internal sealed record OpenConsumer<TKey, TValue>(Consumer<TKey, TValue> Consumer, ConsumerLease Hold);

/// <summary>Reads a consumer's records one at a time without blocking the stage.</summary>
/// <remarks>Owner: the stage.</remarks>
/// <param name="onNext">Called on any thread when a read completes asynchronously.</param>
internal sealed class ConsumerReader<TKey, TValue>(OpenConsumer<TKey, TValue> open, SourceControl control, Action<Task<bool>> onNext)
{
    private readonly IAsyncEnumerator<ConsumeResult<TKey, TValue>> _records = open.Consumer.GetAsyncEnumerator(control.Stopping);
    private Task<bool> _waiting = Task.FromResult(true);

    public Consumer<TKey, TValue> Consumer => open.Consumer;

    public ConsumerLease Hold => open.Hold;

    public ConsumeResult<TKey, TValue> Current => _records.Current;

    /// <summary>Starts reading the next record.</summary>
    /// <returns>The completed read, or null if its result will be passed to the callback.</returns>
    public Task<bool>? TryNext()
    {
        if (control.Stopping.IsCancellationRequested)
        {
            return Task.FromCanceled<bool>(control.Stopping);
        }

        _waiting = _records.MoveNextAsync().AsTask();    // allocates nothing if the read has completed
        if (_waiting.IsCompletedSuccessfully)
        {
            return _waiting;
        }

        _ = NotifyAsync(_waiting);
        return null;
    }

    /// <summary>Stops reading. The consumer closes once the emitted records are committed, or at once after a failure.</summary>
    public void End(bool hasFailed) => _ = EndAsync(hasFailed);

    private async Task NotifyAsync(Task<bool> next)
    {
        await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        onNext(next);
    }

    private async Task EndAsync(bool hasFailed)
    {
        try
        {
            await control.CancelAsync().ConfigureAwait(false);
            await ((Task)_waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _records.DisposeAsync().ConfigureAwait(false);
            await open.Hold.ReleaseAsync(hasFailed).ConfigureAwait(false);
        }
        finally
        {
            control.End();
        }
    }
}
