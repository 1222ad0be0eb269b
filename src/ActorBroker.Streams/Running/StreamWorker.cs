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

/// <summary>One member of a topology's group: reads the partitions that it is given, has their tasks process the records, writes what comes out, and commits.</summary>
/// <remarks>All of it happens in one loop. What others have to say, the consumer above all, it does in between.</remarks>
internal sealed class StreamWorker : IAsyncDisposable
{
    /// <summary>Records that are read or processed before the worker looks at everything else.</summary>
    private const int RoundMax = 1000;

    /// <summary>Records that wait in one partition, before the consumer is told to pause.</summary>
    private const int WaitingMax = 2000;

    /// <summary>Changes of a task's stores between two commits.</summary>
    private const int ChangesMax = 50_000;

    /// <summary>Records that are sent at once: the producer's buffer has room for so many.</summary>
    private const int BurstMax = 10_000;

    /// <summary>For the last commit, when it is stopped.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    private readonly Topology _topology;
    private readonly ActorSystem _system;
    private readonly BrokerClient _client;
    private readonly StreamOptions _options;
    private readonly ILoggingAdapter _log;
    private readonly Consumer<byte[], byte[]> _consumer;
    private readonly StreamOutlet _outlet;
    private readonly FlowPace _pace;
    private readonly HangWatch _watch;
    private readonly ReadRecordsSweep _sweep;
    private readonly OversizeSearch _oversize = new();
    private readonly MemberReporter _reporter;
    private readonly StateFolder? _folder;
    private readonly GlobalFeed _globals;
    private readonly TaskTable _tasks;
    private readonly FormerOwners? _formerOwners;
    private readonly StandbyFeed? _standby;

    /// <summary>Those that others may work with, too; for a standby.</summary>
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

    /// <summary>Of a task's stores, or events for its flows. They are sent with the next commit, and all at once.</summary>
    private bool _hasManyChanges;

    /// <summary>Positions are ahead of results: nothing may be committed if the flow fails.</summary>
    private bool _isInFlow;

    /// <param name="topics">Of stores.</param>
    public StreamWorker(Topology topology, IReadOnlyDictionary<string, TopicDescription> topics, ActorSystem system, StreamOptions options, ILoggingAdapter log, CancellationToken stopping)
    {
        var client = BrokerClient.Get(system);
        (_topology, _topics, _system, _client, _options, _log, _stopping) = (topology, topics, system, client, options, log, stopping);
        var member = options.InstanceId ?? options.NewId().ToString("N");
        _folder = options.StateFolder is { } path ? StateFolder.Open(path, options.Clock, options.StateCacheBytes) : null;
        _globals = new GlobalFeed(client, topology, options.Clock);
        _tasks = new TaskTable(topology, (node, partition) => _tables.TryGetValue(new TopicPartition(node.Topic, partition), out var known) ? known.Table : OpenTable(node, partition), _globals.Store, KeysOf, options.Clock);
        _standby = options.IsStandby ? new StandbyFeed(client, options.Clock, log) : null;
        _formerOwners = topology.IsExactlyOnce ? new FormerOwners(topology, client, member, options.Clock, log) : null;
        _outlet = new StreamOutlet(topology, member, client, options);
        _pace = new FlowPace(options.TransactionTimeout);
        _watch = new HangWatch(log, options, stopping);
        _sweep = new ReadRecordsSweep(topology, client, options, log);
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

    private bool IsCommitDue => _outlet.IsFull || _hasManyChanges || _oversize.HasSuspect || NowMs - _committedAt >= _options.CommitInterval.TotalMilliseconds;

    private long NowMs => (long)_options.Clock.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Until it is stopped, or fails, or an operator holds its loop for too long.</summary>
    public Task RunAsync() => Task.WhenAny(_watch.GivenUp, _loop = LoopAsync(_stopping)).Unwrap();

    private async Task LoopAsync(CancellationToken ct)
    {
        await _outlet.BeginAsync(ct).ConfigureAwait(false);
        await _globals.BeginAsync(CallAsync, ct).ConfigureAwait(false);
        _consumer.Subscribe(_topology.Sources.Select(source => source.Topic));
        _feed = new RecordFeed(_consumer);
        Follow();
        _ = SenderWatch.IsNeededBy(_topology) ? WatchSendersAsync() : Task.CompletedTask;
        _options.Stores?.Answer(AnswerAsync);
        try
        {
            while (!ct.IsCancellationRequested)
            {
                while (_calls.Reader.TryRead(out var call))
                {
                    await call().ConfigureAwait(false);
                }

                await _outlet.BeginAsync(ct).ConfigureAwait(false);
                var isBusy = await ReadAsync().ConfigureAwait(false);
                isBusy |= Process();
                if (IsCommitDue)
                {
                    await CommitAsync(CancellationToken.None).ConfigureAwait(false);
                }

                _reporter.Tell(Describe);
                if (!isBusy)
                {
                    await WaitAsync(ct).ConfigureAwait(false);
                }
            }
        }
        catch (StreamException) when (!_isInFlow)
        {
            await StopAsync().ConfigureAwait(false);    // it begins with the record that has failed, and not before
            throw;
        }

        await StopAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _options.Stores?.Answer(null);
        _over.TrySetResult();
        await _ended.CancelAsync().ConfigureAwait(false);
        _watch.Dispose();
        _tasks.Clear();
        await _outlet.AbortAsync().ConfigureAwait(false);
        await EndFeedAsync().ConfigureAwait(false);

        await _consumer.DisposeAsync().ConfigureAwait(false);
        await _globals.DisposeAsync().ConfigureAwait(false);
        await _reporter.DisposeAsync().ConfigureAwait(false);
        await _outlet.DisposeAsync().ConfigureAwait(false);
        await _tasks.Left.ConfigureAwait(false);
        if (_standby is not null)
        {
            await _standby.DisposeAsync().ConfigureAwait(false);
        }

        _ = CloseFolderAsync();
        _ended.Dispose();
    }

    /// <summary>At once, unless an operator was given up: that one may yet return, and look into its stores.</summary>
    private async Task CloseFolderAsync()
    {
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _folder?.Dispose();
    }

    private async Task WatchSendersAsync()
    {
        try
        {
            await new SenderWatch(_topology, _client, _options, _log).RunAsync(report => _ = CallAsync(() =>
            {
                _tasks.Know(report, _consumer);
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

    /// <summary>Takes what is there.</summary>
    private async ValueTask<bool> ReadAsync()
    {
        var count = 0;
        for (; count < RoundMax && await _feed!.TryNextAsync().ConfigureAwait(false) is { } record; count++)
        {
            if (_tasks.Find(record.TopicPartition) is { } inbox)
            {
                _reporter.Edges.Read(record.TopicPartition.Topic);
                inbox.Records.Enqueue(new Arrived(record.TopicPartition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers));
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

    /// <summary>Until it is time to commit, each task in its turn.</summary>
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
                using (_watch.Begin(run.Task))
                {
                    run.Task.Process(record);
                }

                _oversize.Processed(run.Task, record);
                inbox.Next = record.Offset + 1;
                _pace.Waiting += run.Task.FlowCount - flowing;
                _hasManyChanges |= run.Task.ChangeCount >= ChangesMax || run.Task.HasFlowBatch || _pace.IsEnough;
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
                run.Clock.Heard(run.Task, NowMs);
            }
            else if (run.Task.HasClocks && run.IsIdle && Array.TrueForAll(run.Inboxes, inbox => _isAtEnd(inbox.Partition)))
            {
                using (_watch.Begin(run.Task))
                {
                    run.Clock.Idle(run.Task, NowMs);
                }

                Send(run.Task);
            }
        }

        return isBusy;
    }

    /// <summary>At most as many as there is room for. The rest is for the next commit.</summary>
    private void Send(StreamTask task)
    {
        var count = Math.Min(task.Output.Count, BurstMax);
        for (var i = 0; i < count; i++)
        {
            _reporter.Edges.Wrote(task.Part, task.Output[i].Topic);
            _outlet.Send(task.Output[i]);
        }

        _reporter.Count(read: 0, written: count);
        task.Output.RemoveRange(0, count);
    }

    /// <summary>All that a task has written and changed. A window that closes may have a million results.</summary>
    private async Task SendAllAsync(TaskRun run, CancellationToken ct)
    {
        if (run.Task.HasFlowEvents)
        {
            using var turn = _watch.Begin(run.Task);
            _isInFlow = true;
            await run.Task.PassFlowsAsync(_system.Materializer()).ConfigureAwait(false);
            _isInFlow = false;
        }

        for (; run.Task.Output.Count > 0; await _outlet.FlushAsync(ct).ConfigureAwait(false))
        {
            Send(run.Task);
        }

        var count = 0;
        foreach (var (store, change) in run.Task.TakeChanges())
        {
            if (!run.Changed.TryGetValue(store, out var changes))
            {
                run.Changed.Add(store, changes = _outlet.BeginChanges());
            }

            _outlet.Send(change, changes);
            if (++count % BurstMax == 0)
            {
                await _outlet.FlushAsync(ct).ConfigureAwait(false);
            }
        }
    }

    private async Task CommitAsync(CancellationToken ct)
    {
        (_committedAt, _hasManyChanges) = (NowMs, false);
        var positions = new Dictionary<TopicPartition, Offset>();
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            await SendAllAsync(run, ct).ConfigureAwait(false);
            foreach (var inbox in run.Inboxes)
            {
                // Also behind the ends of transactions, which are no records: whoever looks sees that nothing is left.
                if (inbox.Records.Count == 0 && _consumer.Position(inbox.Partition) is { } read && read > (inbox.Next ?? inbox.Committed ?? Offset.None))
                {
                    inbox.Next = read;
                }

                if (inbox.Next is { } next)
                {
                    positions.Add(inbox.Partition, next);
                }
            }
        }

        if (_pace.Waiting > 0)
        {
            _pace.Passed(NowMs - _committedAt);
            _committedAt = NowMs;    // or after a slow flow the next commit would be due with the first event
        }

        if (positions.Count == 0 && !_outlet.HasSent)
        {
            return;
        }

        try
        {
            await _outlet.CommitAsync(_consumer, positions, ct).ConfigureAwait(false);
        }
        catch (BrokerException tooLarge) when (_oversize.Take(tooLarge))
        {
            _log.Warning("{0} is locating the record that caused an oversized result: {1}", _topology.Name, tooLarge.Message);
            await RewindAsync().ConfigureAwait(false);
            return;
        }
        catch (BrokerException passing) when (passing.IsRetriable
            || passing.Error is SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.RebalanceInProgress or SessionError.StaleMemberEpoch)
        {
            _log.Info("{0} goes back to its last commit: {1}", _topology.Name, passing.Message);
            await RewindAsync().ConfigureAwait(false);
            return;
        }

        _oversize.Committed();
        _sweep.Committed(positions);
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Commit();
        }
    }

    /// <summary>Nothing since the last commit has happened: all of it comes again.</summary>
    private async Task RewindAsync()
    {
        _oversize.Rewound();
        await _outlet.AbortAsync().ConfigureAwait(false);
        await EndFeedAsync().ConfigureAwait(false);    // with the record in hand, which is one of them
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Rollback();
        }

        await _consumer.RewindAsync().WaitAsync(_stopping).ConfigureAwait(false);
        foreach (var run in _tasks.Runs.Where(run => run.IsReady))
        {
            run.Clock.Heard(run.Task, NowMs);
            foreach (var inbox in run.Inboxes)
            {
                inbox.IsPaused = false;
            }

            _consumer.Resume(run.Partitions);
        }

        _feed = new RecordFeed(_consumer);
    }

    /// <summary>Until there is something to do, or time has passed.</summary>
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
        using var patience = new CancellationTokenSource(StopPatience, _options.Clock);
        await CommitAsync(patience.Token).ConfigureAwait(false);
    }

    // ---- what the consumer says, in threads of its own

    /// <summary>No records of theirs come until their tasks are ready.</summary>
    private Task OnAssigned(ImmutableArray<TopicPartition> partitions)
    {
        _consumer.Pause(partitions);
        _ = CallAsync(() =>
        {
            var added = _tasks.Add(partitions);
            added.ForEach(RequireStores);
            var released = _standby?.ReleaseAsync(added.SelectMany(TablesOf)) ?? Task.CompletedTask;
            added.ForEach(run => run.Loading = LoadAsync(run, Task.WhenAll(_tasks.Left, released)));
            _ = _formerOwners?.EndAsync(partitions, _ended.Token);
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    /// <exception cref="InvalidOperationException">Its partition is newer than the topology's own topics, and there is no place for what it remembers.</exception>
    private void RequireStores(TaskRun run)
    {
        if (run.Task.Stores.Keys.FirstOrDefault(store => !store.IsSource && run.Task.Partition >= _topics[store.Topic].Partitions.Length) is { } store)
        {
            throw new InvalidOperationException(
                $"Topology {_topology.Name}: {string.Join(", ", run.Partitions)} has come to a topic that it reads, and its own '{store.Topic}' has {_topics[store.Topic].Partitions.Length} partitions. "
                + TopicPlan.BeginAnew);
        }
    }

    private async Task OnRevokedAsync(PartitionsRevoked revoked)
    {
        _reporter.HasNews();
        if (revoked.AreLost)
        {
            Leave(revoked.Partitions);
            await RewindAsync().ConfigureAwait(false);    // others may have processed again what is in the open transaction
        }
        else
        {
            await CommitAsync(CancellationToken.None).ConfigureAwait(false);
            Leave(revoked.Partitions);
            await _reporter.TellNowAsync(Describe).ConfigureAwait(false);
        }
    }

    private void Leave(IEnumerable<TopicPartition> partitions)
    {
        var left = _tasks.Remove(partitions, _consumer.Pause);
        _standby?.Follow(left.SelectMany(TablesOf).Where(_tables.ContainsKey).Select(store => KeyValuePair.Create(store, _tables[store])), _tasks.Left);
    }

    /// <summary>As a standby, from the beginning all that the topology remembers; tables that are topics are read from there.</summary>
    private void Follow()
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

    private IStateTable OpenTable(StoreNode node, int partition) =>
        _folder?.Table($"{node.Name}-{partition}@{_topics[node.Topic].Id:N}") ?? new MemoryTable(node.IsOrdered || _options.Stores is not null);

    /// <summary>The topic of each store has as many partitions as its part.</summary>
    private KeyCheck KeysOf(Part part) => new(
        _topology, part, _topology.Stores.Find(store => store.Part.Root == part) is { } store ? _topics[store.Topic].Partitions.Length : 1, problem => _log.Warning("{0}", problem));

    private static IEnumerable<TopicPartition> TablesOf(TaskRun run) => run.Task.Stores.Keys.Select(store => new TopicPartition(store.Topic, run.Task.Partition));

    /// <param name="before">Its stores may be those of a task that has just left.</param>
    private async Task LoadAsync(TaskRun run, Task before)
    {
        try
        {
            await before.ConfigureAwait(false);
            var began = NowMs;
            var count = await StateLoader.FillAsync(_client, _consumer, run.Task, run.Partitions, run.Ended).ConfigureAwait(false);
            _ = CallAsync(() =>
            {
                if (!run.Ended.IsCancellationRequested)
                {
                    run.Task.Begin();
                    run.Clock.Heard(run.Task, NowMs);
                    run.IsReady = true;
                    _reporter.HasNews();
                    _consumer.Resume(run.Partitions);
                    _log.Info("{0} processes {1}, after {2} ms; {3} records of its state were missing here", _topology.Name, string.Join(", ", run.Partitions), NowMs - began, count);
                }

                return Task.CompletedTask;
            });
        }
        catch (PartitionGoneException)
        {
            // The worker is about to hear of it.
        }
        catch (Exception failed) when (!run.Ended.IsCancellationRequested)
        {
            _ = CallAsync(() => Task.FromException(failed));
        }
        catch (Exception) when (run.Ended.IsCancellationRequested)
        {
            // Somebody else has the partitions.
        }
    }

    /// <summary>Of a table, for whoever asks.</summary>
    /// <returns>Null: the partition is not here.</returns>
    private async Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> AnswerAsync(StoreQuery query)
    {
        var answer = new TaskCompletionSource<IReadOnlyList<KeyValuePair<byte[], byte[]>>?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var answering = CallAsync(() =>
        {
            var store = _tasks.Runs.Where(run => run.IsReady && run.Task.Partition == query.Partition).SelectMany(run => run.Task.Stores).FirstOrDefault(store => store.Key.Name == query.Store).Value;
            answer.SetResult(store?.Committed(query.From, query.End).Take(query.Limit).ToArray());
            return Task.CompletedTask;
        });
        await Task.WhenAny(answering, _over.Task).ConfigureAwait(false);
        return answer.Task.IsCompleted ? await answer.Task.ConfigureAwait(false) : null;
    }

    private (IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions) Describe() => _tasks.Describe(_consumer);

    /// <summary>Has the worker's loop do something.</summary>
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
