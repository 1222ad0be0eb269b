using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Implements one <see cref="Consumer{TKey, TValue}"/>: owns its partitions, fetch streams, positions, group membership and
/// commits.</summary>
/// <remarks>A link is the session with one node, and carries a fetch stream for each partition that is read there. The application takes
/// the fetched batches as chunks, each of one partition, <c>chunk.Of</c>.</remarks>
internal sealed class ConsumerEngineActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan CommitRetryBackoff = TimeSpan.FromMilliseconds(20);
    private readonly ConsumerSharedState _shared;
    private readonly ClusterAccess _cluster;
    private readonly ConsumerSettings _settings;
    private readonly StartOffsetResolver _resolver;
    private readonly CommitQueue _commits;
    private readonly ChunkDispatcher _dispatcher;
    private readonly GroupMemberHandle _group;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly CancellationTokenSource _ended = new();
    private StreamTable _streams = null!;
    private PartitionTable _partitions = null!;
    private GroupException? _groupError;
    private Revocation? _revocation;
    private TimeSpan _commitBackoff;
    private int _runningCallbacks;
    private bool _isClosing;

    public ConsumerEngineActor(ConsumerSharedState shared, ClusterAccess cluster, BrokerAdmin admin, ConsumerSettings settings)
    {
        _shared = shared;
        _cluster = cluster;
        _settings = settings;
        _resolver = new StartOffsetResolver(cluster, admin, settings, shared.Topics);
        _commits = new CommitQueue(cluster, settings, shared, Self, _ended.Token);
        _group = new GroupMemberHandle(cluster, settings, shared, Context);
        var readyQueue = new ReadyPartitionQueue();
        _dispatcher = new ChunkDispatcher(readyQueue);
        ReadyQueue = readyQueue;
        Receive<TakeCommand>(OnTake);
        Receive<BatchesRead>(OnBatches);
        Receive<StreamEnded>(OnStreamEnded);
        Receive<EndEnumeration>(OnEndEnumeration);
        Receive<IConsumerCommand>(OnCommand);
        Receive<LinkOpened>(opened => _streams.OnLinkOpened(opened, _partitions.All));
        Receive<LinkClosed>(closed => _streams.OnLinkClosed(closed, _partitions.All));
        Receive<MetadataRefreshed>(OnMetadataRefreshed);
        Receive<RefreshTick>(_ => _streams.OnRefreshTick(_partitions.All));
        Receive<RelinkTick>(tick => _streams.OnRelink(tick, _partitions.All));
        Receive<ReopenTick>(tick => _streams.Open(tick.Partition));
        Receive<PositionsFound>(OnPositionsFound);
        Receive<ResolveTick>(_ => _partitions.Resolve());
        Receive<CommitDone>(OnCommitDone);
        Receive<CommitRetryTick>(_ => _commits.Retry());
        Receive<CommitTick>(_ => OnCommitTick());
        Receive<ServeTick>(_ => Serve());
        Receive<AssignedByGroup>(OnAssignedByGroup);
        Receive<RevokeCommand>(revoke => Revoke(revoke.AreLost, mayWait: true, ConfirmRevoked, revoke.Only));
        Receive<MemberIdentityChanged>(moved => _shared.Member = moved.Identity);
        Receive<ClassicGroupNeeded>(needed => !_isClosing, needed => _group.BecomeClassic(needed.Topics));
        Receive<RevokeTick>(_ => ContinueRevocation());
        Receive<BrokerUnavailableException>(_dispatcher.FailUnavailable);
        Receive<GroupFailed>(OnGroupFailed);
        Receive<TopicCheckTick>(tick => _shared.MissingTopics.Check(
            _cluster, _settings.GroupId, tick.Topics, _partitions.All.Select(each => each.Partition.Topic), _logging));
        Receive<RebalanceCallback>(OnCallbackCompleted);
        Receive<LeftGroup>(_ => End());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ReadyPartitionQueue ReadyQueue { get; }

    private bool IsAtMostOnce => _settings.Delivery == Delivery.AtMostOnce;

    protected override void PreStart()
    {
        _streams = new StreamTable(_cluster, _shared.Topics, _settings.IsolationLevel, ReadyQueue, Context, Timers, _ended.Token);
        _partitions = new PartitionTable(
            _shared, _settings, _resolver, _streams, _dispatcher, Context, Timers, _cluster.Settings.MetadataBackoff.Max, _ended.Token);
        if (_settings.HasGroup && !IsAtMostOnce && _settings.CommitInterval is { } interval)
        {
            Timers.StartPeriodicTimer(new CommitTick(), new CommitTick(), interval);
        }
    }

    public void Dispose() => _ended.Dispose();

    /// <summary>An unexpected exception closes the consumer, because its positions may be wrong.</summary>
    protected override void PreRestart(Exception reason, object message) =>
        Close(new BrokerException(SessionError.None, false, $"The consumer failed: {reason.Message}", reason));

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop() =>
        Close(_isClosing ? null : new ClientClosedException("The client has ended with its actor system."));

    private void Close(BrokerException? why)
    {
        _ended.Cancel();
        _commits.End(why ?? new ClientClosedException("The consumer is disposed."));
        _dispatcher.End(why);
        _shared.End(why);
    }

    private void OnCommand(IConsumerCommand command)
    {
        switch (command)
        {
            case CloseCommand:
                OnClose();
                break;
            case AssignCommand assign when !_isClosing:
                Revoke(areLost: false, mayWait: false, () => _partitions.Add(assign.Partitions, isHeld: false));
                break;
            case SubscribeCommand subscribe when !_isClosing:
                _partitions.IsGroupManaged = true;
                _group.Subscribe(subscribe.Topics);
                Timers.StartPeriodicTimer(nameof(TopicCheckTick), new TopicCheckTick(subscribe.Topics), MissingTopics.CheckInterval);
                break;
            case SeekCommand seek:
                OnSeek(seek);
                break;
            case RestartCommand { Of.IsRevoked: false } restart:
                _partitions.Replace(restart.Of, Start.At(restart.From)).IsPaused = false;
                _partitions.Resolve();
                break;
            case ResumeCommand resume:
                OnResume(resume);
                break;
            case CommitCommand commit:
                OnCommit(commit);
                break;
            case TakeMoreCommand more:
                _dispatcher.DeliverMore(more.Reply, mayGive: _revocation is null && _runningCallbacks == 0);
                break;
            case ReturnChunkCommand back:
                OnChunkReturned(back.Returned);
                break;
            default:
                break;
        }
    }

    // ---- delivering records

    private void OnTake(TakeCommand take)
    {
        OnChunkReturned(take.Returned);
        _dispatcher.Poll(take.Reply);
        if (_groupError is not null)
        {
            _dispatcher.Fault(null, _groupError);
        }

        foreach (var partition in _partitions.All.Where(partition => partition.IsFaultReported).ToArray())
        {
            (partition.IsFaulted, partition.IsFaultReported) = (false, false);
            _streams.Open(partition);
            _partitions.Resolve();
        }

        OnApplicationIdle();
    }

    private void OnEndEnumeration(EndEnumeration end)
    {
        OnChunkReturned(end.Returned);
        _dispatcher.EndEnumeration();
        OnApplicationIdle();
    }

    private void OnChunkReturned(ReturnedChunk? returned)
    {
        if (returned is null || returned.Chunk.Of.IsRevoked)
        {
            return;
        }

        switch (returned.State)
        {
            case ChunkState.Consumed:
                _streams.Consumed(returned.Chunk);
                break;
            case ChunkState.Unfinished:
                ReadyQueue.PutBack(returned.Chunk);
                break;
            default:
                _partitions.Replace(
                    returned.Chunk.Of, returned.Chunk.Of.Position is { } position ? Start.At(position) : returned.Chunk.Of.Start);
                _partitions.Resolve();
                break;
        }
    }

    private void OnApplicationIdle()
    {
        if (_revocation is { IsWaiting: true })
        {
            ContinueRevocation();
        }

        Serve();
    }

    private void Serve()
    {
        if (_runningCallbacks > 0)
        {
            return;
        }

        if (_shared.IsAtEnd)
        {
            _dispatcher.End(null);
        }
        else if (!IsAtMostOnce)
        {
            _dispatcher.Serve();
        }
        else if (_dispatcher.BeginCommit() is { } chunk)
        {
            if (chunk.Of.Committed >= chunk.Next)
            {
                _dispatcher.EndCommit(isStored: true);
            }
            else
            {
                _commits.Add([chunk.Of.ToCommit(chunk.Next)], error => OnCommittedAhead(chunk, error));
            }
        }
    }

    private void OnCommittedAhead(Chunk chunk, BrokerException? error)
    {
        if (error is null)
        {
            (chunk.Of.Committed, _commitBackoff) = (chunk.Next, TimeSpan.Zero);
            _dispatcher.EndCommit(isStored: true);
            Serve();
            return;
        }

        _dispatcher.EndCommit(isStored: false);
        _group.ReportCommitError(error);
        if (!_group.IsSubscribed && !error.IsRetriable)
        {
            _partitions.Fault(chunk.Of, error);
            Serve();
            return;
        }

        _commitBackoff = _cluster.Settings.MetadataBackoff.After(_commitBackoff);
        Timers.StartSingleTimer(new ServeTick(), new ServeTick(), _commitBackoff);
    }

    private void OnBatches(BatchesRead read)
    {
        if (_streams.Find(read.Stream) is not { } partition)
        {
            return;
        }

        if (!_streams.OnBatches(partition, read))
        {
            _partitions.Fault(partition, new BrokerException(
                SessionError.InvalidBatch, false, $"{partition.Partition}: the data fetched at offset {partition.NextFetch} is damaged."));
        }

        Serve();
    }

    private void OnStreamEnded(StreamEnded ended)
    {
        if (_streams.Find(ended.Stream) is not { } partition)
        {
            return;
        }

        var isFatal = IsFatal(partition, ended.Error);
        _streams.OnEnded(partition, ended, willReopen: !isFatal && ended.Error != SessionError.OffsetOutOfRange);
        if (ended.Error == SessionError.OffsetOutOfRange)
        {
            _partitions.OnOutOfRange(partition, ended);
        }
        else if (isFatal)
        {
            var reason = ended.Error == SessionError.NotAllowed
                ? $"this client needs Read on its topic ({ended.Message})"
                : $"{ended.Error}, {ended.Message}";
            _partitions.Fault(partition, SessionErrors.ToException(ended.Error, $"{partition.Partition} cannot be read: {reason}"));
        }

        Serve();
    }

    private void OnMetadataRefreshed(MetadataRefreshed renewed)
    {
        if (renewed.Error is null)
        {
            _partitions.EndDeletedTopics(_cluster.View, _group);
            Serve();
        }

        _streams.OnMetadataRefreshed(renewed, _partitions.All);
    }

    /// <summary>Whether reopening the stream would fail in the same way.</summary>
    private bool IsFatal(AssignedPartition partition, SessionError error) => error switch
    {
        // For a topic ID, the metadata tells whether another topic has taken its place.
        SessionError.UnknownTopicOrPartition => !_group.IsSubscribed && partition.TopicId == Guid.Empty,
        SessionError.Unknown or SessionError.None or SessionError.CreditExceeded or SessionError.OffsetOutOfRange => false,
        _ => !SessionErrors.IsRetriable(error),
    };

    // ---- partitions

    private void OnPositionsFound(PositionsFound found)
    {
        _partitions.OnPositionsFound(found);
        Serve();
    }

    private void OnSeek(SeekCommand seek)
    {
        var (partition, start) = seek.Start;
        if (_partitions.BeginSeek(partition) is not { } old)
        {
            seek.Done?.TrySetException(new InvalidOperationException($"{partition} is not assigned to this consumer."));
            return;
        }

        _partitions.Replace(old, start).SeekDone = seek.Done;
        _partitions.Resolve();
    }

    private void OnResume(ResumeCommand resume)
    {
        foreach (var partition in resume.Partitions)
        {
            if (_partitions.Find(partition) is { } assigned)
            {
                ReadyQueue.Offer(assigned);
            }
        }

        Serve();
    }

    // ---- commits

    private void OnCommit(CommitCommand commit)
    {
        if (commit.Offsets is { } offsets)
        {
            _commits.Add(offsets, error => CompleteCommit(commit.Done, error));
        }
        else
        {
            _commits.AddPositions(_partitions.All, includesUnchanged: false, error => CompleteCommit(commit.Done, error));
        }
    }

    private void CompleteCommit(TaskCompletionSource done, BrokerException? error)
    {
        if (error is null)
        {
            done.TrySetResult();
            return;
        }

        _group.ReportCommitError(error);
        done.TrySetException(error);
    }

    private void OnCommitDone(CommitDone done)
    {
        if (done.Error?.Error == SessionError.StaleMemberEpoch && _commits.MayRetry)
        {
            _group.ReportCommitError(done.Error);    // the next heartbeat returns the current epoch
            Timers.StartSingleTimer(new CommitRetryTick(), new CommitRetryTick(), CommitRetryBackoff);
        }
        else
        {
            _commits.OnDone(done);
        }
    }

    private void OnCommitTick()
    {
        if (_commits.IsIdle && _revocation is null)
        {
            _commits.AddPositions(_partitions.All, includesUnchanged: false, LogCommitError);
        }
    }

    private void LogCommitError(BrokerException? error)
    {
        if (error is not null)
        {
            _logging.Warning("Offsets of group {0} were not committed: {1}", _settings.GroupId, error.Message);
            _group.ReportCommitError(error);
        }
    }

    // ---- the group

    private void OnAssignedByGroup(AssignedByGroup assigned)
    {
        if (_isClosing)
        {
            return;
        }

        _shared.Member = assigned.Identity;
        var added = _partitions.Add(
            assigned.Partitions.Distinct().Select(partition => new TopicPartitionStart(partition, Start.Committed)),
            isHeld: _settings.OnAssigned is not null);
        if (_settings.OnAssigned is { } callback)
        {
            _runningCallbacks++;
            RebalanceCallback.Begin(() => callback(assigned.Partitions), "OnAssigned", added, Self);
        }
    }

    private void OnGroupFailed(GroupFailed failed)
    {
        _groupError = failed.Error;
        _logging.Error("This consumer is not a member of group {0}: {1}", _settings.GroupId, failed.Error.Message);
        Revoke(areLost: true, mayWait: false, () => { });
        _dispatcher.Fault(null, failed.Error);
        Serve();
    }

    /// <summary>Revokes partitions, in the steps that <see cref="Revocation"/> lists.</summary>
    /// <param name="only">Null: all.</param>
    private void Revoke(bool areLost, bool mayWait, Action then, ImmutableArray<TopicPartition>? only = null)
    {
        if (_revocation is { } running)
        {
            running.AreLost |= areLost;
            running.Continuation = _isClosing ? running.Continuation
                : running.IsPartial && only is null ? () => Revoke(areLost, mayWait, then) : then;
            if (running.IsWaiting && !mayWait)
            {
                ContinueRevocation();
            }

            return;
        }

        AssignedPartition[] revoked = [.. only is { } some ? some.Select(_partitions.Find).OfType<AssignedPartition>() : _partitions.All];
        if (revoked.Length == 0)
        {
            EndMembership(isPartial: only is not null);
            then();
            return;
        }

        foreach (var partition in revoked)
        {
            _shared.Revoke(partition);
            _streams.Close(partition);
            partition.SeekDone?.TrySetException(
                new InvalidOperationException($"{partition.Partition} is not assigned to this consumer any more."));
        }

        _revocation = new Revocation(
            revoked, isPartial: only is not null, areLost,
            then)
        { IsWaiting = mayWait && !areLost && _settings.WaitsForApplication && _dispatcher.IsBusy };
        if (_revocation.IsWaiting)
        {
            Timers.StartSingleTimer(new RevokeTick(), new RevokeTick(), _settings.RebalanceTimeout * 0.75);    // leaves time to commit
        }
        else
        {
            ContinueRevocation();
        }
    }

    private void ContinueRevocation()
    {
        if (_revocation is not { } revocation)
        {
            return;
        }

        Timers.Cancel(new RevokeTick());
        revocation.IsWaiting = false;
        if (!revocation.AreLost && _settings.AutoCommits)
        {
            _commits.AddPositions(_partitions.All, includesUnchanged: IsAtMostOnce, error =>
            {
                _shared.LastCommitError = _isClosing && !IsAtMostOnce ? error : null;
                LogCommitError(error);
                CallOnRevoked();
            });
        }
        else
        {
            CallOnRevoked();
        }
    }

    private void CallOnRevoked()
    {
        if (_settings.OnRevoked is { } callback && _group.IsSubscribed)
        {
            var notice = new PartitionsRevoked([.. _revocation!.Partitions.Select(partition => partition.Partition)], _revocation.AreLost);
            RebalanceCallback.Begin(() => callback(notice), "OnRevoked", null, Self);
        }
        else
        {
            EndRevocation();
        }
    }

    /// <summary>Waits for the pending commits, which belong to the ending generation.</summary>
    private void EndRevocation() => _commits.Add([], _ => Finish());

    private void Finish()
    {
        var revocation = _revocation!;
        _revocation = null;
        EndMembership(revocation.IsPartial);
        _partitions.Remove(revocation.Partitions);
        revocation.Continuation();
    }

    /// <summary>After a full revocation, the consumer has no group identity until its next assignment.</summary>
    private void EndMembership(bool isPartial)
    {
        if (!isPartial)
        {
            _shared.Member = GroupIdentity.None;
        }
    }

    private void ConfirmRevoked() => _group.Tell(new RevocationCompleted());

    private void OnCallbackCompleted(RebalanceCallback notice)
    {
        if (notice.Error is not null)
        {
            _dispatcher.Fault(null, notice.Error);
        }

        if (notice.Assigned is null)
        {
            EndRevocation();
        }
        else
        {
            _runningCallbacks--;
            foreach (var partition in notice.Assigned)
            {
                partition.AwaitsOnAssigned = false;
            }

            _partitions.Resolve();
        }

        Serve();
    }

    // ---- closing

    private void OnClose()
    {
        if (_isClosing)
        {
            return;
        }

        Revoke(areLost: false, mayWait: false, Leave);
        _isClosing = true;
    }

    /// <summary>Leaves the group once the last commit has completed.</summary>
    private void Leave() => _commits.Add([], _ => LeaveGroup());

    private void LeaveGroup()
    {
        if (!_group.IsSubscribed)
        {
            End();
            return;
        }

        _group.Tell(new LeaveCommand());
        Timers.StartSingleTimer(new LeftGroup(), new LeftGroup(), LeaveTimeout);
    }

    private void End()
    {
        _isClosing = true;
        Context.Stop(Self);
    }

    private sealed record CommitTick;

    private sealed record CommitRetryTick;

    private sealed record ServeTick;

    private sealed record TopicCheckTick(ImmutableArray<string> Topics);

    private sealed record RevokeTick;
}
