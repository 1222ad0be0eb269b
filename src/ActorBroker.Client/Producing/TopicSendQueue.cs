using ActorBroker.Client.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <summary>A producer's state for one topic: its partition buffers, and the sends that wait for metadata or buffer space, in call
/// order.</summary>
/// <remarks>Thread-safe. While one send waits, all later sends to the topic queue behind it.</remarks>
internal sealed class TopicSendQueue<TKey, TValue>(string topic, RecordSender<TKey, TValue> sender)
{
    /// <summary>A send fails once brokers have reported for this long that its topic or partition does not exist. Other retriable errors
    /// are retried until max-block expires.</summary>
    private static readonly TimeSpan UnknownTimeMax = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Queue<Waiting> _waiting = [];
    private readonly ProducerShared _shared = sender.Shared;
    private Known _known = Known.Nothing;
    private Waiting? _newest;
    private Unavailable? _unavailable;    // used only by the serving loop
    private int _count;

    public string Topic => topic;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>One slot per partition; empty if the topic is unknown.</summary>
    public PartitionBuffer?[] Buffers => Current().Buffers;

    /// <summary><see cref="Buffers"/>, and the routing from the same metadata.</summary>
    public (PartitionBuffer?[] Buffers, KeyRouting Routing) Layout => Current().Layout;

    public RoutingBarrier Barrier { get; } = new();

    /// <param name="buffers">A value of <see cref="Buffers"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">There is no such partition.</exception>
    public PartitionBuffer BufferOf(PartitionBuffer?[] buffers, int partition)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(partition);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(partition, buffers.Length);
        return buffers[partition] ??= _shared.Accumulator.BufferOf(new TopicPartition(topic, partition));
    }

    /// <param name="preparation">What the serializers wait for; null if they are ready.</param>
    public void Enqueue(in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, Task? preparation, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            outcome.Fail(new OperationCanceledException(ct));
            return;
        }

        if (!_shared.TryBeginWaiting())
        {
            outcome.Fail(
                new BrokerException(
                    SessionError.Overloaded, $"{_shared.Settings.MaxWaiting} sends of the producer wait already (max-waiting)."));
            return;
        }

        var waiting = new Waiting(record, outcome, _shared.Accumulator.Now() + _shared.Settings.MaxBlock, ct) { Preparation = preparation };
        bool mustServe;
        lock (_gate)
        {
            _waiting.Enqueue(waiting);
            _newest = waiting;
            mustServe = _waiting.Count == 1;
            Volatile.Write(ref _count, _waiting.Count);
        }

        waiting.WatchCancellation();
        if (mustServe)
        {
            _ = ServeAll();   // ends by itself, and never fails
        }
    }

    public Task WhenEmptied()
    {
        lock (_gate)
        {
            return _waiting.Count == 0 ? Task.CompletedTask : _newest!.Served.Task;
        }
    }

    private async Task ServeAll()
    {
        Waiting? first;
        lock (_gate)
        {
            first = _waiting.Peek();
        }

        while (first is not null)
        {
            await Serve(first).ConfigureAwait(false);
            var served = first;
            lock (_gate)
            {
                _waiting.Dequeue();
                _waiting.TryPeek(out first);
                Volatile.Write(ref _count, _waiting.Count);
            }

            served.End();    // after the dequeue, so that a send which follows a flush does not queue behind this one
            _shared.EndWaiting();
        }
    }

    private async Task Serve(Waiting waiting)
    {
        if (!waiting.TryClaim())
        {
            return;
        }

        // The token that cancelled the previous send may not have run this send's callback yet.
        if (waiting.Cancelled.IsCancellationRequested)
        {
            waiting.Outcome.Fail(new OperationCanceledException(waiting.Cancelled));
            return;
        }

        // If no broker has ever responded and a send has failed for that reason, the sends that were queued at that time fail too, instead
        // of each waiting for the full timeout.
        if (_unavailable is { } unavailable && waiting.Deadline <= unavailable.ForDeadlinesUpTo)
        {
            waiting.Outcome.Fail(unavailable.Error);
            return;
        }

        var taken = 0L;
        if (waiting.IsPrepared && sender.TryAccept(this, waiting.Record, waiting.Outcome, ref taken, out _) == Acceptance.Done)
        {
            return;
        }

        var left = waiting.Deadline - _shared.Accumulator.Now();
        using var timeout = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, _shared.Cluster.Clock);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(waiting.Cancelled, _shared.Aborted, timeout.Token);
        try
        {
            await Accept(waiting, any.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            waiting.Outcome.Fail(waiting.Cancelled.IsCancellationRequested ? new OperationCanceledException(waiting.Cancelled)
                : _shared.Aborted.IsCancellationRequested ? ProducerShared.Closed()
                : !waiting.IsPrepared ? new BrokerTimeoutException(
                    $"The serializer for topic {topic} was not ready within {_shared.Settings.MaxBlock} (max-block).")
                : waiting.TopicError is { } last ? new BrokerTimeoutException(
                    $"Topic {topic} did not become available within {_shared.Settings.MaxBlock} (max-block): {last}.", last)
                : new BrokerTimeoutException(
                    $"A record for topic {topic} found no room within {_shared.Settings.MaxBlock} (max-block): "
                        + $"{_shared.Accumulator.Budget.Taken} of {_shared.Settings.BufferBytes} bytes are taken, "
                    + $"and the topic "
                    + $"{(Buffers.Length == 0 ? "is not known" : $"has {MessageFormat.Count(Buffers.Length, "partition")}")}."));
        }
        catch (BrokerUnavailableException never) when (never.WasNeverAvailable)
        {
            _unavailable = new Unavailable(never, _shared.Accumulator.Now() + _shared.Settings.MaxBlock);
            waiting.Outcome.Fail(never);
        }
        catch (Exception error)
        {
            // Any other error becomes the outcome, because only the caller can handle it.
            waiting.Outcome.Fail(error);
        }
    }

    private async Task Accept(Waiting waiting, CancellationToken ct)
    {
        var taken = 0L;
        TimeSpan? unknownSince = null;
        await (waiting.Preparation ?? Task.CompletedTask).WaitAsync(ct).ConfigureAwait(false);
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            var acceptance = sender.TryAccept(this, waiting.Record, waiting.Outcome, ref taken, out var bytes);
            if (acceptance == Acceptance.Done)
            {
                return;
            }

            if (acceptance == Acceptance.NeedsRoom)
            {
                await _shared.Accumulator.Budget.TakeAsync(bytes, ct).ConfigureAwait(false);
                taken = bytes;
                continue;
            }

            if (acceptance == Acceptance.NeedsFlush)
            {
                await Barrier.ChangeAsync(Layout.Routing, () => _shared.AskEngineAsync(done => new FlushProducer(done, topic), ct))
                    .ConfigureAwait(false);
                continue;
            }

            try
            {
                unknownSince = await RefreshMetadata(waiting, unknownSince, ct).ConfigureAwait(false);
            }
            catch (BrokerException outage) when (_shared.Settings.WaitsThroughOutages
                && outage is BrokerTimeoutException or BrokerUnavailableException { WasNeverAvailable: false })
            {
                unknownSince = null;    // the client logs the outage
            }
        }
    }

    /// <returns>Since when the topic or partition is reported not to exist; null after a retriable error.</returns>
    private async Task<TimeSpan?> RefreshMetadata(Waiting waiting, TimeSpan? unknownSince, CancellationToken ct)
    {
        var partition = waiting.Record.Partition;
        var newerThan = _shared.Cluster.View.Topics.ContainsKey(topic) ? Volatile.Read(ref _known).ViewNumber : -1;
        var view = await _shared.Cluster.RefreshAsync([topic], _shared.Settings.CreatesTopics, newerThan, ct).ConfigureAwait(false);
        var error = view.Topics.TryGetValue(topic, out var found) ? found.Error : SessionError.UnknownTopicOrPartition;
        var isHere = error == SessionError.None && found!.Partitions.Length > (partition ?? 0);
        var isFailure = error is not (SessionError.None or SessionError.UnknownTopicOrPartition);
        waiting.TopicError = isFailure ? error : null;
        if (isFailure && SessionErrors.IsRetriable(error))
        {
            return null;
        }

        if (isFailure || (!isHere && _shared.Accumulator.Now() - unknownSince > UnknownTimeMax))
        {
            var why = Wire.KafkaErrors.OfTopic(error, "Write on it, and Create if it does not exist yet");
            throw error is SessionError.None or SessionError.UnknownTopicOrPartition
                ? new UnknownTopicOrPartitionException(
                    $"There is no {(partition is { } number && error == SessionError.None ? $"partition {number} of topic" : "topic")} "
                        + $"{topic}.")
                : SessionErrors.ToException(error, $"Topic {topic} cannot be written to: {error}{(why is null ? "" : $", {why}")}.");
        }

        return unknownSince ?? _shared.Accumulator.Now();
    }

    /// <summary>Returns the buffers for the current metadata.</summary>
    private Known Current()
    {
        var view = _shared.Cluster.View;
        var known = Volatile.Read(ref _known);
        if (known.ViewNumber == view.Number)
        {
            return known;
        }

        // A topic that is missing from the metadata gets no buffers, so the next send requests its metadata again.
        var count = view.Topics.TryGetValue(topic, out var found) && found.Error == SessionError.None && !found.Partitions.IsDefault
            ? found.Partitions.Length
            : 0;
        var buffers = known.Buffers.Length == count ? known.Buffers : new PartitionBuffer?[count];
        known = new Known(view.Number, buffers, KeyRouting.Of(view, topic));
        Volatile.Write(ref _known, known);
        return known;
    }

    private sealed record Unavailable(BrokerUnavailableException Error, TimeSpan ForDeadlinesUpTo);

    private sealed record Known(long ViewNumber, PartitionBuffer?[] Buffers, KeyRouting Routing)
    {
        public static readonly Known Nothing = new(ClusterView.Empty.Number, [], KeyRouting.Free);

        public (PartitionBuffer?[], KeyRouting) Layout => (Buffers, Routing);
    }

    private sealed class Waiting(
        in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, TimeSpan deadline, CancellationToken cancelled)
    {
        private CancellationTokenRegistration _registration;
        private int _isTaken;

        public ProducerRecord<TKey, TValue> Record { get; } = record;

        public ISendOutcome Outcome { get; } = outcome;

        public TimeSpan Deadline { get; } = deadline;

        public CancellationToken Cancelled { get; } = cancelled;

        public Task? Preparation { get; init; }

        public bool IsPrepared => Preparation is null or { IsCompletedSuccessfully: true };

        /// <summary>The error in the topic's latest metadata.</summary>
        public SessionError? TopicError { get; set; }

        public TaskCompletionSource Served { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Fails a queued send as soon as it is cancelled. Its entry stays in the queue.</summary>
        public void WatchCancellation()
        {
            if (Cancelled.CanBeCanceled)
            {
                _registration = Cancelled.UnsafeRegister(
                    static state =>
                    {
                        var waiting = (Waiting)state!;
                        if (waiting.TryClaim())
                        {
                            waiting.Outcome.Fail(new OperationCanceledException(waiting.Cancelled));
                        }
                    },
                    this);
            }
        }

        /// <summary>Claims the send, either to process it or to cancel it. Returns false if it has already been claimed.</summary>
        public bool TryClaim() => Interlocked.Exchange(ref _isTaken, 1) == 0;

        public void End()
        {
            _registration.Dispose();
            Served.TrySetResult();
        }
    }
}
