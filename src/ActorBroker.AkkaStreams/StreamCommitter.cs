using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Streams;

/// <summary>Tracks the records that one source has emitted, and commits what <see cref="ProcessedOffsets"/> allows. One commit is in
/// flight, and it is retried through outages and rebalances until <see cref="Close"/>.</summary>
/// <remarks>Thread-safe, because a source and the stages that finish its records may run in different actors.</remarks>
/// <param name="commit">Queues a commit behind the earlier ones.</param>
/// <param name="onRefused">Called when the broker refuses a commit for good.</param>
internal sealed class StreamCommitter(
    BrokerClient client, string groupId, Func<ImmutableArray<GroupOffset>, Task> commit, Action<Exception> onRefused, ILoggingAdapter log)
{
    /// <summary>About 60 MB. No stream holds that many records, unless it drops them without saying so.</summary>
    internal const int PendingMax = 1_000_000;

    private const int RecordsPerCount = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, ProcessedOffsets> _partitions = [];
    private readonly List<TaskCompletionSource> _flushes = [];
    private readonly WarningThrottle _warnings = new();
    private ProcessedOffsets? _current;
    private Exception? _closedWith;
    private long _tracked;
    private bool _isCommitting;
    private bool _isClosed;

    /// <summary>Whether any commit has succeeded.</summary>
    public bool HasCommitted { get; private set; }

    /// <summary>Why the last commit failed; null if it did not.</summary>
    public string? Problem { get; private set; }

    /// <summary>Registers a record that is about to be emitted.</summary>
    /// <exception cref="InvalidOperationException">Too many records are pending.</exception>
    public CommittableOffset Track(ConsumerLease lease, AssignedPartition of, Offset offset)
    {
        lock (_gate)
        {
            var offsets = _current = _current?.Of == of ? _current : Find(of) ?? (_partitions[of.Partition] = new ProcessedOffsets(of));
            if (++_tracked % RecordsPerCount == 0)
            {
                RequireRoom();
            }

            return new CommittableOffset(lease, offsets, offset + 1, offsets.AddPending(offset));
        }
    }

    /// <summary>Marks a record as processed or dropped, and commits in the background if that moves an offset.</summary>
    public void Complete(CommittableOffset offset)
    {
        lock (_gate)
        {
            offset.Offsets.Complete(offset.Pending);
            if (offset.Offsets.IsCommitDue)
            {
                EnsureCommitting();
            }
        }
    }

    /// <summary>Waits until all that may be committed now is committed, or belongs to a partition that is released.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return _partitions.Values.Any(partition => partition.HasUncommitted)
                    ? Task.FromException(_closedWith ?? new ClientClosedException(
                        $"The consumer of group {groupId} has closed with its source. Its uncommitted records will be delivered again."))
                    : Task.CompletedTask;
            }

            var flush = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _flushes.Add(flush);
            EnsureCommitting();
            return flush.Task;
        }
    }

    /// <summary>One attempt to commit all that may be committed now.</summary>
    public async Task CommitOnceAsync()
    {
        (ProcessedOffsets Partition, Offset Next)[] due;
        Task committing;
        lock (_gate)
        {
            // Queued under the lock, so that an older offset cannot overtake a newer one.
            due = [.. _partitions.Values.Where(partition => partition.IsCommitDue).Select(partition => (partition, partition.Committable))];
            if (due.Length == 0)
            {
                return;
            }

            committing = commit([.. due.Select(each => each.Partition.Of.ToCommit(each.Next))]);
        }

        await committing.ConfigureAwait(false);
        lock (_gate)
        {
            Array.ForEach(due, each => each.Partition.OnCommitted(each.Next));
            HasCommitted = true;
        }
    }

    /// <summary>Maps the progress of each partition, leaving out those that give null.</summary>
    public List<T> Inspect<T>(Func<ProcessedOffsets, T?> read)
        where T : class
    {
        lock (_gate)
        {
            return [.. _partitions.Values.Select(read).OfType<T>()];
        }
    }

    public bool Any(Func<ProcessedOffsets, bool> condition)
    {
        lock (_gate)
        {
            return _partitions.Values.Any(condition);
        }
    }

    /// <summary>The offset after the processed records of an assignment; <see cref="Offset.None"/> if there are none.</summary>
    public Offset CommittableOf(AssignedPartition of)
    {
        lock (_gate)
        {
            return Find(of)?.Committable ?? Offset.None;
        }
    }

    /// <summary>Drops the partitions that this member no longer has. Their owners repeat what is uncommitted.</summary>
    public void ForgetReleased()
    {
        lock (_gate)
        {
            foreach (var (partition, _) in _partitions.Where(each => each.Value.Of.IsReleased).ToArray())
            {
                _partitions.Remove(partition);
            }
        }
    }

    /// <summary>Ends the retries, and the waits for them.</summary>
    /// <param name="error">Why processed records stay uncommitted, or null.</param>
    public void Close(Exception? error)
    {
        lock (_gate)
        {
            (_isClosed, _closedWith) = (true, error);
            EndFlushes(_flushes.Count, error);
        }
    }

    /// <summary>Whether the same offsets may be accepted later, once the broker is back or the group has finished its rebalance.</summary>
    private static bool IsTransient(Exception failure) => failure is BrokerException { IsRetriable: true } || IsRebalance(failure);

    private static bool IsRebalance(Exception failure) => failure is GroupException
    {
        Error: SessionError.RebalanceInProgress or SessionError.IllegalGeneration or SessionError.UnknownMember
            or SessionError.StaleMemberEpoch,
    };

    private ProcessedOffsets? Find(AssignedPartition of) =>
        _partitions.TryGetValue(of.Partition, out var offsets) && offsets.Of == of ? offsets : null;

    private void RequireRoom()
    {
        if (_partitions.Values.Sum(partition => partition.PendingCount) > PendingMax)
        {
            var worst = _partitions.Values.MaxBy(partition => partition.PendingCount)!;
            throw new InvalidOperationException(
                $"The stream of group {groupId} has neither committed nor skipped more than {PendingMax} records, such as offset "
                + $"{worst.FirstPending} of {worst.Of.Partition}. A stage that drops a record must call Skip on its offset.");
        }
    }

    private void EnsureCommitting()
    {
        if (!_isCommitting && !_isClosed)
        {
            _isCommitting = true;
            _ = CommitAllAsync();    // ends by itself, and never fails
        }
    }

    private async Task CommitAllAsync()
    {
        // Leaves the caller's lock, and lets the stream finish more records for this commit.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        for (var pause = TimeSpan.Zero; BeginRound() is { } flushes;)
        {
            try
            {
                await CommitOnceAsync().ConfigureAwait(false);
                (Problem, pause) = (null, TimeSpan.Zero);
                lock (_gate) EndFlushes(flushes, null);
            }
            catch (Exception failure) when (IsTransient(failure))
            {
                Report(failure);
                pause = client.Settings.MetadataBackoff.After(pause);
                await Task.Delay(pause, client.Cluster.Clock).ConfigureAwait(false);
            }
            catch (Exception refusal)
            {
                Report(refusal);
                lock (_gate)
                {
                    _isCommitting = false;    // the next offset tries again
                    EndFlushes(_flushes.Count, refusal);
                }

                onRefused(refusal);
                return;
            }
        }
    }

    /// <returns>The number of flushes that the round serves; null if there is nothing to do.</returns>
    private int? BeginRound()
    {
        lock (_gate)
        {
            _isCommitting = !_isClosed && (_flushes.Count > 0 || _partitions.Values.Any(partition => partition.IsCommitDue));
            return _isCommitting ? _flushes.Count : null;
        }
    }

    private void EndFlushes(int count, Exception? error)
    {
        count = Math.Min(count, _flushes.Count);    // Close may have ended them
        foreach (var flush in _flushes.Take(count))
        {
            _ = error is null ? flush.TrySetResult() : flush.TrySetException(error);
        }

        _flushes.RemoveRange(0, count);
    }

    private void Report(Exception failure)
    {
        if (IsRebalance(failure) || _isClosed)
        {
            return;
        }

        Problem = $"Offsets of group {groupId} are not committed yet: {failure.Message}";
        if (_warnings.IsDue(client.System.Scheduler.MonotonicClock))
        {
            log.Warning("{0}", Problem);
        }
    }
}
