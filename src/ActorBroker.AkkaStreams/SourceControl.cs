namespace ActorBroker.Streams;

/// <summary>The materialized value of a source, for a graceful shutdown.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class SourceControl
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<Task> _cancel;
    private volatile ConsumerLease? _lease;
    private volatile string? _stall;
    private volatile bool _isStopRequested;

    internal SourceControl()
    {
        var stop = new CancellationTokenSource();    // it has no timer, so it needs no disposal
        (Stopping, _cancel) = (stop.Token, stop.CancelAsync);
    }

    /// <summary>Completes when the source has ended, the emitted records are committed, and the consumer has left the group. Fails
    /// if processed records stay uncommitted, or if the stream fails while it stops.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Signals the source to stop consuming.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Whether the application has asked for a graceful stop.</summary>
    internal bool IsStopRequested => _isStopRequested;

    /// <summary>Why the running stream makes no progress, or null.</summary>
    internal string? Problem => _lease?.Problem ?? _stall;

    internal bool HasCommitted => _lease?.Committer.HasCommitted == true;

    /// <summary>Stops consuming, and lets the stream drain.</summary>
    /// <returns><see cref="Ended"/></returns>
    public async Task StopAsync()
    {
        _isStopRequested = true;
        _lease?.Sinks.ForgetEnded();    // their failures were before the stop
        await CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
    }

    /// <inheritdoc cref="StopAsync()"/>
    /// <param name="ct">Ends the wait. The stream still drains.</param>
    public Task StopAsync(CancellationToken ct) => StopAsync().WaitAsync(ct);

    internal Task CancelAsync() => _cancel();

    internal void Attach(ConsumerLease lease) => _lease = lease;

    /// <param name="stall">Null if the source has none.</param>
    internal void ReportStall(string? stall) => _stall = stall;

    internal void End(Exception? failure = null)
    {
        _ = failure is null ? _ended.TrySetResult() : _ended.TrySetException(failure);
        _ = Ended.Exception;    // observe it, because the application need not await the task
    }
}
