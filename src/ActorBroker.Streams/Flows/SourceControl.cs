namespace ActorBroker.Streams;

/// <summary>The materialized value of a source, for a graceful shutdown.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class SourceControl
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<Task> _cancel;

    internal SourceControl()
    {
        var stop = new CancellationTokenSource();    // it has no timer, so it needs no disposal
        (Stopping, _cancel) = (stop.Token, stop.CancelAsync);
    }

    /// <summary>Completes when the source has ended, the emitted records are committed, and the consumer has left the group.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Signals the source to stop consuming.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Stops consuming, and lets the stream drain.</summary>
    /// <returns><see cref="Ended"/></returns>
    public async Task StopAsync()
    {
        await CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
    }

    internal Task CancelAsync() => _cancel();

    internal void End() => _ended.TrySetResult();
}
