using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Messages;
using ActorBroker.Streams.Queries;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>One member of a topology's consumer group. It consumes its assigned partitions, runs their tasks, produces the output and
/// commits.</summary>
/// <remarks>Everything runs on one loop. Callbacks from other threads, mainly the consumer's, are queued and run between
/// iterations.</remarks>
internal sealed class StreamWorker : IAsyncDisposable
{
    private readonly Topology _topology;
    private readonly BrokerClient _client;
    private readonly StreamOptions _options;
    private readonly ILoggingAdapter _log;
    private readonly Consumer<byte[], byte[]> _consumer;
    private readonly StreamProducer _producer;
    private readonly OperatorWatchdog _watchdog;
    private readonly MemberReporter _reporter;
    private readonly LocalTables _tables;
    private readonly GlobalFeed _globals;
    private readonly TaskTable _tasks;
    private readonly ZombieFencer? _fencer;
    private readonly StandbyFeed? _standby;
    private readonly IReadOnlyDictionary<string, TopicDescription> _topics;
    private readonly WorkQueue _queue = new();
    private readonly InboxFeed _feed;
    private readonly TaskCommitter _committer;
    private readonly TaskRunner _runner;
    private readonly TaskRestorer _restorer;
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationToken _stopping;
    private Task _loop = Task.CompletedTask;

    /// <param name="topics">The stores' topics.</param>
    public StreamWorker(
        Topology topology, IReadOnlyDictionary<string, TopicDescription> topics, ActorSystem system, StreamOptions options,
        ILoggingAdapter log, CancellationToken stopping)
    {
        var client = BrokerClient.Get(system);
        (_topology, _topics, _client, _options, _log, _stopping) = (topology, topics, client, options, log, stopping);
        var member = options.InstanceId ?? options.NewId().ToString("N");
        _tables = new LocalTables(topics, options);
        _globals = new GlobalFeed(client, topology, options.Clock);
        _tasks = new TaskTable(topology, _tables.Of, _globals.Store, options.Clock, problem => log.Warning("{0}", problem));
        _standby = options.IsStandby ? new StandbyFeed(client, options.Clock, log) : null;
        _fencer = topology.IsExactlyOnce ? new ZombieFencer(topology, client, member, options.Clock, log) : null;
        _producer = new StreamProducer(topology, member, client, options);
        _watchdog = new OperatorWatchdog(log, options, stopping);
        _reporter = new MemberReporter(topology, member, client, options, log);
        var reading = new ConsumerOptions<byte[], byte[]>
        {
            GroupId = topology.Name,
            CommitMode = CommitMode.Manual,
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.Error,
            Assignor = GroupAssignor.Range,
            IsTraced = false,
            OnAssigned = OnAssigned,
            OnRevoked = revoked => Task.WhenAny(_queue.RunAsync(() => OnRevokedAsync(revoked)), _finished.Task),
        };
        var settings = ConsumerSettings.Read(system.Settings.Config, client.Settings.ClientId, reading);
        _consumer = new Consumer<byte[], byte[]>(client, settings with { FirstReset = OffsetReset.Earliest }, reading);
        _feed = new InboxFeed(_consumer, _tasks, _reporter);
        _committer = new TaskCommitter(topology, client, _tasks, _consumer, _feed, _producer, _reporter, _watchdog, options, log, stopping);
        _runner = new TaskRunner(topology, _tasks, _consumer, _feed, _committer, _watchdog, options.Clock);
        _restorer = new TaskRestorer(topology, client, _consumer, _tables, _committer, _reporter, _queue, options.Clock, log);
    }

    /// <summary>Runs until the worker is stopped or fails, or an operator times out.</summary>
    public Task RunAsync() => Task.WhenAny(_watchdog.TimedOut, _loop = LoopAsync(_stopping)).Unwrap();

    private async Task LoopAsync(CancellationToken ct)
    {
        await _producer.BeginAsync(ct).ConfigureAwait(false);
        await _globals.BeginAsync(_queue.RunAsync, ct).ConfigureAwait(false);
        _ = ForwardFailureAsync(_globals.WaitForFailureAsync());
        _consumer.Subscribe(_topology.Sources.Select(source => source.Topic));
        _feed.Start();
        StartStandby();
        _ = SenderLagMonitor.IsNeededBy(_topology) ? ForwardFailureAsync(WatchSendersAsync()) : Task.CompletedTask;
        _options.Stores?.SetReader(QueryAsync);
        try
        {
            while (!ct.IsCancellationRequested)
            {
                while (_queue.Take() is { } call)
                {
                    await _producer.BeginAsync(ct).ConfigureAwait(false);    // the call may commit, as the one before it may have
                    await call().ConfigureAwait(false);
                }

                await _producer.BeginAsync(ct).ConfigureAwait(false);
                var isBusy = await _feed.ReadAsync().ConfigureAwait(false);
                await UpdateBarriersAsync().ConfigureAwait(false);
                isBusy |= _runner.Process();
                if (_committer.IsDue)
                {
                    await _committer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
                }

                _reporter.PublishIfDue(Describe);
                if (!isBusy)
                {
                    await WaitAsync(ct).ConfigureAwait(false);
                }
            }
        }
        catch (StreamException) when (!_committer.IsInFlow)
        {
            await _committer.CommitLastAsync().ConfigureAwait(false);    // commit, so that the next run starts with the failed record
            throw;
        }

        if (await _committer.CommitLastAsync().ConfigureAwait(false) is { } cause)
        {
            throw new BrokerException(
                SessionError.None, isRetriable: false,
                $"Topology {_topology.Name} stopped without committing its last work, which the next run repeats: {cause.Message}", cause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _options.Stores?.SetReader(null);
        _finished.TrySetResult();
        await _ended.CancelAsync().ConfigureAwait(false);
        _watchdog.Dispose();
        _tasks.Clear();
        await _producer.AbortAsync().ConfigureAwait(false);
        await _feed.DisposeAsync().ConfigureAwait(false);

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
        _tables.Dispose();
    }

    /// <summary>Reports to the tasks which of their senders lag: the upstream tasks that write to their repartition topics.</summary>
    private Task WatchSendersAsync() => new SenderLagMonitor(_topology, _client, _options, _log)
        .RunAsync(report => _ = _queue.RunAsync(() => _tasks.UpdateSenders(report, _consumer)), _ended.Token);

    /// <summary>Fails the loop if work that runs beside it fails.</summary>
    private async Task ForwardFailureAsync(Task background)
    {
        try
        {
            await background.ConfigureAwait(false);
        }
        catch (Exception failed) when (!_ended.IsCancellationRequested)
        {
            _queue.Fail(failed);
        }
        catch (Exception) when (_ended.IsCancellationRequested)
        {
            // The worker has ended.
        }
    }

    private async ValueTask UpdateBarriersAsync()
    {
        foreach (var activeTask in _tasks.ActiveTasks)
        {
            if (activeTask.Barrier is { } barrier
                && await barrier.UpdateAsync(_client.Admin, activeTask.Ended).ConfigureAwait(false) is { } check)
            {
                _ = WakeAfterAsync(check);
            }
        }

        async Task WakeAfterAsync(Task check)
        {
            await check.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ = _queue.RunAsync(() => Task.CompletedTask);
        }
    }

    /// <summary>Waits for a record or a queued call, for at most the commit interval.</summary>
    private async Task WaitAsync(CancellationToken ct)
    {
        using var wakeUp = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny(_feed.RecordAvailable, _queue.WaitAsync(), Task.Delay(_options.CommitInterval, _options.Clock, wakeUp.Token))
            .ConfigureAwait(false);
        await wakeUp.CancelAsync().ConfigureAwait(false);
    }

    // ---- Rebalance callbacks, which the consumer calls on other threads

    /// <summary>Pauses the new partitions until their tasks' state is restored.</summary>
    private Task OnAssigned(ImmutableArray<TopicPartition> partitions)
    {
        _consumer.Pause(partitions);
        _ = _queue.RunAsync(() =>
        {
            Array.ForEach([.. partitions], RequireStores);
            var added = _tasks.Add(partitions);
            var released = _standby?.ReleaseAsync(added.SelectMany(TablesOf)) ?? Task.CompletedTask;
            added.ForEach(each => each.Loading = _restorer.RestoreAsync(each, Task.WhenAll(_tasks.RemovedTasksStopped, released)));
            _ = _fencer?.FenceAsync(partitions, _ended.Token);
        });
        return Task.CompletedTask;
    }

    /// <exception cref="InvalidOperationException">The partition was added after the internal topics were created, so it has no changelog
    /// partition.</exception>
    private void RequireStores(TopicPartition partition)
    {
        var subtopology = _topology.Sources.Find(source => source.Topic == partition.Topic)!.Subtopology.Merged;
        if (_topology.Stores.Find(store => store.Subtopology.Merged == subtopology) is { } store
            && partition.Partition >= _topics[store.Topic].Partitions.Length)
        {
            throw new InvalidOperationException(
                $"Topology {_topology.Name}: {partition} was added to a source topic, but the internal topic '{store.Topic}' has "
                    + $"{_topics[store.Topic].Partitions.Length} partitions. {TopicPlan.StartOver(_topology)}");
        }
    }

    private async Task OnRevokedAsync(PartitionsRevoked revoked)
    {
        _reporter.MarkChanged();
        if (revoked.AreLost)
        {
            RemoveTasks(revoked.Partitions);

            // The new owners may have reprocessed the records of the open transaction.
            await _committer.RewindAsync().ConfigureAwait(false);
        }
        else
        {
            await _committer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
            RemoveTasks(revoked.Partitions);
            await _reporter.PublishNowAsync(Describe).ConfigureAwait(false);
        }
    }

    private void RemoveTasks(IEnumerable<TopicPartition> partitions)
    {
        var left = _tasks.Remove(partitions, _consumer.Pause);
        _standby?.Follow(
            left.SelectMany(TablesOf).Where(_tables.Shared.ContainsKey).Select(store => KeyValuePair.Create(store, _tables.Shared[store])),
            _tasks.RemovedTasksStopped);
    }

    /// <summary>On a standby, starts following all changelogs.</summary>
    private void StartStandby()
    {
        _tables.Share(_standby is null ? [] : _topology.Stores);
        _standby?.Follow(_tables.Shared, Task.CompletedTask);
    }

    private static IEnumerable<TopicPartition> TablesOf(ActiveTask activeTask) =>
        activeTask.Task.Stores.Keys.Select(store => new TopicPartition(store.Topic, activeTask.Task.Partition));

    /// <summary>Executes an interactive query on the worker's loop.</summary>
    /// <returns>Null if this instance does not have the partition ready.</returns>
    private async Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> QueryAsync(StoreQuery query)
    {
        var result = new TaskCompletionSource<IReadOnlyList<KeyValuePair<byte[], byte[]>>?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        var querying = _queue.RunAsync(() =>
        {
            var (node, store) = _tasks.ActiveTasks
                .Where(activeTask => activeTask.IsReady && activeTask.Task.Partition == query.Partition)
                .SelectMany(activeTask => activeTask.Task.Stores)
                .FirstOrDefault(store => store.Key.Name == query.Store);
            result.SetResult(node?.Query(store, query.From, query.End).Take(query.Limit).ToArray());
        });
        await Task.WhenAny(querying, _finished.Task).ConfigureAwait(false);
        return result.Task.IsCompleted ? await result.Task.ConfigureAwait(false) : null;
    }

    private (IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions) Describe() => _tasks.Describe(_consumer);
}
