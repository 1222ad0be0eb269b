using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Names the record and the operator when one does not come back, and gives up on it in the end: the application's code waits for something, and the worker's loop with it.</summary>
/// <remarks>It counts its looks, and not the time: a process that has stood still as a whole has no operator to blame.</remarks>
internal sealed class HangWatch : IDisposable
{
    /// <summary>A record takes microseconds as a rule.</summary>
    private static readonly TimeSpan WarningTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly TaskCompletionSource _givenUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _end = new();

    /// <summary>Whoever takes it out, the loop or the watch, owns the worker.</summary>
    private StreamTask? _working;

    /// <param name="stopping">The run is asked to end.</param>
    public HangWatch(ILoggingAdapter log, StreamOptions options, CancellationToken stopping) => _ = WatchAsync(log, options, stopping, _end.Token);

    /// <summary>Fails with a <see cref="StreamException"/>. From then on the loop touches nothing but that one task and its stores.</summary>
    public Task GivenUp => _givenUp.Task;

    /// <summary>The task's operators work, until the result is disposed of.</summary>
    public Turn Begin(StreamTask task)
    {
        Volatile.Write(ref _working, task);
        return new Turn(this);
    }

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }

    private async Task WatchAsync(ILoggingAdapter log, StreamOptions options, CancellationToken stopping, CancellationToken end)
    {
        (StreamTask? Task, long? Steps) seen = default;
        for (var stood = TimeSpan.Zero; ;)
        {
            await Task.Delay(Interval, options.Clock, end).ConfigureAwait(false);
            var task = Volatile.Read(ref _working);
            var now = (task, task?.StepCount);
            (stood, seen) = (now == seen ? stood + Interval : TimeSpan.Zero, now);
            if (task is null || stood == TimeSpan.Zero)
            {
                continue;
            }

            var (@operator, partition, offset) = task.Whereabouts;
            var isOver = stood >= options.OperatorTimeout || (stopping.IsCancellationRequested && stood >= StopPatience);
            if (isOver && Interlocked.CompareExchange(ref _working, null, task) == task)
            {
                _givenUp.SetException(new StreamException(@operator, partition, offset, new TimeoutException($"it has not returned for {stood.TotalSeconds} s, see StreamOptions.OperatorTimeout")));
                return;
            }

            if (stood.Ticks % WarningTime.Ticks == 0)
            {
                log.Warning("A record has been processed for more than {0} s: {1}, {2} at offset {3}. All other processing is blocked", stood.TotalSeconds, @operator, partition, offset);
            }
        }
    }

    private void End() => _ = Interlocked.Exchange(ref _working, null) ?? throw new TimeoutException("An operator has returned after it timed out.");

    internal readonly struct Turn(HangWatch watch) : IDisposable
    {
        /// <exception cref="TimeoutException">The operator has returned too late.</exception>
        public void Dispose() => watch.End();
    }
}
