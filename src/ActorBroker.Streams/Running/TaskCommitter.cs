using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tasks;
using Akka.Event;
using Akka.Streams;

namespace ActorBroker.Streams.Running;

/// <summary>Sends the tasks' output and store changes, and commits them with the consumed offsets. If that fails, it returns the tasks and
/// the consumer to the last commit.</summary>
internal sealed class TaskCommitter(
    Topology topology, BrokerClient client, TaskTable tasks, Consumer<byte[], byte[]> consumer, InboxFeed feed, StreamProducer producer,
    MemberReporter reporter, OperatorWatchdog watchdog, StreamOptions options, ILoggingAdapter log, CancellationToken stopping)
{
    /// <summary>The number of store changes in one task that forces a commit.</summary>
    private const int ChangesMax = 50_000;

    /// <summary>The maximum number of records sent at once, which fit into the producer's buffer.</summary>
    private const int BurstMax = 10_000;

    /// <summary>The timeout of the final commit at shutdown.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly FlowLimiter _flowLimiter = new(options.TransactionTimeout);
    private readonly RepartitionPurger _purger = new(topology, client, options, log);
    private readonly bool _commitsTime = SenderLagMonitor.IsNeededBy(topology);
    private long _committedAt;

    /// <summary>Forces a commit, because a task has buffered many store changes, or many events for its Akka.Streams flows. Only a commit
    /// empties these buffers.</summary>
    private bool _hasManyChanges;

    /// <summary>Set while an Akka.Streams flow of the topology runs. The consumed offsets are then ahead of the output, so nothing may be
    /// committed if the flow fails.</summary>
    public bool IsInFlow { get; private set; }

    public OversizeSearch Oversize { get; } = new();

    public bool IsDue =>
        producer.IsFull || _hasManyChanges || Oversize.HasSuspect || NowMs - _committedAt >= options.CommitInterval.TotalMilliseconds;

    private long NowMs => (long)options.Clock.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Call it after each record, which may make a commit due.</summary>
    /// <param name="flowEvents">The number of events that the record has queued for Akka.Streams flows.</param>
    public void CountBuffered(StreamTask task, int flowEvents)
    {
        _flowLimiter.QueuedEvents += flowEvents;
        _hasManyChanges |= task.ChangeCount >= ChangesMax || task.HasFlowBatch || _flowLimiter.IsFull;
    }

    /// <summary>Sends as much of a task's output as the producer has room for. The rest is sent by the next commit at the latest.</summary>
    public void Send(StreamTask task)
    {
        var count = Math.Min(task.Output.Count, BurstMax);
        for (var i = 0; i < count; i++)
        {
            reporter.Edges.CountWrite(task.Subtopology, task.Output[i].Topic);
            TopologyMeter.CountWritten(task.Output[i].Topic);
            producer.Send(task.Output[i]);
        }

        reporter.Count(read: 0, written: count);
        task.Output.RemoveRange(0, count);
    }

    /// <returns>False if the work since the last commit was discarded, and will be repeated.</returns>
    public async Task<bool> CommitAsync(CancellationToken ct)
    {
        if (await TryCommitAsync(ct).ConfigureAwait(false) is null)
        {
            return true;
        }

        await RewindAsync().ConfigureAwait(false);
        return false;
    }

    /// <returns>Why the last work is not committed. Null also if a rebalance has rejected it, because the new owners repeat it.</returns>
    public async Task<Exception?> CommitLastAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout, options.Clock);
        try
        {
            return await TryCommitAsync(timeout.Token).ConfigureAwait(false) is { } error && !IsRebalance(error) ? error : null;
        }
        catch (OperationCanceledException)
        {
            return new BrokerTimeoutException($"The commit took more than {StopTimeout.TotalSeconds} s.");
        }
    }

    /// <summary>Discards all work since the last commit, and consumes those records again.</summary>
    public async Task RewindAsync()
    {
        Oversize.Rewound();
        await producer.AbortAsync().ConfigureAwait(false);
        await feed.StopAsync().ConfigureAwait(false);
        foreach (var activeTask in tasks.ActiveTasks.Where(activeTask => activeTask.IsCommitting))
        {
            activeTask.Rollback();
        }

        await consumer.RewindAsync().WaitAsync(stopping).ConfigureAwait(false);
        foreach (var activeTask in tasks.ActiveTasks.Where(activeTask => activeTask.IsReady))
        {
            activeTask.Clock.MarkActive(activeTask.Task, NowMs);
            feed.Resume(activeTask);
        }

        feed.Start();
    }

    /// <returns>An error after which the work can be repeated, or null.</returns>
    private async Task<BrokerException?> TryCommitAsync(CancellationToken ct)
    {
        (_committedAt, _hasManyChanges) = (NowMs, false);
        var startedAt = options.Clock.GetTimestamp();
        var offsets = await SendAllAsync(ct).ConfigureAwait(false);
        if (_flowLimiter.QueuedEvents > 0)
        {
            _flowLimiter.OnDrained(NowMs - _committedAt);
            _committedAt = NowMs;    // otherwise, after a slow flow, the next commit would be due after one event
        }

        if (offsets.Count == 0 && !producer.HasSent)
        {
            return null;
        }

        try
        {
            await producer.CommitAsync(consumer, offsets, ct).ConfigureAwait(false);
        }
        catch (BrokerException tooLarge) when (!tasks.ActiveTasks.Any(each => each.IsSeeding) && Oversize.TryHandle(tooLarge))
        {
            log.Warning("{0} is locating the record that caused an oversized result: {1}", topology.Name, tooLarge.Message);
            return tooLarge;
        }
        catch (BrokerException error) when (error.IsRetriable || IsRebalance(error))
        {
            log.Info("{0} rewinds to its last commit: {1}", topology.Name, error.Message);
            return error;
        }

        Oversize.Committed();
        _purger.Committed(offsets);
        foreach (var activeTask in tasks.ActiveTasks.Where(activeTask => activeTask.IsCommitting))
        {
            activeTask.Commit();
        }

        TopologyMeter.Committed(topology, options.Clock.GetElapsedTime(startedAt).TotalSeconds);
        return null;
    }

    /// <summary>Sends all of a task's output and store changes, in bursts: closing a window may emit a million results.</summary>
    private async Task SendAllAsync(ActiveTask activeTask, CancellationToken ct)
    {
        if (activeTask.Task.HasFlowEvents)
        {
            using var turn = watchdog.Begin(activeTask.Task);
            IsInFlow = true;
            await activeTask.Task.PassFlowsAsync(client.System.Materializer()).ConfigureAwait(false);
            IsInFlow = false;
        }

        for (; activeTask.Task.Output.Count > 0; await producer.FlushAsync(ct).ConfigureAwait(false))
        {
            Send(activeTask.Task);
        }

        var count = 0;
        activeTask.MarkSourcePositions();
        foreach (var (store, change) in activeTask.Task.TakeChanges())
        {
            if (!activeTask.Changed.TryGetValue(store, out var changes))
            {
                activeTask.Changed.Add(store, changes = producer.BeginChanges());
            }

            producer.Send(change, changes);
            if (++count % BurstMax == 0)
            {
                await producer.FlushAsync(ct).ConfigureAwait(false);
            }
        }
    }

    /// <returns>The offsets to commit.</returns>
    private async Task<Dictionary<TopicPartition, CommittedOffset>> SendAllAsync(CancellationToken ct)
    {
        var offsets = new Dictionary<TopicPartition, CommittedOffset>();
        foreach (var activeTask in tasks.ActiveTasks.Where(activeTask => activeTask.IsCommitting))
        {
            await SendAllAsync(activeTask, ct).ConfigureAwait(false);
            var (time, before) = (activeTask.Task.Time, activeTask.CommittedTime);
            var hasChanged = activeTask.Changed.Count > 0 || (topology.IsTimedByEvents && before.IsCatchingUp && time != before);
            foreach (var inbox in activeTask.Inboxes)
            {
                // Also commit past transaction markers, so that the group's lag reaches zero.
                if (inbox.Records.Count == 0 && consumer.Position(inbox.Partition) is { } read
                    && read > (inbox.Next ?? inbox.Committed ?? Offset.None))
                {
                    inbox.Next = read;
                }

                // Changes that only time has caused repeat the last offsets, so that the group fences a former owner of the partition.
                if ((inbox.Next ?? (hasChanged ? inbox.Committed : null)) is { } next)
                {
                    offsets.Add(inbox.Partition, new CommittedOffset(next, LeaderEpoch.None, _commitsTime ? $"{time}" : ""));
                }
            }
        }

        return offsets;
    }

    private static bool IsRebalance(BrokerException error) => error.Error is
        SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.RebalanceInProgress or SessionError.StaleMemberEpoch;
}
