using System.Collections.Immutable;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Retrying;
using ActorBroker.Client.Telemetry;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>Consumes partitions that are assigned manually (<see cref="Assign(IEnumerable{TopicPartitionStart})"/>) or by a group
/// (<see cref="Subscribe"/>). Enumerate it with <c>await foreach</c>; each partition's records arrive in order. A record counts as
/// processed when the next is requested. If an enumeration ends, the next one repeats the current record unless <see cref="CommitAsync()"/>
/// was called.</summary>
/// <remarks>Thread-safe, with one enumeration at a time. An enumeration ends on disposal, or when all partitions reach the ends given in
/// <see cref="TopicPartitionStart"/>. After a <see cref="BrokerException"/> it can be restarted.</remarks>
public sealed class Consumer<TKey, TValue> : IAsyncEnumerable<ConsumeResult<TKey, TValue>>, IAsyncDisposable
{
    private readonly BrokerClient _client;
    private readonly ConsumerSettings _settings;
    private readonly ConsumerSharedState _shared;
    private readonly IActorRef _engine;
    private readonly RecordDecoder<TKey, TValue> _decoder;
    private readonly bool _isTraced;
    private readonly RetryForwarder? _forwarder;
    private int _mode;
    private int _isEnumerating;

    internal Consumer(BrokerClient client, ConsumerSettings settings, ConsumerOptions<TKey, TValue> options)
    {
        _client = client;
        _settings = settings;
        _decoder = new RecordDecoder<TKey, TValue>(client, options.KeyDeserializer, options.ValueDeserializer);
        _isTraced = options.IsTraced;
        _shared = new ConsumerSharedState();
        _forwarder = options.Retry is { } retry ? new RetryForwarder(client, settings.GroupId, retry, settings.RetriesInPlace) : null;
        var (shared, cluster, admin) = (_shared, client.Cluster, client.Admin);
        _engine = client.System.ActorOf(Props.Create(() => new ConsumerEngineActor(shared, cluster, admin, settings)));
    }

    /// <summary>The currently assigned partitions. May be empty during a rebalance.</summary>
    public IReadOnlyCollection<TopicPartition> Assignment => _shared.Assigned.Keys;

    internal ConsumerSharedState Shared => _shared;

    /// <summary>Empty without a group.</summary>
    internal string GroupId => _settings.GroupId;

    /// <summary>Sends failed records to the retry or dead-letter topic. Null if the consumer has no retries.</summary>
    internal RetryForwarder? Forwarder => _forwarder;

    /// <summary>Replaces the assignment with these partitions.</summary>
    /// <exception cref="InvalidOperationException">It is subscribed, or has retries.</exception>
    public void Assign(params IEnumerable<TopicPartitionStart> partitions)
    {
        var all = partitions.ToImmutableArray();
        foreach (var one in all)
        {
            if (one.Start.Kind == StartKind.Committed && !_settings.HasGroup)
            {
                throw new ArgumentException(
                    $"{one.Partition} is set to start at a committed offset, but there is no GroupId.", nameof(partitions));
            }
        }

        if (all.Select(one => one.Partition).Distinct().Count() < all.Length)
        {
            throw new ArgumentException("A partition is named twice.", nameof(partitions));
        }

        if (_forwarder is not null)
        {
            throw new InvalidOperationException("This consumer has retries, which need group assignment: use Subscribe.");
        }

        Enter(Mode.Assigned);
        _engine.Tell(new AssignCommand(all), ActorRefs.NoSender);
    }

    /// <summary>Assigns these partitions, starting at the committed offsets or, without a group, by <see cref="OffsetReset"/>.</summary>
    /// <exception cref="InvalidOperationException">It is subscribed.</exception>
    public void Assign(params IEnumerable<TopicPartition> partitions)
    {
        var start = _settings.HasGroup ? Start.Committed : StartOffsetResolver.AfterReset(_settings.OffsetReset);
        Assign(partitions.Select(partition => new TopicPartitionStart(partition, start)));
    }

    /// <summary>Joins the group and subscribes to these topics, which need not exist yet.</summary>
    /// <exception cref="ArgumentException">A topic name is invalid.</exception>
    /// <exception cref="InvalidOperationException">It has no GroupId, or was assigned partitions, or is subscribed already.</exception>
    public void Subscribe(params IEnumerable<string> topics)
    {
        var all = topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToImmutableArray();
        if (all.IsEmpty)
        {
            throw new ArgumentException("There is no topic to subscribe to.", nameof(topics));
        }

        foreach (var topic in all)
        {
            TopicNameRule.Require(topic);
        }

        RequireGroup();
        all = _forwarder is null ? all : [.. _forwarder.With(all).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (Interlocked.CompareExchange(ref _mode, (int)Mode.Subscribed, (int)Mode.None) != (int)Mode.None)
        {
            throw new InvalidOperationException("This consumer was assigned partitions, or is subscribed already: another one is needed.");
        }

        if (_forwarder is null)
        {
            _engine.Tell(new SubscribeCommand(all), ActorRefs.NoSender);
            return;
        }

        _forwarder.PrepareAsync(all, unavailable => _engine.Tell(unavailable, ActorRefs.NoSender)).PipeTo(
            _engine,
            ActorRefs.NoSender,
            _ => new SubscribeCommand(all),
            error => error is ClientClosedException
                ? CloseCommand.Instance
                : new GroupFailed(error as GroupException ?? new(SessionError.Unknown, error.Message)));
    }

    /// <summary>Seeks in a partition. Records delivered before the task completes may be from the old position.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned, or is being revoked: its position is not committed
    /// then.</exception>
    public Task SeekAsync(TopicPartition partition, Start start)
    {
        var done = NewCompletion();
        return Await(new SeekCommand(new TopicPartitionStart(partition, start), done), done.Task);
    }

    /// <inheritdoc cref="SeekAsync(TopicPartition, Start)"/>
    public Task SeekAsync(TopicPartition partition, Offset offset) => SeekAsync(partition, Start.At(offset));

    /// <inheritdoc cref="SeekAsync(TopicPartition, Start)"/>
    /// <param name="ct">Ends the wait. A seek that has begun still takes effect.</param>
    public Task SeekAsync(TopicPartition partition, Start start, CancellationToken ct) =>
        ct.IsCancellationRequested ? Task.FromCanceled(ct) : SeekAsync(partition, start).WaitAsync(ct);

    /// <inheritdoc cref="SeekAsync(TopicPartition, Start, CancellationToken)"/>
    public Task SeekAsync(TopicPartition partition, Offset offset, CancellationToken ct) => SeekAsync(partition, Start.At(offset), ct);

    /// <summary>Stops delivering from these partitions until <see cref="Resume"/> or a new assignment.</summary>
    public void Pause(params IEnumerable<TopicPartition> partitions) => SetPaused(partitions, isPaused: true);

    public void Resume(params IEnumerable<TopicPartition> partitions)
    {
        TopicPartition[] all = [.. partitions];
        SetPaused(all, isPaused: false);
        _engine.Tell(new ResumeCommand([.. all]), ActorRefs.NoSender);
    }

    /// <summary>Commits the offsets of all delivered records, including the current one. Has no effect with
    /// <see cref="Delivery.AtMostOnce"/>.</summary>
    /// <exception cref="GroupException">The coordinator rejected the commit, for example during a rebalance.</exception>
    public Task CommitAsync()
    {
        RequireGroup();
        if (_settings.Delivery == Delivery.AtMostOnce)
        {
            return Task.CompletedTask;
        }

        return CommitAfterForwardingAsync(null);
    }

    /// <summary>Commits the given offsets, each that of the next record to read. Those of a topic that this consumer has read, and
    /// that has been deleted since, are ignored.</summary>
    /// <exception cref="GroupException">The coordinator rejected the commit.</exception>
    public Task CommitAsync(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        RequireGroup();
        return CommitAfterForwardingAsync(ToCommit(offsets));
    }

    /// <inheritdoc cref="CommitAsync()"/>
    /// <param name="ct">Ends the wait. A commit that has begun may still succeed.</param>
    public Task CommitAsync(CancellationToken ct) => ct.IsCancellationRequested ? Task.FromCanceled(ct) : CommitAsync().WaitAsync(ct);

    /// <inheritdoc cref="CommitAsync(IEnumerable{KeyValuePair{TopicPartition, Offset}})"/>
    /// <param name="ct">Ends the wait. A commit that has begun may still succeed.</param>
    public Task CommitAsync(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets, CancellationToken ct) =>
        ct.IsCancellationRequested ? Task.FromCanceled(ct) : CommitAsync(offsets).WaitAsync(ct);

    /// <inheritdoc cref="RewindAsync()"/>
    /// <param name="ct">Ends the wait. Seeks that have begun still take effect.</param>
    public Task RewindAsync(CancellationToken ct) => ct.IsCancellationRequested ? Task.FromCanceled(ct) : RewindAsync().WaitAsync(ct);

    /// <summary>Seeks back to the committed offsets, for use after an aborted transaction. Partitions that are being revoked have no
    /// position afterwards.</summary>
    /// <exception cref="InvalidOperationException">It has no GroupId.</exception>
    public async Task RewindAsync()
    {
        RequireGroup();
        _shared.HasLost = false;
        await Task.WhenAll(Assignment.Select(async partition =>
        {
            try
            {
                await SeekAsync(partition, Start.Committed).ConfigureAwait(false);
            }
            catch (InvalidOperationException)
            {
                // The partition was revoked meanwhile. Its next owner starts at the committed offset too.
            }
        })).ConfigureAwait(false);
    }

    /// <summary>The offset of the next record to process; null if the partition is not assigned or its start offset is not resolved
    /// yet.</summary>
    public Offset? Position(TopicPartition partition) => _shared.Assigned.GetValueOrDefault(partition)?.Position;

    /// <summary>Offsets between the position and the last known end; null if unknown, as when the broker is unreachable.</summary>
    public long? Lag(TopicPartition partition) => _shared.Assigned.GetValueOrDefault(partition)?.Lag;

    /// <summary>Returns the end offsets of partitions, which need not be assigned.</summary>
    public Task<IReadOnlyDictionary<TopicPartition, Offset>> EndOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken ct = default) =>
        OffsetsAsync(partitions, OffsetSpec.Latest, ct);

    /// <summary>Returns the log start offsets of partitions.</summary>
    public Task<IReadOnlyDictionary<TopicPartition, Offset>> BeginningOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken ct = default) =>
        OffsetsAsync(partitions, OffsetSpec.Earliest, ct);

    /// <summary>Finds the first record at or after each time, omitting partitions without one.</summary>
    public async Task<IReadOnlyDictionary<TopicPartition, FoundOffset>> OffsetsForTimesAsync(
        IEnumerable<KeyValuePair<TopicPartition, DateTimeOffset>> times, CancellationToken ct = default)
    {
        var found = new Dictionary<TopicPartition, FoundOffset>();
        foreach (var same in times.GroupBy(pair => pair.Value, pair => pair.Key))
        {
            foreach (var (partition, offset) in await _client.Admin.OffsetsAsync(
                [.. same], OffsetSpec.AtTimestamp(same.Key), ct: ct).ConfigureAwait(false))
            {
                if (offset.Offset != Offset.None)
                {
                    found[partition] = offset;
                }
            }
        }

        return found;
    }

    /// <exception cref="InvalidOperationException">Another enumeration is active, or the consumer is neither subscribed nor
    /// assigned.</exception>
    public IAsyncEnumerator<ConsumeResult<TKey, TValue>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new ObservedEnumerator<ConsumeResult<TKey, TValue>>(Enumerate(cancellationToken), Observe);

    /// <summary>Like <see cref="DisposeAsync"/>, but fails if the last automatic commit does.</summary>
    /// <param name="ct">Ends the wait. The consumer still closes.</param>
    /// <exception cref="BrokerException">Processed records are uncommitted, and will be delivered again.</exception>
    public async Task CloseAsync(CancellationToken ct = default)
    {
        await DisposeAsync().AsTask().WaitAsync(ct).ConfigureAwait(false);
        if ((await _shared.Ended.ConfigureAwait(false) ?? _shared.LastCommitError) is { } error)
        {
            throw error;
        }
    }

    internal ProcessObservation? Observe(ConsumeResult<TKey, TValue> record) => ProcessObservation.Begin(record, GroupId, _isTraced);

    internal ProcessObservation? ObserveBatch(IReadOnlyList<ConsumeResult<TKey, TValue>> records) =>
        ProcessObservation.BeginBatch(records, GroupId, _isTraced);

    /// <summary>Commits offsets with their metadata, for callers that forward failed records themselves.</summary>
    internal Task CommitAsync(IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets)
    {
        var done = NewCompletion();
        var all = offsets.Select(pair => _shared.Topics.ToCommit(pair.Key, pair.Value.Offset, pair.Value.Metadata));
        return Await(new CommitCommand([.. all], done), done.Task);
    }

    /// <summary>Commits offsets for callers that know the assignment of each.</summary>
    internal Task CommitAssignedAsync(ImmutableArray<GroupOffset> offsets) => CommitAfterForwardingAsync(offsets);

    /// <summary>Reads a paused assignment again from an offset, unless it has ended meanwhile.</summary>
    internal void Restart(AssignedPartition partition, Offset from) =>
        _engine.Tell(new RestartCommand(partition, from), ActorRefs.NoSender);

    /// <summary>Returns the offsets after all delivered records, and the group identity, for a transactional commit.</summary>
    /// <exception cref="InvalidOperationException">The consumer has no group, or commits automatically.</exception>
    internal GroupProgress Progress()
    {
        RequireManualCommits();

        // Read the member ID and generation first: partitions that are still assigned afterwards belong to that generation.
        var member = _shared.Member;
        var positions = _shared.Assigned.Values.Where(partition => !partition.IsRevoked && partition.HasUnsentOffsets)
            .Select(partition => (Of: partition, Position: partition.Send())).Where(each => each.Position is not null).ToArray();
        var wasLost = _shared.HasLost || (_mode == (int)Mode.Subscribed && member == GroupIdentity.None);
        return new GroupProgress(
            _settings.GroupId, _settings.InstanceId, member, [.. positions.Select(each => each.Of.ToCommit(each.Position!.Value))])
        {
            IsLost = () => wasLost || Array.Exists(positions, each => each.Of.IsRevoked),
        };
    }

    /// <inheritdoc cref="Progress()"/>
    /// <param name="offsets">The offsets to commit.</param>
    internal GroupProgress Progress(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        RequireManualCommits();
        var member = _shared.Member;
        var wasLost = _mode == (int)Mode.Subscribed && member == GroupIdentity.None;
        var positions = ToCommit(offsets);
        return new GroupProgress(_settings.GroupId, _settings.InstanceId, member, positions)
        {
            IsLost = () => wasLost || positions.Any(each => !_shared.Assigned.ContainsKey(each.Partition)),
        };
    }

    /// <summary>An alternative to enumeration, for callers that decode batches and advance the positions themselves.</summary>
    internal ChunkSource Chunks(CancellationToken ct) => new(_engine, _shared, ct);

    internal ConsumerEnumerator<TKey, TValue> Enumerate(CancellationToken cancellationToken, bool maySkip = false)
    {
        BeginEnumeration();
        var cursor = new RecordCursor<TKey, TValue>(_decoder, _forwarder?.Topic, cancellationToken) { MaySkip = maySkip };
        return new ConsumerEnumerator<TKey, TValue>(
            _engine, _shared, cursor, _settings.Delivery, _forwarder, EndEnumeration, cancellationToken);
    }

    /// <summary>An enumeration whose records have no <c>Receipt</c> to track their failure, for callers that send failed records to the
    /// retry topic themselves.</summary>
    internal ConsumerEnumerator<TKey, TValue> EnumeratePlain()
    {
        BeginEnumeration();
        return new ConsumerEnumerator<TKey, TValue>(
            _engine, _shared, new(_decoder, null, default), _settings.Delivery, null, EndEnumeration, CancellationToken.None);
    }

    /// <summary>An enumeration of record batches, whose offsets are committed in transactions.</summary>
    /// <exception cref="InvalidOperationException">The consumer has no group or partitions, commits automatically, or is being
    /// enumerated.</exception>
    internal BatchEnumerator<TKey, TValue> EnumerateBatches(CancellationToken ct)
    {
        RequireManualCommits();
        BeginEnumeration();
        return new BatchEnumerator<TKey, TValue>(
            _engine, _shared, _settings, new RecordCursor<TKey, TValue>(_decoder, null, ct), EndEnumeration, ct);
    }

    /// <summary>Ends the enumeration, commits if commits are automatic, and leaves the group. A failed commit is only logged; see
    /// <see cref="CloseAsync"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        _engine.Tell(CloseCommand.Instance, ActorRefs.NoSender);
        await _shared.Ended.ConfigureAwait(false);
        if (_forwarder is not null)
        {
            await _forwarder.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static TaskCompletionSource NewCompletion() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ImmutableArray<GroupOffset> ToCommit(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets) =>
        [.. offsets.Select(pair => _shared.Topics.ToCommit(pair.Key, pair.Value))];

    /// <summary>Forwards failed records, then commits. If no record has failed, the commit is sent to the <c>ConsumerEngineActor</c>
    /// synchronously.</summary>
    /// <param name="offsets">Null for the offsets after all delivered records.</param>
    private async Task CommitAfterForwardingAsync(ImmutableArray<GroupOffset>? offsets)
    {
        foreach (var partition in _shared.Assigned.Values)
        {
            if (_forwarder is null)
            {
                if (offsets is null) partition.MarkDeliveredAsProcessed();
            }
            else if (partition.LastReceipt is { } last
                && offsets?.Any(each => each.Partition == partition.Partition && each.Offset > last.Record.Offset) != false)
            {
                await _forwarder.AwaitResultAsync(last, CancellationToken.None).ConfigureAwait(false);
                if (offsets is null) partition.MoveTo(last.Record.Offset + 1);
            }
        }

        var done = NewCompletion();
        await Await(new CommitCommand(offsets, done), done.Task).ConfigureAwait(false);
    }

    private void RequireGroup()
    {
        if (!_settings.HasGroup)
        {
            throw new InvalidOperationException("This consumer has no group: set GroupId in its options.");
        }
    }

    private void RequireManualCommits()
    {
        RequireGroup();
        if (_settings.AutoCommits)
        {
            throw new InvalidOperationException(
                "This consumer commits its offsets automatically, regardless of a transaction's outcome: set CommitMode.Manual in its "
                    + "options.");
        }

        if (_forwarder is not null)
        {
            throw new InvalidOperationException(
                "This consumer has retries, which are not transactional: send records for retry with the transaction's producer.");
        }
    }

    private void BeginEnumeration()
    {
        if (Volatile.Read(ref _mode) == (int)Mode.None)
        {
            throw new InvalidOperationException("This consumer reads nothing: Subscribe or Assign comes first.");
        }

        if (Interlocked.Exchange(ref _isEnumerating, 1) != 0)
        {
            throw new InvalidOperationException("This consumer is being enumerated: one enumeration at a time, see its documentation.");
        }
    }

    private void EndEnumeration() => Volatile.Write(ref _isEnumerating, 0);

    private void Enter(Mode mode)
    {
        if (Interlocked.CompareExchange(ref _mode, (int)mode, (int)Mode.None) is var before && before != (int)Mode.None
            && before != (int)mode)
        {
            throw new InvalidOperationException("This consumer is subscribed: its group assigns the partitions.");
        }
    }

    private void SetPaused(IEnumerable<TopicPartition> partitions, bool isPaused)
    {
        foreach (var partition in partitions)
        {
            _shared.Assigned.GetValueOrDefault(partition)?.IsPaused = isPaused;
        }
    }

    private async Task Await(IConsumerCommand command, Task done)
    {
        _engine.Tell(command, ActorRefs.NoSender);
        await Task.WhenAny(done, _shared.Ended).ConfigureAwait(false);
        if (!done.IsCompleted)
        {
            throw await _shared.Ended.ConfigureAwait(false) ?? new ClientClosedException("The consumer is disposed.");
        }

        await done.ConfigureAwait(false);
    }

    private async Task<IReadOnlyDictionary<TopicPartition, Offset>> OffsetsAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, CancellationToken ct)
    {
        var found = await _client.Admin.OffsetsAsync(
            [.. partitions], spec with { IsolationLevel = _settings.IsolationLevel }, ct: ct).ConfigureAwait(false);
        return found.ToDictionary(pair => pair.Key, pair => pair.Value.Offset);
    }

    private enum Mode
    {
        None,
        Assigned,
        Subscribed,
    }
}
