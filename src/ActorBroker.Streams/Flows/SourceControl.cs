namespace ActorBroker.Streams;

/// <summary>The materialized value of a source, for a graceful shutdown.</summary>
/// <remarks>Safe from any thread.</remarks>
public sealed class SourceControl
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<Task> _cancel;

    internal SourceControl()
    {
        var stop = new CancellationTokenSource();    // without a timer, it is garbage like any other
        (Stopping, _cancel) = (stop.Token, stop.CancelAsync);
    }

    /// <summary>When the source has ended, what it gave out is committed, and its consumer has left the group.</summary>
    public Task Ended => _ended.Task;

    /// <summary>For the source: it is to take no more records.</summary>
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
