using System.Collections.Immutable;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Retrying;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>
/// Reads partitions, either those that it is told (<see cref="Assign(IEnumerable{TopicPartitionStart})"/>) or those that its group gives it
/// (<see cref="Subscribe"/>). Records are what it enumerates:
/// <code>await foreach (var record in consumer.WithCancellation(stop)) …</code>
/// Records of a partition come in order, each once, from the position on. A record counts as processed when the next one is asked for;
/// one that was in hand when an enumeration ended comes again in the next one, unless <see cref="CommitAsync()"/> was called for it.
/// </summary>
/// <remarks>Safe from any thread, except that one enumeration may be under way at a time. An enumeration ends when all partitions are at
/// the ends that <see cref="TopicPartitionStart"/> may have, and when the consumer is disposed of. It fails with <see cref="BrokerException"/>, and
/// may be begun again after that.</remarks>
public sealed class Consumer<TKey, TValue> : IAsyncEnumerable<ConsumeResult<TKey, TValue>>, IAsyncDisposable
{
    private readonly BrokerClient _client;
    private readonly ConsumerSettings _settings;
    private readonly ConsumerBoard _board;
    private readonly IActorRef _engine;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;
    private readonly HandBack? _handBack;
    private int _mode;
    private int _isEnumerating;

    internal Consumer(BrokerClient client, ConsumerSettings settings, ConsumerOptions<TKey, TValue> options)
    {
        _client = client;
        _settings = settings;
        _keys = options.KeyDeserializer ?? Deserializers.Default<TKey>();
        _values = options.ValueDeserializer ?? Deserializers.Default<TValue>();
        _board = new ConsumerBoard();
        _handBack = options.Retry is { } retry ? new HandBack(client, settings.GroupId, retry) : null;
        var (board, cluster, admin) = (_board, client.Cluster, client.Admin);
        _engine = client.System.ActorOf(Props.Create(() => new ConsumerEngineActor(board, cluster, admin, settings)));
    }

    /// <summary>What it reads now. Empty while the group is sharing out.</summary>
    public IReadOnlyCollection<TopicPartition> Assignment => _board.Assigned.Keys;

    internal ConsumerBoard Board => _board;

    /// <summary>Null: it has no retries.</summary>
    internal HandBack? HandBack => _handBack;

    /// <summary>Reads these from now on, and nothing else.</summary>
    /// <exception cref="InvalidOperationException">It is subscribed, or has retries.</exception>
    public void Assign(params IEnumerable<TopicPartitionStart> partitions)
    {
        var all = partitions.ToImmutableArray();
        foreach (var one in all)
        {
            if (one.Start.Kind == StartKind.Committed && !_settings.HasGroup)
            {
                throw new ArgumentException($"{one.Partition} is to begin at a committed position, but there is no GroupId.", nameof(partitions));
            }
        }

        if (all.Select(one => one.Partition).Distinct().Count() < all.Length)
        {
            throw new ArgumentException("A partition is named twice.", nameof(partitions));
        }

        if (_handBack is not null)
        {
            throw new InvalidOperationException("This consumer has retries, which its group shares out: it has to subscribe.");
        }

        Enter(Mode.Assigned);
        _engine.Tell(new AssignCommand(all), ActorRefs.NoSender);
    }

    /// <summary>Reads these from where the group has come to or, without a group id, from where <see cref="OffsetReset"/> says.</summary>
    /// <exception cref="InvalidOperationException">It is subscribed.</exception>
    public void Assign(params IEnumerable<TopicPartition> partitions)
    {
        var start = _settings.HasGroup ? Start.Committed : PositionFinder.AfterReset(_settings.OffsetReset);
        Assign(partitions.Select(partition => new TopicPartitionStart(partition, start)));
    }

    /// <summary>Becomes a member of its group, which shares out the partitions of these topics. Topics that do not exist yet are read when they do.</summary>
    /// <exception cref="ArgumentException">No topic can have one of the names.</exception>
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
        all = _handBack is null ? all : [.. _handBack.With(all).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (Interlocked.CompareExchange(ref _mode, (int)Mode.Subscribed, (int)Mode.None) != (int)Mode.None)
        {
            throw new InvalidOperationException("This consumer was assigned partitions, or is subscribed already: another one is needed.");
        }

        if (_handBack is null)
        {
            _engine.Tell(new SubscribeCommand(all), ActorRefs.NoSender);
            return;
        }

        _handBack.PrepareAsync(all, never => _engine.Tell(never, ActorRefs.NoSender)).PipeTo(
            _engine,
            ActorRefs.NoSender,
            _ => new SubscribeCommand(all),
            error => error is ClientClosedException ? CloseCommand.Instance : new GroupFailed(error as GroupException ?? new(SessionError.Unknown, error.Message)));
    }

    /// <summary>Goes on at another place. Records that came before the task is complete may be from the old place.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned, or is being revoked: its position is not committed then.</exception>
    public Task SeekAsync(TopicPartition partition, Start start)
    {
        var done = NewDone();
        return Await(new SeekCommand(new TopicPartitionStart(partition, start), done), done.Task);
    }

    /// <inheritdoc cref="SeekAsync(TopicPartition, Start)"/>
    public Task SeekAsync(TopicPartition partition, Offset offset) => SeekAsync(partition, Start.At(offset));

    /// <summary>No record of these is given out until <see cref="Resume"/>; they stay assigned. A new assignment forgets it.</summary>
    public void Pause(params IEnumerable<TopicPartition> partitions) => SetPaused(partitions, isPaused: true);

    public void Resume(params IEnumerable<TopicPartition> partitions)
    {
        TopicPartition[] all = [.. partitions];
        SetPaused(all, isPaused: false);
        _engine.Tell(new ResumeCommand([.. all]), ActorRefs.NoSender);
    }

    /// <summary>Commits the positions after everything that was given out, the record in hand included. With
    /// <see cref="Delivery.AtMostOnce"/> there is nothing to do.</summary>
    /// <exception cref="GroupException">The group does not take them, for example because it is sharing out anew.</exception>
    public Task CommitAsync()
    {
        RequireGroup();
        if (_settings.Delivery == Delivery.AtMostOnce)
        {
            return Task.CompletedTask;
        }

        return CommitAfterHandingBackAsync(null);
    }

    /// <summary>Commits these: offsets of the next records to read.</summary>
    /// <exception cref="GroupException">The group does not take them.</exception>
    public Task CommitAsync(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        RequireGroup();
        return CommitAfterHandingBackAsync([.. offsets.Select(pair => (pair.Key, pair.Value))]);
    }

    /// <summary>Goes back to the positions that the group has: what was given out since then comes again. For after a transaction that was aborted.
    /// Partitions that are being revoked have no position afterwards.</summary>
    /// <exception cref="InvalidOperationException">It has no GroupId.</exception>
    public async Task RewindAsync()
    {
        RequireGroup();
        _board.HasLost = false;
        await Task.WhenAll(Assignment.Select(async partition =>
        {
            try
            {
                await SeekAsync(partition, Start.Committed).ConfigureAwait(false);
            }
            catch (InvalidOperationException)
            {
                // The group has taken it away meanwhile: whoever has it begins there, too.
            }
        })).ConfigureAwait(false);
    }

    /// <summary>Offset of the next record to be processed. Null: it is not assigned, or its position is still being looked for.</summary>
    public Offset? Position(TopicPartition partition) => _board.Assigned.GetValueOrDefault(partition)?.Position;

    /// <summary>Records between the position and the end, as far as its node has told. Null: not known, as while the node cannot be reached.</summary>
    public long? Lag(TopicPartition partition) => _board.Assigned.GetValueOrDefault(partition)?.Lag;

    /// <summary>Where partitions end: offsets of the next records to come. Assigned or not.</summary>
    public Task<IReadOnlyDictionary<TopicPartition, Offset>> EndOffsetsAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct = default) =>
        OffsetsAsync(partitions, OffsetSpec.Latest, ct);

    /// <summary>Where partitions begin: their first records that are still there.</summary>
    public Task<IReadOnlyDictionary<TopicPartition, Offset>> BeginningOffsetsAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct = default) =>
        OffsetsAsync(partitions, OffsetSpec.Earliest, ct);

    /// <summary>First records at or after these times. Partitions without such a record are not in the answer.</summary>
    public async Task<IReadOnlyDictionary<TopicPartition, FoundOffset>> OffsetsForTimesAsync(
        IEnumerable<KeyValuePair<TopicPartition, DateTimeOffset>> times, CancellationToken ct = default)
    {
        var found = new Dictionary<TopicPartition, FoundOffset>();
        foreach (var same in times.GroupBy(pair => pair.Value, pair => pair.Key))
        {
            foreach (var (partition, offset) in await _client.Admin.OffsetsAsync([.. same], OffsetSpec.AtTimestamp(same.Key), ct: ct).ConfigureAwait(false))
            {
                if (offset.Offset != Offset.None)
                {
                    found[partition] = offset;
                }
            }
        }

        return found;
    }

    /// <exception cref="InvalidOperationException">One is under way, or there is nothing to read: <see cref="Subscribe"/> or <c>Assign</c> comes first.</exception>
    public IAsyncEnumerator<ConsumeResult<TKey, TValue>> GetAsyncEnumerator(CancellationToken cancellationToken = default) => Enumerate(cancellationToken);

    /// <summary>Commits these, each with its metadata, for who hands records back by itself.</summary>
    internal Task CommitAsync(IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets)
    {
        var done = NewDone();
        var metadata = offsets.ToDictionary(pair => pair.Key, pair => pair.Value.Metadata);
        return Await(new CommitCommand([.. offsets.Select(pair => (pair.Key, pair.Value.Offset))], done) { Metadata = metadata }, done.Task);
    }

    /// <summary>For a transaction: the positions after everything that was given out, and as whom the group knows this consumer.</summary>
    /// <exception cref="InvalidOperationException">It has no group, or commits its positions itself.</exception>
    internal GroupProgress Progress()
    {
        RequireManualCommits();

        // The member first: partitions that are still there afterwards are those of its generation.
        var member = _board.Member;
        var positions = _board.Assigned.Values.Where(partition => !partition.IsGone && partition.HasUncounted)
            .Select(partition => (Of: partition, Position: partition.Send())).Where(each => each.Position is not null).ToArray();
        var wasLost = _board.HasLost || (_mode == (int)Mode.Subscribed && member == GroupIdentity.Nobody);
        return new GroupProgress(_settings.GroupId, _settings.InstanceId, member, [.. positions.Select(each => (each.Of.Partition, each.Position!.Value))])
        {
            IsLost = () => wasLost || Array.Exists(positions, each => each.Of.IsGone),
        };
    }

    /// <inheritdoc cref="Progress()"/>
    /// <param name="offsets">The positions.</param>
    internal GroupProgress Progress(IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        RequireManualCommits();
        var member = _board.Member;
        var wasLost = _mode == (int)Mode.Subscribed && member == GroupIdentity.Nobody;
        (TopicPartition Partition, Offset Next)[] positions = [.. offsets.Select(each => (each.Key, each.Value))];
        return new GroupProgress(_settings.GroupId, _settings.InstanceId, member, [.. positions])
        {
            IsLost = () => wasLost || Array.Exists(positions, each => !_board.Assigned.ContainsKey(each.Partition)),
        };
    }

    /// <summary>Instead of an enumeration, for those who read batches themselves, and move the positions.</summary>
    internal ChunkSource Chunks(CancellationToken ct) => new(_engine, _board, ct);

    internal ConsumerEnumerator<TKey, TValue> Enumerate(CancellationToken cancellationToken)
    {
        BeginEnumeration();
        var cursor = new RecordCursor<TKey, TValue>(_keys, _values, _handBack?.Topic);
        return new ConsumerEnumerator<TKey, TValue>(_engine, _board, cursor, _settings.Delivery, _handBack, EndEnumeration, cancellationToken);
    }

    /// <summary>An enumeration whose records have no receipts, for who hands them back by itself.</summary>
    internal ConsumerEnumerator<TKey, TValue> EnumeratePlain()
    {
        BeginEnumeration();
        return new ConsumerEnumerator<TKey, TValue>(_engine, _board, new(_keys, _values), _settings.Delivery, null, EndEnumeration, CancellationToken.None);
    }

    /// <summary>An enumeration by the batch, for transactions that commit its positions.</summary>
    /// <exception cref="InvalidOperationException">It has no group, or reads nothing, or commits its positions itself, or is being enumerated.</exception>
    internal BatchEnumerator<TKey, TValue> EnumerateBatches(CancellationToken ct)
    {
        RequireManualCommits();
        BeginEnumeration();
        return new BatchEnumerator<TKey, TValue>(_engine, _board, _settings, new RecordCursor<TKey, TValue>(_keys, _values), EndEnumeration, ct);
    }

    /// <summary>Ends the enumeration, commits where the consumer does that itself, and leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        _engine.Tell(CloseCommand.Instance, ActorRefs.NoSender);
        await _board.Ended.ConfigureAwait(false);
        if (_handBack is not null)
        {
            await _handBack.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static TaskCompletionSource NewDone() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>With nothing to hand back, the engine has the commit when this returns.</summary>
    /// <param name="offsets">Null: the positions after everything that was given out.</param>
    private async Task CommitAfterHandingBackAsync(ImmutableArray<(TopicPartition Partition, Offset Next)>? offsets)
    {
        foreach (var partition in _board.Assigned.Values)
        {
            if (_handBack is null)
            {
                if (offsets is null) partition.CountYielded();
            }
            else if (partition.LastReceipt is { } last && offsets?.Any(each => each.Partition == partition.Partition && each.Next > last.Record.Offset) != false)
            {
                await _handBack.SettleAsync(last, CancellationToken.None).ConfigureAwait(false);
                if (offsets is null) partition.MoveTo(last.Record.Offset + 1);
            }
        }

        var done = NewDone();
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
        if (_settings.CommitsItself)
        {
            throw new InvalidOperationException("This consumer commits its positions itself, whatever becomes of a transaction: set CommitMode.Manual in its options.");
        }

        if (_handBack is not null)
        {
            throw new InvalidOperationException("This consumer has retries, which are no part of a transaction: hand records back with the transaction's producer.");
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
        if (Interlocked.CompareExchange(ref _mode, (int)mode, (int)Mode.None) is var before && before != (int)Mode.None && before != (int)mode)
        {
            throw new InvalidOperationException("This consumer is subscribed: its group assigns the partitions.");
        }
    }

    private void SetPaused(IEnumerable<TopicPartition> partitions, bool isPaused)
    {
        foreach (var partition in partitions)
        {
            _board.Assigned.GetValueOrDefault(partition)?.IsPaused = isPaused;
        }
    }

    private async Task Await(IConsumerCommand command, Task done)
    {
        _engine.Tell(command, ActorRefs.NoSender);
        await Task.WhenAny(done, _board.Ended).ConfigureAwait(false);
        if (!done.IsCompleted)
        {
            throw await _board.Ended.ConfigureAwait(false) ?? new ClientClosedException("The consumer is disposed of.");
        }

        await done.ConfigureAwait(false);
    }

    private async Task<IReadOnlyDictionary<TopicPartition, Offset>> OffsetsAsync(IEnumerable<TopicPartition> partitions, OffsetSpec spec, CancellationToken ct)
    {
        var found = await _client.Admin.OffsetsAsync([.. partitions], spec with { IsolationLevel = _settings.IsolationLevel }, ct: ct).ConfigureAwait(false);
        return found.ToDictionary(pair => pair.Key, pair => pair.Value.Offset);
    }

    private enum Mode
    {
        None,
        Assigned,
        Subscribed,
    }
}
