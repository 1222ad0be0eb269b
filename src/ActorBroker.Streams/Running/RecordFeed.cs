using ActorBroker.Client;

namespace ActorBroker.Streams.Running;

/// <summary>Polls a consumer's records one at a time, without waiting.</summary>
internal sealed class RecordFeed : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly IAsyncEnumerator<ConsumeResult<byte[], byte[]>> _records;
    private Task<bool>? _waiting;

    public RecordFeed(Consumer<byte[], byte[]> consumer) => _records = consumer.GetAsyncEnumerator(_end.Token);

    /// <summary>Completes when a record is available.</summary>
    public Task Waiting => _waiting ?? Task.CompletedTask;

    /// <summary>Returns the next record, or null if none is available yet.</summary>
    /// <exception cref="ClientClosedException">The consumer has ended.</exception>
    public async ValueTask<ConsumeResult<byte[], byte[]>?> TryNextAsync()
    {
        if (_waiting is null)
        {
            var next = _records.MoveNextAsync();
            if (!next.IsCompletedSuccessfully)
            {
                _waiting = next.AsTask();
            }
            else if (next.Result)
            {
                return _records.Current;
            }
        }

        if (_waiting is { IsCompleted: false })
        {
            return null;
        }

        var hasRecord = _waiting is not null && await _waiting.ConfigureAwait(false);
        _waiting = null;
        return hasRecord ? _records.Current : throw new ClientClosedException("The consumer has ended.");
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await ((Task)(_waiting ?? Task.FromResult(true))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _records.DisposeAsync().ConfigureAwait(false);
        _end.Dispose();
    }
}
