using ActorBroker.Client.Consuming;
using ActorBroker.Client.Groups;
using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Processing;

/// <summary>Implements <see cref="BrokerClient.ProcessAsync"/> on top of <see cref="KeyScheduler"/>, which has a queue for each key:
/// takes records from a consumer, starts attempts, re-reads unbuffered records, commits, and handles revocations.</summary>
internal sealed class ProcessingActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(200);
    private readonly BrokerClient _client;
    private readonly ProcessingJob _job;
    private readonly KeyScheduler _scheduler;
    private readonly Dictionary<PartitionKeyQueues, OwnedPartition> _owned = [];
    private readonly ILoggingAdapter _logging = Context.GetLogger();

    /// <summary>The wall-clock time at the monotonic clock's zero, so that later clock changes do not move retries.</summary>
    private readonly long _clockBaseMs =
        Context.System.Scheduler.Now.ToUnixTimeMilliseconds() - (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;
    private Consumer<byte[]?, byte[]?> _consumer = null!;
    private ConsumerEnumerator<byte[]?, byte[]?> _records = null!;
    private Revoke? _revoke;
    private Exception? _end;

    /// <summary>The commit of the revocation that ends processing.</summary>
    private Task _lastCommit = Task.CompletedTask;
    private long? _backoffTickAtMs;
    private bool _isPulling;
    private bool _isCommitting;

    /// <summary>False once the broker has rejected the commit metadata as too large. Committing offsets alone loses nothing.</summary>
    private bool _commitsMetadata = true;

    public ProcessingActor(BrokerClient client, ProcessingJob job)
    {
        (_client, _job) = (client, job);
        _scheduler = new KeyScheduler(job.Concurrency, job.MaxPending, job.Settings.BufferBytes);
        On<Assigned>(assigned => QueuesOf(assigned.Partition));
        On<RecordPulled>(OnPulled);
        On<PullTick>(_ => _isPulling = false);
        On<AttemptEnded>(OnAttempted);
        On<RecordsReread>(OnReadAgain);
        On<ReadTick>(tick => tick.Of.IsReading = false);
        On<BackoffTick>(_ => _backoffTickAtMs = null);
        On<CommitTick>(_ => Commit());
        On<Committed>(OnCommitted);
        On<Revoke>(OnRevoke);
        On<RevokeTick>(_ => EndRevoke());
        On<Exception>(End);
        Receive<Closed>(_ => OnClosed());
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
                return CommittedProgressOf(partition).End;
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
        foreach (var partition in _scheduler.Partitions.ToArray()) Close(partition);
        _job.Ended.TrySetException(_end ?? new ClientClosedException("The client has ended with its actor system."));
        Dispose();
    }

    public void Dispose() => _consumer?.DisposeAsync().AsTask().PipeTo(ActorRefs.Nobody);

    private static KeyProgress CommittedProgressOf(AssignedPartition partition) =>
        KeyProgress.Read(partition.FoundCommit!.Offset, partition.FoundCommit.Metadata);

    private void On<T>(Action<T> handle) => Receive<T>(message =>
    {
        handle(message);
        Advance();
    });

    /// <summary>Makes all the progress that is possible without waiting.</summary>
    private void Advance()
    {
        if (_revoke is { } revoke && QueuesOf(revoke).All(partition => partition.Running == 0)) EndRevoke();
        if (_end is not null) return;
        _scheduler.ResumeDue(NowMs);
        do
        {
            while (_scheduler.Begin() is { } queue) Begin(queue);
        }
        while (Pull());

        RefillQueues();
        if (_scheduler.NextDueMs is { } dueMs && (_backoffTickAtMs is null || dueMs < _backoffTickAtMs))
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
        if (_isPulling || !_scheduler.WantsMore) return false;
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
        later.PipeTo(Self, Self, Outcome, error => new RecordPulled(null, null, error));
        return false;
    }

    private RecordPulled Outcome(bool hasRecord) =>
        hasRecord
            ? new RecordPulled(_records.Current, _records.CurrentOf, null)
            : new RecordPulled(null, null, new ClientClosedException("The consumer is disposed."));

    private void OnPulled(RecordPulled pulled)
    {
        if (pulled.Error is { } error)
        {
            if (TryRecover(error)) Timers.StartSingleTimer(new PullTick(), new PullTick(), RetryBackoff);
            return;
        }

        _isPulling = false;
        if (pulled is not { Record: { } record, Of: { IsRevoked: false } of }) return;
        var partition = QueuesOf(of);
        if (record.Offset < partition.ReadEnd)
        {
            _logging.Warning(
                "{0} restarted at offset {1}: unprocessed records before offset {2} are gone", of.Partition, record.Offset,
                partition.ReadEnd);
            Close(partition);
            partition = Open(of, KeyProgress.Of(record.Offset, []));
        }

        _scheduler.Add(partition, record);
    }

    private PartitionKeyQueues QueuesOf(AssignedPartition partition) =>
        _scheduler.Find(partition.Partition) ?? Open(partition, CommittedProgressOf(partition));

    private PartitionKeyQueues Open(AssignedPartition partition, KeyProgress progress)
    {
        var delayMaxMs = (long)(_consumer.Forwarder?.Retries?.DelayMax.TotalMilliseconds ?? 0);
        var opened = _scheduler.Open(partition.Partition, progress, NowMs + delayMaxMs);
        _owned[opened] = new OwnedPartition(new PartitionBatches(_client.Admin, partition.Partition)
        {
            IsolationLevel = _job.Settings.IsolationLevel,
            TopicId = partition.TopicId,
        });
        return opened;
    }

    private void RefillQueues()
    {
        foreach (var (partition, owned) in _owned)
        {
            if (!_scheduler.HasRoom || partition.IsHalted || partition.NeedRefill.Count == 0 || owned.IsReading) continue;
            owned.IsReading = true;
            var from = partition.NeedRefill.Min(queue => queue.UnbufferedFrom);
            _client.Admin.ReadRecordsAsync(owned.Batches, from, owned.Ended.Token).PipeTo(
                Self, Self, read => new RecordsReread(partition, from, read.End, read.Records, null),
                error => new RecordsReread(partition, from, from, [], error));
        }
    }

    private void OnReadAgain(RecordsReread read)
    {
        if (_end is not null || !_owned.TryGetValue(read.Of, out var owned)) return;
        if (read.End > read.From)
        {
            owned.IsReading = false;
            _scheduler.Refill(read.Of, read.From, read.End, read.Records);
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

        // The client logs this error itself.
        if (error is not BrokerUnavailableException) _logging.Warning("Reading is interrupted: {0}", error.Message);
        return true;
    }

    // ---- attempts

    private void Begin(KeyQueue queue) =>
        _job.Attempt(queue.Buffered.Peek().Record, queue.Failures, _consumer.Forwarder, _owned[queue.Partition].Ended.Token)
        .PipeTo(Self, Self, delay => new AttemptEnded(queue, delay, null), error => new AttemptEnded(queue, null, error));

    private void OnAttempted(AttemptEnded attempted)
    {
        var (queue, delay, error) = attempted;
        if (error is not null)
        {
            _scheduler.Interrupted(queue);
            if (!queue.Partition.IsClosed) End(error);
        }
        else if (delay is { } after)
        {
            _scheduler.Failed(queue, NowMs + (long)after.TotalMilliseconds);
        }
        else
        {
            _scheduler.Done(queue);
        }
    }

    // ---- commits

    private void Commit()
    {
        if (_isCommitting) return;
        var commits = CommitsOf(_scheduler.Partitions).Where(each => each.Value != _owned[each.Key].Committed).ToDictionary();
        if (commits.Count == 0) return;
        _isCommitting = true;
        Send(commits).PipeTo(Self, Self, () => new Committed(commits, null), error => new Committed(commits, error));
    }

    private Dictionary<PartitionKeyQueues, CommittedOffset> CommitsOf(IEnumerable<PartitionKeyQueues> partitions) => partitions
        .Select(partition => (Of: partition, Note: partition.Progress(PositionOf(partition))))
        .ToDictionary(each => each.Of, each => new CommittedOffset(each.Note.Position, LeaderEpoch.None, each.Note.Write()));

    /// <summary>Returns the consumer's position, which lets a commit advance over offsets without a deliverable record, such as markers and
    /// delayed records. Returns <c>Offset.None</c> during a revocation, because the position may then be past a record that this actor has
    /// dropped.</summary>
    private Offset PositionOf(PartitionKeyQueues partition) =>
        _consumer.Shared.Assigned.GetValueOrDefault(partition.Partition) is { IsRevoked: false, Position: { } position }
            ? position
            : Offset.None;

    private Task Send(Dictionary<PartitionKeyQueues, CommittedOffset> commits) => _consumer.CommitAsync(commits.ToDictionary(
        each => each.Key.Partition, each => _commitsMetadata ? each.Value : each.Value with { Metadata = "" }));

    private void OnCommitted(Committed committed)
    {
        _isCommitting = false;
        if (committed.Error is null)
        {
            foreach (var (partition, commit) in committed.Commits) _owned.GetValueOrDefault(partition)?.Committed = commit;
            return;
        }

        _logging.Warning("Offsets of group {0} were not committed: {1}", _job.Settings.GroupId, committed.Error.Message);
        _commitsMetadata &= committed.Error is not BrokerException { Error: SessionError.MetadataTooLarge };
    }

    // ---- revocation

    private IEnumerable<PartitionKeyQueues> QueuesOf(Revoke revoke) =>
        revoke.Revoked.Partitions.Select(_scheduler.Find).OfType<PartitionKeyQueues>();

    /// <summary>Delays the rebalance for a limited time, because the next owner must not start a key whose record is still in progress
    /// here.</summary>
    private void OnRevoke(Revoke revoke)
    {
        _revoke = revoke;
        foreach (var partition in QueuesOf(revoke)) partition.IsHalted = true;
        if (revoke.Revoked.AreLost) EndRevoke();
        else Timers.StartSingleTimer(new RevokeTick(), new RevokeTick(), RevokeTimeout);
    }

    private void EndRevoke()
    {
        if (_revoke is not { } revoke) return;
        _revoke = null;
        Timers.Cancel(new RevokeTick());
        PartitionKeyQueues[] partitions = [.. QueuesOf(revoke)];
        var progress = CommitsOf(partitions);
        var isUncommitted = progress.Any(each => each.Value != _owned[each.Key].Committed);
        var commits = revoke.Revoked.AreLost ? [] : progress;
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

        var sent = Send(commits);
        if (_end is not null && isUncommitted)
        {
            _lastCommit = revoke.Revoked.AreLost
                ? Task.FromException(new GroupException(
                    SessionError.UnknownMember, $"Group {_job.Settings.GroupId} removed this member before its last commit."))
                : sent;
        }

        CompleteRevokeAsync(sent, revoke).PipeTo(Self, Self, failure: error => new Committed(commits, error));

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

    private void Close(PartitionKeyQueues partition)
    {
        _scheduler.Close(partition);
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

    /// <summary>A cancellation counts as a graceful stop only if the finished records are committed.</summary>
    private void OnClosed()
    {
        if (_end is OperationCanceledException && _lastCommit.Exception?.InnerException is { } failure)
        {
            _end = failure;
        }

        Context.Stop(Self);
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

    private sealed record RecordPulled(RawRecord? Record, AssignedPartition? Of, Exception? Error) : IDeadLetterSuppression;

    private sealed record AttemptEnded(KeyQueue Queue, TimeSpan? Delay, Exception? Error) : IDeadLetterSuppression;

    private sealed record RecordsReread(PartitionKeyQueues Of, Offset From, Offset End, IReadOnlyList<RawRecord> Records, Exception? Error)
        : IDeadLetterSuppression;

    private sealed record Committed(Dictionary<PartitionKeyQueues, CommittedOffset> Commits, Exception? Error) : IDeadLetterSuppression;

    private sealed record Revoke(PartitionsRevoked Revoked, TaskCompletionSource Done);

    private sealed record ReadTick(OwnedPartition Of);

    private sealed record PullTick;

    private sealed record BackoffTick;

    private sealed record CommitTick;

    private sealed record RevokeTick;

    private sealed record Closed;
}
