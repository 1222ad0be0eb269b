using System.Threading.Channels;

namespace ActorBroker.Streams.Running;

/// <summary>The calls that other threads hand to a <see cref="StreamWorker"/>'s loop. A call that throws fails the loop.</summary>
internal sealed class WorkQueue
{
    private readonly Channel<Func<Task>> _calls = Channel.CreateUnbounded<Func<Task>>(new UnboundedChannelOptions { SingleReader = true });
    private Task? _available;

    /// <summary>Completes when a call is queued. Only the loop waits for it.</summary>
    public Task WaitAsync() =>
        _available is { IsCompleted: false } ? _available : _available = _calls.Reader.WaitToReadAsync(CancellationToken.None).AsTask();

    /// <summary>The loop's next call, or null.</summary>
    public Func<Task>? Take() => _calls.Reader.TryRead(out var call) ? call : null;

    /// <returns>A task that completes when the call has ended, even by an exception. It never does if the loop ends first.</returns>
    public Task RunAsync(Func<Task> call)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls.Writer.TryWrite(async () =>
        {
            try
            {
                await call().ConfigureAwait(false);
            }
            finally
            {
                done.TrySetResult();
            }
        });
        return done.Task;
    }

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    public Task RunAsync(Action call) => RunAsync(() =>
    {
        call();
        return Task.CompletedTask;
    });

    public void Fail(Exception cause) => _calls.Writer.TryWrite(() => Task.FromException(cause));
}
