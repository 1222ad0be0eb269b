using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams;

/// <summary>Keeps a stream's consumer open after its source has ended, while the offsets of emitted records may still be
/// committed.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="commit">Commits the offsets of the next records to read.</param>
/// <param name="dispose">Closes the consumer, which leaves its group.</param>
internal sealed class ConsumerLease(
    Func<IReadOnlyCollection<KeyValuePair<TopicPartition, Offset>>, Task> commit, Func<ValueTask> dispose, TimeSpan timeout,
    TimeProvider clock)
{
    private readonly ConcurrentDictionary<TopicPartition, Offset> _uncommitted = [];
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _committers;
    private volatile bool _isSourceOver;

    /// <summary>Tracks the offset after a record that is being emitted.</summary>
    public CommittableOffset Track(TopicPartition partition, Offset next)
    {
        _uncommitted[partition] = next;
        return new CommittableOffset(this, partition, next);
    }

    public async Task CommitAsync(IReadOnlyCollection<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        await commit(offsets).ConfigureAwait(false);
        foreach (var offset in offsets)
        {
            _uncommitted.TryRemove(offset);
        }

        CheckSettled();
    }

    /// <summary>Registers a stage that commits offsets, until it calls <see cref="Leave"/>.</summary>
    public void Join() => Interlocked.Increment(ref _committers);

    /// <summary>Unregisters a committing stage that has finished.</summary>
    public void Leave()
    {
        if (Interlocked.Decrement(ref _committers) == 0 && _isSourceOver)
        {
            _settled.TrySetResult();
        }
    }

    /// <summary>Called when the source ends. Closes the consumer once all offsets are committed, all committers have finished, or the
    /// timeout expires.</summary>
    /// <param name="hasFailed">Closes at once, so that the uncommitted records of a failed stream are redelivered sooner.</param>
    public async Task ReleaseAsync(bool hasFailed)
    {
        _isSourceOver = true;
        CheckSettled();
        if (!hasFailed)
        {
            await Task.WhenAny(_settled.Task, Task.Delay(timeout, clock)).ConfigureAwait(false);
        }

        await dispose().ConfigureAwait(false);
    }

    private void CheckSettled()
    {
        if (_isSourceOver && _uncommitted.IsEmpty)
        {
            _settled.TrySetResult();
        }
    }
}
