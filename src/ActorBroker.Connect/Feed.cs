namespace ActorBroker.Connect;

/// <summary>Wraps an endless async sequence so that a wait for the next item can time out and be resumed.</summary>
internal sealed class Feed<T> : IAsyncDisposable
{
    private readonly CancellationTokenSource _end;
    private readonly IAsyncEnumerator<T> _items;
    private readonly TimeProvider _clock;
    private Task<bool>? _next;

    public Feed(IAsyncEnumerable<T> items, TimeProvider clock, CancellationToken ct)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        (_items, _clock) = (items.GetAsyncEnumerator(_end.Token), clock);
    }

    /// <returns>Whether an item is ready for <see cref="Take"/>.</returns>
    /// <exception cref="ConnectorException">The enumeration has ended.</exception>
    public async ValueTask<bool> WaitAsync(TimeSpan timeout)
    {
        _end.Token.ThrowIfCancellationRequested();
        _next ??= _items.MoveNextAsync().AsTask();
        if (!_next.IsCompleted && timeout > TimeSpan.Zero) await Task.WhenAny(_next.WaitAsync(timeout, _clock));
        return _next.IsCompleted && (await _next ? true : throw new ConnectorException("the server closed the connection"));
    }

    /// <summary>Returns the ready item. The next item is requested by the next wait.</summary>
    public T Take()
    {
        _next = null;
        return _items.Current;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        if (_next is not null) await Task.WhenAny(_next);
        await _items.DisposeAsync();
        _end.Dispose();
    }
}
