using ActorBroker.Client.Consuming;
using ActorBroker.Client.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Processing;

/// <summary>Implements <see cref="BrokerClient.ProcessAsync"/> on top of <see cref="KeyLanes"/>: takes records from a consumer, starts
/// attempts, re-reads unbuffered records, commits, and handles revocations.</summary>
internal sealed class ProcessingActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(200);
    private readonly BrokerClient _client;
    private readonly ProcessingJob _job;
    private readonly KeyLanes _lanes;
    private readonly Dictionary<PartitionLanes, OwnedPartition> _owned = [];
    private readonly ILoggingAdapter _logging = Context.GetLogger();

    /// <summary>The wall-clock time at the monotonic clock's zero, so that later clock changes do not move retries.</summary>
    private readonly long _clockBaseMs =
        Context.System.Scheduler.Now.ToUnixTimeMilliseconds() - (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;
    private Consumer<byte[]?, byte[]?> _consumer = null!;
    private ConsumerEnumerator<byte[]?, byte[]?> _records = null!;
    private Revoke? _revoke;
    private Exception? _end;
    private long? _backoffTickAtMs;
    private bool _isPulling;
    private bool _isCommitting;

    /// <summary>False once the broker has rejected the commit metadata as too large. Committing offsets alone loses nothing.</summary>
    private bool _keepsNotes = true;

    public ProcessingActor(BrokerClient client, ProcessingJob job)
    {
        (_client, _job) = (client, job);
        _lanes = new KeyLanes(job.Concurrency, job.MaxPending, job.Settings.BufferBytes);
        On<Assigned>(assigned => LanesOf(assigned.Partition));
        On<Pulled>(OnPulled);
        On<PullTick>(_ => _isPulling = false);
        On<Attempted>(OnAttempted);
        On<ReadAgain>(OnReadAgain);
        On<ReadTick>(tick => tick.Of.IsReading = false);
        On<BackoffTick>(_ => _backoffTickAtMs = null);
        On<CommitTick>(_ => Commit());
        On<Committed>(OnCommitted);
        On<Revoke>(OnRevoke);
        On<RevokeTick>(_ => EndRevoke());
        On<Exception>(End);
        Receive<Closed>(_ => Context.Stop(Self));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long NowMs => _clockBaseMs + (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;

    /// <summary>How long a rebalance or shutdown waits for records in progress. The other half of the timeout is for the commit.</summary>
    private TimeSpan RevokeTimeout => _job.Settings.RebalanceTimeout / 2;

    protected override void PreStart()
    {
        var (self, ended) = (Self, _job.Ended.Task);
        var settings = _job.Settings with
        {
            CommitInterval = null,
            WaitsForApplication = false,
            OnCommitFound = partition =>
            {
                self.Tell(new Assigned(partition), ActorRefs.NoSender);
                return NoteOf(partition).End;
            },
            OnRevoked = revoked =>
            {
                var revoke = new Revoke(revoked, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
                self.Tell(revoke, ActorRefs.NoSender);
                return Task.WhenAny(revoke.Done.Task, ended);
            },
        };
        _consumer = new Consumer<byte[]?, byte[]?>(_client, settings, new() { Retry = _job.Retry });
        try
        {
            _consumer.Subscribe(_job.Topics);
        }
        catch (ArgumentException wrong)
        {
            End(wrong);
            return;
        }

        _records = _consumer.EnumeratePlain();
        Timers.StartPeriodicTimer(new CommitTick(), new CommitTick(), _job.Settings.CommitInterval!.Value);
        Advance();
    }

    /// <summary>An unexpected exception stops processing, because the tracked progress may be wrong.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        _end = reason;
        PostStop();
    }

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop()
    {
        foreach (var partition in _lanes.Partitions.ToArray()) Close(partition);
        _job.Ended.TrySetException(_end ?? new ClientClosedException("The client has ended with its actor system."));
        Dispose();
    }

    public void Dispose() => _consumer?.DisposeAsync().AsTask().PipeTo(ActorRefs.Nobody);

    private static ProgressNote NoteOf(AssignedPartition partition) =>
        ProgressNote.Read(partition.FoundCommit!.Offset, partition.FoundCommit.Metadata);

    private void On<T>(Action<T> handle) => Receive<T>(message =>
    {
        handle(message);
        Advance();
    });

    /// <summary>Does all that can be done now.</summary>
    private void Advance()
    {
        if (_revoke is { } revoke && LanesOf(revoke).All(partition => partition.Running == 0)) EndRevoke();
        if (_end is not null) return;
        _lanes.ResumeDue(NowMs);
        do
        {
            while (_lanes.Begin() is { } lane) Begin(lane);
        }
        while (Pull());

        RefillLanes();
        if (_lanes.NextDueMs is { } dueMs && (_backoffTickAtMs is null || dueMs < _backoffTickAtMs))
        {
            _backoffTickAtMs = dueMs;
            Timers.StartSingleTimer(
                new BackoffTick(), new BackoffTick(),
                TimeSpan.FromMilliseconds(Math.Clamp(dueMs - NowMs, 1, TimeSpan.MillisecondsPerHour)));
        }
    }

    // ---- reading

    /// <returns>True if a record was available at once.</returns>
    private bool Pull()
    {
        if (_isPulling || !_lanes.WantsMore) return false;
        Task<bool> later;
        try
        {
            var next = _records.MoveNextAsync();
            if (next.IsCompletedSuccessfully)
            {
                OnPulled(Outcome(next.Result));
                return _end is null;
            }

            later = next.AsTask();
        }
        catch (BrokerException failure)
        {
            later = Task.FromException<bool>(failure);
        }

        _isPulling = true;
        later.PipeTo(Self, Self, Outcome, error => new Pulled(null, null, error));
        return false;
    }

    private Pulled Outcome(bool hasRecord) =>
        hasRecord
            ? new Pulled(_records.Current, _records.CurrentOf, null)
            : new Pulled(null, null, new ClientClosedException("The consumer is disposed."));

    private void OnPulled(Pulled pulled)
    {
        if (pulled.Error is { } error)
        {
            if (TryRecover(error)) Timers.StartSingleTimer(new PullTick(), new PullTick(), RetryBackoff);
            return;
        }

        _isPulling = false;
        if (pulled is not { Record: { } record, Of: { IsGone: false } of }) return;
        var partition = LanesOf(of);
        if (record.Offset < partition.ReadEnd)
        {
            _logging.Warning(
                "{0} restarted at offset {1}: unprocessed records before offset {2} are gone", of.Partition, record.Offset,
                partition.ReadEnd);
            Close(partition);
            partition = Open(of.Partition, ProgressNote.Of(record.Offset, []));
        }

        _lanes.Add(partition, record);
    }

    private PartitionLanes LanesOf(AssignedPartition partition) =>
        _lanes.Find(partition.Partition) ?? Open(partition.Partition, NoteOf(partition));

    private PartitionLanes Open(TopicPartition partition, ProgressNote note)
    {
        var delayMaxMs = (long)(_consumer.Forwarder?.Retries?.DelayMax.TotalMilliseconds ?? 0);
        var opened = _lanes.Open(partition, note, NowMs + delayMaxMs);
        _owned[opened] = new OwnedPartition(
            new PartitionBatches(_client.Admin, partition) { IsolationLevel = _job.Settings.IsolationLevel });
        return opened;
    }

    private void RefillLanes()
    {
        foreach (var (partition, owned) in _owned)
        {
            if (!_lanes.HasRoom || partition.IsHalted || partition.NeedRefill.Count == 0 || owned.IsReading) continue;
            owned.IsReading = true;
            var from = partition.NeedRefill.Min(lane => lane.UnbufferedFrom);
            _client.Admin.ReadRecordsAsync(owned.Batches, from, owned.Ended.Token).PipeTo(
                Self, Self, read => new ReadAgain(partition, from, read.End, read.Records, null),
                error => new ReadAgain(partition, from, from, [], error));
        }
    }

    private void OnReadAgain(ReadAgain read)
    {
        if (_end is not null || !_owned.TryGetValue(read.Of, out var owned)) return;
        if (read.End > read.From)
        {
            owned.IsReading = false;
            _lanes.Refill(read.Of, read.From, read.End, read.Records);
        }
        else if (read.Error is null or OffsetOutOfRangeException || TryRecover(read.Error))
        {
            // A new leader's high watermark may still lag. If the partition was reset, the consumer detects that.
            Timers.StartSingleTimer(new ReadTick(owned), new ReadTick(owned), RetryBackoff);
        }
    }

    /// <returns>False if the error is fatal, and processing has ended.</returns>
    private bool TryRecover(Exception error)
    {
        if (error is not BrokerException { IsRetriable: true } || error is BrokerUnavailableException { WasNeverAvailable: true })
        {
            End(error);
            return false;
        }

        // The client logs that one itself.
        if (error is not BrokerUnavailableException) _logging.Warning("Reading is interrupted: {0}", error.Message);
        return true;
    }

    // ---- attempts

    private void Begin(KeyLane lane) =>
        _job.Attempt(lane.Held.Peek().Record, lane.Failures, _consumer.Forwarder, _owned[lane.Partition].Ended.Token)
        .PipeTo(Self, Self, delay => new Attempted(lane, delay, null), error => new Attempted(lane, null, error));

    private void OnAttempted(Attempted attempted)
    {
        var (lane, delay, error) = attempted;
        if (error is not null)
        {
            _lanes.Interrupted(lane);
            if (!lane.Partition.IsClosed) End(error);
        }
        else if (delay is { } after)
        {
            _lanes.Failed(lane, NowMs + (long)after.TotalMilliseconds);
        }
        else
        {
            _lanes.Done(lane);
        }
    }

    // ---- commits

    private void Commit()
    {
        if (_isCommitting) return;
        var commits = CommitsOf(_lanes.Partitions).Where(each => each.Value != _owned[each.Key].Committed).ToDictionary();
        if (commits.Count == 0) return;
        _isCommitting = true;
        Send(commits).PipeTo(Self, Self, () => new Committed(commits, null), error => new Committed(commits, error));
    }

    private Dictionary<PartitionLanes, CommittedOffset> CommitsOf(IEnumerable<PartitionLanes> partitions) => partitions
        .Select(partition => (Of: partition, Note: partition.Progress(PositionOf(partition))))
        .ToDictionary(each => each.Of, each => new CommittedOffset(each.Note.Position, LeaderEpoch.None, each.Note.Write()));

    /// <summary>The consumer's position is past the records taken from it, and past offsets without a record, such as markers and delayed
    /// records. During a revocation it may be past a record that was dropped here, so it is not used.</summary>
    private Offset PositionOf(PartitionLanes partition) =>
        _consumer.Shared.Assigned.GetValueOrDefault(partition.Partition) is { IsGone: false, Position: { } position }
            ? position
            : Offset.None;

    private Task Send(Dictionary<PartitionLanes, CommittedOffset> commits) => _consumer.CommitAsync(commits.ToDictionary(
        each => each.Key.Partition, each => _keepsNotes ? each.Value : each.Value with { Metadata = "" }));

    private void OnCommitted(Committed committed)
    {
        _isCommitting = false;
        if (committed.Error is null)
        {
            foreach (var (partition, commit) in committed.Commits) _owned.GetValueOrDefault(partition)?.Committed = commit;
            return;
        }

        _logging.Warning("Offsets of group {0} were not committed: {1}", _job.Settings.GroupId, committed.Error.Message);
        _keepsNotes &= committed.Error is not BrokerException { Error: SessionError.MetadataTooLarge };
    }

    // ---- revocation

    private IEnumerable<PartitionLanes> LanesOf(Revoke revoke) => revoke.Revoked.Partitions.Select(_lanes.Find).OfType<PartitionLanes>();

    /// <summary>Delays the rebalance for a limited time, because the next owner must not start a key whose record is still in progress
    /// here.</summary>
    private void OnRevoke(Revoke revoke)
    {
        _revoke = revoke;
        foreach (var partition in LanesOf(revoke)) partition.IsHalted = true;
        if (revoke.Revoked.AreLost) EndRevoke();
        else Timers.StartSingleTimer(new RevokeTick(), new RevokeTick(), RevokeTimeout);
    }

    private void EndRevoke()
    {
        if (_revoke is not { } revoke) return;
        _revoke = null;
        Timers.Cancel(new RevokeTick());
        PartitionLanes[] partitions = [.. LanesOf(revoke)];
        var commits = revoke.Revoked.AreLost ? [] : CommitsOf(partitions);
        foreach (var partition in partitions)
        {
            if (partition.Running > 0 && !revoke.Revoked.AreLost)
            {
                _logging.Warning(
                    "{0} is released while {1} of its records are still being processed, after {2}", partition.Partition, partition.Running,
                    RevokeTimeout);
            }

            Close(partition);
        }

        CompleteRevokeAsync(Send(commits), revoke).PipeTo(Self, Self, failure: error => new Committed(commits, error));

        static async Task CompleteRevokeAsync(Task commit, Revoke revoke)
        {
            try
            {
                await commit.ConfigureAwait(false);
            }
            finally
            {
                revoke.Done.SetResult();
            }
        }
    }

    private void Close(PartitionLanes partition)
    {
        _lanes.Close(partition);
        _owned.Remove(partition, out var owned);
        owned!.Interrupt();
    }

    /// <summary>Closes the consumer, which revokes all partitions as a rebalance does.</summary>
    private void End(Exception why)
    {
        if (_end is not null) return;
        _end = why;
        foreach (var owned in _owned.Values) owned.Interrupt();
        _consumer.DisposeAsync().AsTask().PipeTo(Self, Self, () => new Closed(), _ => new Closed());
    }

    /// <summary>A partition's resources while this consumer owns it.</summary>
    private sealed class OwnedPartition(PartitionBatches batches)
    {
        public PartitionBatches Batches => batches;

        public CancellationTokenSource Ended { get; } = new();

        public CommittedOffset? Committed { get; set; }

        public bool IsReading { get; set; }

        /// <summary>Cancels asynchronously, so that the application's token callbacks do not run in the actor.</summary>
        public void Interrupt() => Ended.CancelAsync().PipeTo(ActorRefs.Nobody);
    }

    private sealed record Assigned(AssignedPartition Partition);

    private sealed record Pulled(RawRecord? Record, AssignedPartition? Of, Exception? Error) : IDeadLetterSuppression;

    private sealed record Attempted(KeyLane Lane, TimeSpan? Delay, Exception? Error) : IDeadLetterSuppression;

    private sealed record ReadAgain(PartitionLanes Of, Offset From, Offset End, IReadOnlyList<RawRecord> Records, Exception? Error)
        : IDeadLetterSuppression;

    private sealed record Committed(Dictionary<PartitionLanes, CommittedOffset> Commits, Exception? Error) : IDeadLetterSuppression;

    private sealed record Revoke(PartitionsRevoked Revoked, TaskCompletionSource Done);

    private sealed record ReadTick(OwnedPartition Of);

    private sealed record PullTick;

    private sealed record BackoffTick;

    private sealed record CommitTick;

    private sealed record RevokeTick;

    private sealed record Closed;
}
