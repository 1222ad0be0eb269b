using System.Collections.Immutable;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using Akka.Actor;
using Akka.Event;
using Akka.Streams;

namespace ActorBroker.Streams.Running;

/// <summary>One member of a topology's consumer group. It consumes its assigned partitions, runs their tasks, produces the output and
/// commits.</summary>
/// <remarks>Everything runs on one loop. Callbacks from other threads, mainly the consumer's, are queued and run between
/// iterations.</remarks>
internal sealed class StreamWorker : IAsyncDisposable
{
    /// <summary>The maximum number of records read, or processed by one task, in an iteration of the loop.</summary>
    private const int RoundMax = 1000;

    /// <summary>The number of buffered records at which a partition is paused.</summary>
    private const int WaitingMax = 2000;

    /// <summary>The number of store changes in one task that forces a commit.</summary>
    private const int ChangesMax = 50_000;

    /// <summary>The maximum number of records sent at once, which fit into the producer's buffer.</summary>
    private const int BurstMax = 10_000;

    /// <summary>The timeout of the final commit at shutdown.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly Topology _topology;
    private readonly ActorSystem _system;
    private readonly BrokerClient _client;
    private readonly StreamOptions _options;
    private readonly ILoggingAdapter _log;
    private readonly Consumer<byte[], byte[]> _consumer;
    private readonly StreamProducer _producer;
    private readonly FlowLimiter _flowLimiter;
    private readonly OperatorWatchdog _watchdog;
    private readonly RepartitionPurger _purger;
    private readonly OversizeSearch _oversize = new();
    private readonly MemberReporter _reporter;
    private readonly StateFolder? _folder;
    private readonly GlobalFeed _globals;
    private readonly TaskTable _tasks;
    private readonly ZombieFencer? _fencer;
    private readonly StandbyFeed? _standby;

    /// <summary>The tables shared between active tasks and the standby feed. Empty unless this instance is a standby.</summary>
    private readonly Dictionary<TopicPartition, (StoreNode Node, IStateTable Table)> _tables = [];
    private readonly IReadOnlyDictionary<string, TopicDescription> _topics;
    private readonly Channel<Func<Task>> _calls = Channel.CreateUnbounded<Func<Task>>(new UnboundedChannelOptions { SingleReader = true });
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<TopicPartition, bool> _isAtEnd;
    private readonly CancellationToken _stopping;
    private RecordFeed? _feed;
    private Task? _called;
    private Task _loop = Task.CompletedTask;
    private long _committedAt;
    private int _turns;

    /// <summary>Forces a commit, because a task has many store changes or flow events. They are all sent at the next commit.</summary>
    private bool _hasManyChanges;

    /// <summary>Set while a flow runs. The consumed offsets are then ahead of the output, so nothing may be committed if the flow
    /// fails.</summary>
    private bool _isInFlow;

    /// <param name="topics">The stores' topics.</param>
    public StreamWorker(
        Topology topology, IReadOnlyDictionary<string, TopicDescription> topics, ActorSystem system, StreamOptions options,
        ILoggingAdapter log, CancellationToken stopping)
    {
        var client = BrokerClient.Get(system);
        (_topology, _topics, _system, _client, _options, _log, _stopping) = (topology, topics, system, client, options, log, stopping);
        var member = options.InstanceId ?? options.NewId().ToString("N");
        _folder = options.StateFolder is { } path ? StateFolder.Open(path, options.Clock, options.StateCacheBytes) : null;
        _globals = new GlobalFeed(client, topology, options.Clock);
        _tasks = new TaskTable(topology, TableOf, _globals.Store, KeysOf, options.Clock);
        _standby = options.IsStandby ? new StandbyFeed(client, options.Clock, log) : null;
        _fencer = topology.IsExactlyOnce ? new ZombieFencer(topology, client, member, options.Clock, log) : null;
        _producer = new StreamProducer(topology, member, client, options);
        _flowLimiter = new FlowLimiter(options.TransactionTimeout);
        _watchdog = new OperatorWatchdog(log, options, stopping);
        _purger = new RepartitionPurger(topology, client, options, log);
        _reporter = new MemberReporter(topology, member, client, options, log);
        _consumer = client.CreateConsumer(new ConsumerOptions<byte[], byte[]>
        {
            GroupId = topology.Name,
            CommitMode = CommitMode.Manual,
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.Earliest,
            Assignor = GroupAssignor.Range,
            OnAssigned = OnAssigned,
            OnRevoked = revoked => Task.WhenAny(CallAsync(() => OnRevokedAsync(revoked)), _over.Task),
        });
        _isAtEnd = partition => _consumer.Lag(partition) == 0;
    }

    private bool IsCommitDue =>
        _producer.IsFull || _hasManyChanges || _oversize.HasSuspect || NowMs - _committedAt >= _options.CommitInterval.TotalMilliseconds;

    private long NowMs => (long)_options.Clock.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Runs until the worker is stopped or fails, or an operator times out.</summary>
    public Task RunAsync() => Task.WhenAny(_watchdog.TimedOut, _loop = LoopAsync(_stopping)).Unwrap();

    private async Task LoopAsync(CancellationToken ct)
    {
        await _producer.BeginAsync(ct).ConfigureAwait(false);
        await _globals.BeginAsync(CallAsync, ct).ConfigureAwait(false);
        _consumer.Subscribe(_topology.Sources.Select(source => source.Topic));
        _feed = new RecordFeed(_consumer);
        StartStandby();
        _ = SenderLagMonitor.IsNeededBy(_topology) ? WatchSendersAsync() : Task.CompletedTask;
        _options.Stores?.SetReader(QueryAsync);
        try
        {
            while (!ct.IsCancellationRequested)
            {
                while (_calls.Reader.TryRead(out var call))
                {
                    await call().ConfigureAwait(false);
                }

                await _producer.BeginAsync(ct).ConfigureAwait(false);
                var isBusy = await ReadAsync().ConfigureAwait(false);
                isBusy |= Process();
                if (IsCommitDue)
                {
                    await CommitAsync(CancellationToken.None).ConfigureAwait(false);
                }

                _reporter.PublishIfDue(Describe);
                if (!isBusy)
                {
                    await WaitAsync(ct).ConfigureAwait(false);
                }
            }
        }
        catch (StreamException) when (!_isInFlow)
        {
            await StopAsync().ConfigureAwait(false);    // commit, so that the next run starts with the failed record
            throw;
        }

        await StopAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _options.Stores?.SetReader(null);
        _over.TrySetResult();
        await _ended.CancelAsync().ConfigureAwait(false);
        _watchdog.Dispose();
        _tasks.Clear();
        await _producer.AbortAsync().ConfigureAwait(false);
        await EndFeedAsync().ConfigureAwait(false);

        await _consumer.DisposeAsync().ConfigureAwait(false);
        await _globals.DisposeAsync().ConfigureAwait(false);
        await _reporter.DisposeAsync().ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
        await _tasks.RemovedTasksStopped.ConfigureAwait(false);
        if (_standby is not null)
        {
            await _standby.DisposeAsync().ConfigureAwait(false);
        }

        _ = CloseFolderAsync();
        _ended.Dispose();
    }

    /// <summary>Closes the state folder once the loop has ended. An operator that timed out may still return and access its
    /// stores.</summary>
    private async Task CloseFolderAsync()
    {
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _folder?.Dispose();
    }

    private async Task WatchSendersAsync()
    {
        try
        {
            await new SenderLagMonitor(_topology, _client, _options, _log).RunAsync(report => _ = CallAsync(() =>
            {
                _tasks.UpdateSenders(report, _consumer);
                return Task.CompletedTask;
            }), _ended.Token).ConfigureAwait(false);
        }
        catch (Exception failed) when (!_ended.IsCancellationRequested)
        {
            _ = CallAsync(() => Task.FromException(failed));
        }
        catch (Exception) when (_ended.IsCancellationRequested)
        {
            // The worker has ended.
        }
    }

    private async Task EndFeedAsync()
    {
        if (_feed is { } feed)
        {
            _feed = null;
            await feed.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Moves the available records into the tasks' inboxes.</summary>
    private async ValueTask<bool> ReadAsync()
    {
        var count = 0;
        for (; count < RoundMax && await _feed!.TryNextAsync().ConfigureAwait(false) is { } record; count++)
        {
            if (_tasks.Find(record.TopicPartition) is { } inbox)
            {
                _reporter.Edges.Read(record.TopicPartition.Topic);
                inbox.Records.Enqueue(
                    new InputRecord(record.TopicPartition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers));
                if (inbox.Records.Count >= WaitingMax && !inbox.IsPaused)
                {
                    inbox.IsPaused = true;
                    _consumer.Pause(inbox.Partition);
                }
            }
        }

        _reporter.Count(read: count, written: 0);
        return count > 0;
    }

    /// <summary>Runs the tasks round-robin, each at most once, and stops early if a commit is due.</summary>
    private bool Process()
    {
        var isBusy = false;
        _turns++;
        for (var turn = 0; turn < _tasks.Runs.Count && !(isBusy && IsCommitDue); turn++)
        {
            var run = _tasks.Runs[(turn + _turns) % _tasks.Runs.Count];
            if (!run.IsReady)
            {
                continue;
            }

            var (count, now) = (0, NowMs);
            for (; count < RoundMax && !(count > 0 && IsCommitDue) && run.Next(_isAtEnd, now) is { } inbox; count++)
            {
                var (record, flowing) = (inbox.Records.Dequeue(), run.Task.FlowCount);
                using (_watchdog.Begin(run.Task))
                {
                    run.Task.Process(record);
                }

                _oversize.Processed(run.Task, record);
                inbox.Next = record.Offset + 1;
                _flowLimiter.Waiting += run.Task.FlowCount - flowing;
                _hasManyChanges |= run.Task.ChangeCount >= ChangesMax || run.Task.HasFlowBatch || _flowLimiter.IsFull;
                Send(run.Task);
                if (inbox.IsPaused && inbox.Records.Count <= WaitingMax / 2)
                {
                    inbox.IsPaused = false;
                    _consumer.Resume(inbox.Partition);
                }
            }

            if (count > 0)
            {
                isBusy = true;
                run.Clock.MarkActive(run.Task, NowMs);
            }
            else if (run.Task.HasClocks && run.IsIdle && Array.TrueForAll(run.Inboxes, inbox => _isAtEnd(inbox.Partition)))
            {
                using (_watchdog.Begin(run.Task))
                {
                    run.Clock.Idle(run.Task, NowMs);
                }

                Send(run.Task);
            }
        }

        return isBusy;
    }

    /// <summary>Sends as much of a task's output as the producer has room for. The rest is sent by the next commit at the latest.</summary>
    private void Send(StreamTask task)
    {
        var count = Math.Min(task.Output.Count, BurstMax);
        for (var i = 0; i < count; i++)
        {
            _reporter.Edges.Wrote(task.Subtopology, task.Output[i].Topic);
            _producer.Send(task.Output[i]);
        }

        _reporter.Count(read: 0, written: count);
        task.Output.RemoveRange(0, count);
    }

    /// <summary>Sends all of a task's output and store changes, in bursts: closing a window may emit a million results.</summary>
    private async Task SendAllAsync(ActiveTask run, CancellationToken ct)
    {
        if (run.Task.HasFlowEvents)
        {
            using var turn = _watchdog.Begin(run.Task);
            _isInFlow = true;
            await run.Task.PassFlowsAsync(_system.Materializer()).ConfigureAwait(false);
            _isInFlow = false;
        }

        for (; run.Task.Output.Count > 0; await _producer.FlushAsync(ct).ConfigureAwait(false))
        {
            Send(run.Task);
        }

        var count = 0;
        foreach (var (store, change) in run.Task.TakeChanges())
        {
            if (!run.Changed.TryGetValue(store, out var changes))
            {
                run.Changed.Add(store, changes = _producer.BeginChanges());
            }

            _producer.Send(change, changes);
            if (++count % BurstMax == 0)
            {
                await _producer.FlushAsync(ct).ConfigureAwait(false);
            }
        }
    }

    private async Task CommitAsync(CancellationToken ct)
    {
        (_committedAt, _hasManyChanges) = (NowMs, false);
        var offsets = new Dictionary<TopicPartition, Offset>();
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            await SendAllAsync(run, ct).ConfigureAwait(false);
            foreach (var inbox in run.Inboxes)
            {
                // Also commit past transaction markers, so that the group's lag reaches zero.
                if (inbox.Records.Count == 0 && _consumer.Position(inbox.Partition) is { } read
                    && read > (inbox.Next ?? inbox.Committed ?? Offset.None))
                {
                    inbox.Next = read;
                }

                if (inbox.Next is { } next)
                {
                    offsets.Add(inbox.Partition, next);
                }
            }
        }

        if (_flowLimiter.Waiting > 0)
        {
            _flowLimiter.Passed(NowMs - _committedAt);
            _committedAt = NowMs;    // otherwise, after a slow flow, the next commit would be due after one event
        }

        if (offsets.Count == 0 && !_producer.HasSent)
        {
            return;
        }

        try
        {
            await _producer.CommitAsync(_consumer, offsets, ct).ConfigureAwait(false);
        }
        catch (BrokerException tooLarge) when (_oversize.TryHandle(tooLarge))
        {
            _log.Warning("{0} is locating the record that caused an oversized result: {1}", _topology.Name, tooLarge.Message);
            await RewindAsync().ConfigureAwait(false);
            return;
        }
        catch (BrokerException error) when (error.IsRetriable
            || error.Error is SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.RebalanceInProgress
                or SessionError.StaleMemberEpoch)
        {
            _log.Info("{0} rewinds to its last commit: {1}", _topology.Name, error.Message);
            await RewindAsync().ConfigureAwait(false);
            return;
        }

        _oversize.Committed();
        _purger.Committed(offsets);
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Commit();
        }
    }

    /// <summary>Discards all work since the last commit, and consumes those records again.</summary>
    private async Task RewindAsync()
    {
        _oversize.Rewound();
        await _producer.AbortAsync().ConfigureAwait(false);
        await EndFeedAsync().ConfigureAwait(false);    // also discards the record that the feed has prefetched
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Rollback();
        }

        await _consumer.RewindAsync().WaitAsync(_stopping).ConfigureAwait(false);
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Clock.MarkActive(run.Task, NowMs);
            foreach (var inbox in run.Inboxes)
            {
                inbox.IsPaused = false;
            }

            _consumer.Resume(run.Partitions);
        }

        _feed = new RecordFeed(_consumer);
    }

    /// <summary>Waits for a record or a queued call, for at most the commit interval.</summary>
    private async Task WaitAsync(CancellationToken ct)
    {
        _called ??= _calls.Reader.WaitToReadAsync(CancellationToken.None).AsTask();
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny(_feed!.Waiting, _called, Task.Delay(_options.CommitInterval, _options.Clock, woken.Token)).ConfigureAwait(false);
        await woken.CancelAsync().ConfigureAwait(false);
        if (_called.IsCompleted)
        {
            _called = null;
        }
    }

    private async Task StopAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout, _options.Clock);
        await CommitAsync(timeout.Token).ConfigureAwait(false);
    }

    // ---- Rebalance callbacks, which the consumer calls on other threads

    /// <summary>Pauses the new partitions until their tasks' state is restored.</summary>
    private Task OnAssigned(ImmutableArray<TopicPartition> partitions)
    {
        _consumer.Pause(partitions);
        _ = CallAsync(() =>
        {
            var added = _tasks.Add(partitions);
            added.ForEach(RequireStores);
            var released = _standby?.ReleaseAsync(added.SelectMany(TablesOf)) ?? Task.CompletedTask;
            added.ForEach(run => run.Loading = RestoreAsync(run, Task.WhenAll(_tasks.RemovedTasksStopped, released)));
            _ = _fencer?.FenceAsync(partitions, _ended.Token);
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    /// <exception cref="InvalidOperationException">The partition was added after the internal topics were created, so it has no changelog
    /// partition.</exception>
    private void RequireStores(ActiveTask run)
    {
        if (run.Task.Stores.Keys.FirstOrDefault(
            store => !store.IsSource && run.Task.Partition >= _topics[store.Topic].Partitions.Length) is { } store)
        {
            throw new InvalidOperationException(
                $"Topology {_topology.Name}: {string.Join(", ", run.Partitions)} was added to a source topic, but the internal topic "
                    + $"'{store.Topic}' has {_topics[store.Topic].Partitions.Length} partitions. "
                + TopicPlan.RepartitionRemedy);
        }
    }

    private async Task OnRevokedAsync(PartitionsRevoked revoked)
    {
        _reporter.MarkChanged();
        if (revoked.AreLost)
        {
            Leave(revoked.Partitions);
            await RewindAsync().ConfigureAwait(false);    // the new owners may have reprocessed the records of the open transaction
        }
        else
        {
            await CommitAsync(CancellationToken.None).ConfigureAwait(false);
            Leave(revoked.Partitions);
            await _reporter.PublishNowAsync(Describe).ConfigureAwait(false);
        }
    }

    private void Leave(IEnumerable<TopicPartition> partitions)
    {
        var left = _tasks.Remove(partitions, _consumer.Pause);
        _standby?.Follow(
            left.SelectMany(TablesOf).Where(_tables.ContainsKey).Select(store => KeyValuePair.Create(store, _tables[store])),
            _tasks.RemovedTasksStopped);
    }

    /// <summary>On a standby, starts following all changelogs. Source tables are restored from their topics on assignment
    /// instead.</summary>
    private void StartStandby()
    {
        foreach (var node in _standby is null ? [] : _topology.Stores.Where(store => !store.IsSource))
        {
            foreach (var partition in _topics[node.Topic].Partitions)
            {
                _tables.Add(new TopicPartition(node.Topic, partition.Number), (node, OpenTable(node, partition.Number)));
            }
        }

        _standby?.Follow(_tables, Task.CompletedTask);
    }

    private IStateTable TableOf(StoreNode node, int partition) =>
        _tables.TryGetValue(new TopicPartition(node.Topic, partition), out var known) ? known.Table : OpenTable(node, partition);

    private IStateTable OpenTable(StoreNode node, int partition) =>
        _folder?.Table($"{node.Name}-{partition}@{_topics[node.Topic].Id:N}")
            ?? new MemoryTable(node.IsOrdered || _options.Stores is not null);

    /// <summary>Takes the partition count from a store's topic, which has as many partitions as its subtopology.</summary>
    private KeyCheck KeysOf(Subtopology subtopology) => new(
        _topology, subtopology, _topology.Stores.Find(store => store.Subtopology.Root == subtopology) is { } store
            ? _topics[store.Topic].Partitions.Length
            : 1, problem => _log.Warning("{0}", problem));

    private static IEnumerable<TopicPartition> TablesOf(ActiveTask run) =>
        run.Task.Stores.Keys.Select(store => new TopicPartition(store.Topic, run.Task.Partition));

    /// <param name="before">Completes when the stores are free: a task that was just revoked may still be writing to them.</param>
    private async Task RestoreAsync(ActiveTask run, Task before)
    {
        try
        {
            await before.ConfigureAwait(false);
            var began = NowMs;
            var count = await StateRestorer.RestoreAsync(_client, _consumer, run.Task, run.Partitions, run.Ended).ConfigureAwait(false);
            _ = CallAsync(() =>
            {
                if (!run.Ended.IsCancellationRequested)
                {
                    run.Task.Begin();
                    run.Clock.MarkActive(run.Task, NowMs);
                    run.IsReady = true;
                    _reporter.MarkChanged();
                    _consumer.Resume(run.Partitions);
                    _log.Info(
                        "{0} processes {1}, after {2} ms; restored {3} records of state", _topology.Name, string.Join(", ", run.Partitions),
                        NowMs - began, count);
                }

                return Task.CompletedTask;
            });
        }
        catch (PartitionGoneException)
        {
            // The revocation callback will follow.
        }
        catch (Exception failed) when (!run.Ended.IsCancellationRequested)
        {
            _ = CallAsync(() => Task.FromException(failed));
        }
        catch (Exception) when (run.Ended.IsCancellationRequested)
        {
            // The partitions were revoked.
        }
    }

    /// <summary>Executes an interactive query on the worker's loop.</summary>
    /// <returns>Null if this instance does not have the partition ready.</returns>
    private async Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> QueryAsync(StoreQuery query)
    {
        var result = new TaskCompletionSource<IReadOnlyList<KeyValuePair<byte[], byte[]>>?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        var querying = CallAsync(() =>
        {
            var store = _tasks.Runs
                .Where(run => run.IsReady && run.Task.Partition == query.Partition)
                .SelectMany(run => run.Task.Stores)
                .FirstOrDefault(store => store.Key.Name == query.Store).Value;
            result.SetResult(store?.Committed(query.From, query.End).Take(query.Limit).ToArray());
            return Task.CompletedTask;
        });
        await Task.WhenAny(querying, _over.Task).ConfigureAwait(false);
        return result.Task.IsCompleted ? await result.Task.ConfigureAwait(false) : null;
    }

    private (IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions) Describe() => _tasks.Describe(_consumer);

    /// <summary>Runs an action on the worker's loop.</summary>
    private Task CallAsync(Func<Task> call)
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
}
