using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Implements one <see cref="Consumer{TKey, TValue}"/>: owns its partitions, fetch streams, positions, group membership and commits.</summary>
internal sealed class ConsumerEngineActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan LeavePatience = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan RepeatPause = TimeSpan.FromMilliseconds(20);
    private readonly ConsumerBoard _board;
    private readonly ClusterAccess _cluster;
    private readonly ConsumerSettings _settings;
    private readonly PositionFinder _finder;
    private readonly CommitQueue _commits;
    private readonly HandOut _handOut;
    private readonly GroupPlace _place;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly CancellationTokenSource _ended = new();
    private StreamTable _streams = null!;
    private PartitionTable _partitions = null!;
    private GroupException? _groupError;
    private Revocation? _revocation;
    private TimeSpan _pause;
    private int _announcements;
    private bool _isClosing;

    public ConsumerEngineActor(ConsumerBoard board, ClusterAccess cluster, BrokerAdmin admin, ConsumerSettings settings)
    {
        _board = board;
        _cluster = cluster;
        _settings = settings;
        _finder = new PositionFinder(admin, settings);
        _commits = new CommitQueue(cluster, settings, board, Self, _ended.Token);
        _place = new GroupPlace(cluster, settings, board, Context);
        var turns = new TurnQueue();
        _handOut = new HandOut(turns);
        Turns = turns;
        Receive<TakeCommand>(OnTake);
        Receive<BatchesRead>(OnBatches);
        Receive<StreamEnded>(OnStreamEnded);
        Receive<EndEnumeration>(OnEndEnumeration);
        Receive<IConsumerCommand>(OnCommand);
        Receive<LinkOpened>(opened => _streams.OnLinkOpened(opened, _partitions.All));
        Receive<LinkClosed>(closed => _streams.OnLinkClosed(closed, _partitions.All));
        Receive<ViewRenewed>(OnViewRenewed);
        Receive<RenewTick>(_ => _streams.OnRenewTick(_partitions.All));
        Receive<RelinkTick>(tick => _streams.OnRelink(tick, _partitions.All));
        Receive<ReopenTick>(tick => _streams.Open(tick.Partition));
        Receive<PositionsFound>(OnPositionsFound);
        Receive<ResolveTick>(_ => _partitions.Resolve());
        Receive<CommitDone>(OnCommitDone);
        Receive<RepeatTick>(_ => _commits.Repeat());
        Receive<CommitTick>(_ => OnCommitTick());
        Receive<ServeTick>(_ => Serve());
        Receive<AssignedByGroup>(OnAssignedByGroup);
        Receive<RevokeCommand>(revoke => Revoke(revoke.AreLost, mayWait: true, GivenUp, revoke.Only));
        Receive<MemberMoved>(moved => _board.Member = moved.Identity);
        Receive<ClassicGroupNeeded>(needed => !_isClosing, needed => _place.BecomeClassic(needed.Topics));
        Receive<RevokeTick>(_ => ContinueRevocation());
        Receive<BrokerUnavailableException>(_handOut.TellUnavailable);
        Receive<GroupFailed>(OnGroupFailed);
        Receive<ApplicationCall>(OnApplicationCalled);
        Receive<LeftGroup>(_ => End());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TurnQueue Turns { get; }

    private bool IsAtMostOnce => _settings.Delivery == Delivery.AtMostOnce;

    protected override void PreStart()
    {
        _streams = new StreamTable(_cluster, _settings.IsolationLevel, Turns, Context, Timers, _ended.Token);
        _partitions = new PartitionTable(
            _board, _settings, _finder, _streams, _handOut, Context, Timers, _cluster.Settings.MetadataBackoff.Max, _ended.Token);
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

    protected override void PostStop() => Close(_isClosing ? null : new ClientClosedException("The client has ended with its actor system."));

    private void Close(BrokerException? why)
    {
        _ended.Cancel();
        _commits.End(why ?? new ClientClosedException("The consumer is disposed."));
        _handOut.End(why);
        _board.End(why);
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
                _partitions.IsOfGroup = true;
                _place.Take(subscribe.Topics);
                break;
            case SeekCommand seek:
                OnSeek(seek);
                break;
            case ResumeCommand resume:
                OnResume(resume);
                break;
            case CommitCommand commit:
                OnCommit(commit);
                break;
            case TakeMoreCommand more:
                _handOut.GiveMore(more.Reply, mayGive: _revocation is null && _announcements == 0);
                break;
            case GiveBackCommand back:
                TakeBack(back.Returned);
                break;
            default:
                break;
        }
    }

    // ---- delivering records

    private void OnTake(TakeCommand take)
    {
        TakeBack(take.Returned);
        _handOut.Ask(take.Reply);
        if (_groupError is not null)
        {
            _handOut.Fault(null, _groupError);
        }

        foreach (var partition in _partitions.All.Where(partition => partition.IsFaultTold).ToArray())
        {
            (partition.IsFaulted, partition.IsFaultTold) = (false, false);
            _streams.Open(partition);
            _partitions.Resolve();
        }

        ApplicationIsFree();
    }

    private void OnEndEnumeration(EndEnumeration end)
    {
        TakeBack(end.Returned);
        _handOut.EndEnumeration();
        ApplicationIsFree();
    }

    private void TakeBack(ReturnedChunk? returned)
    {
        if (returned is null || returned.Chunk.Of.IsGone)
        {
            return;
        }

        switch (returned.State)
        {
            case ChunkState.Consumed:
                _streams.Consumed(returned.Chunk);
                break;
            case ChunkState.Unfinished:
                Turns.PutBack(returned.Chunk);
                break;
            default:
                _partitions.Replace(returned.Chunk.Of, returned.Chunk.Of.Position is { } position ? Start.At(position) : returned.Chunk.Of.Start);
                _partitions.Resolve();
                break;
        }
    }

    private void ApplicationIsFree()
    {
        if (_revocation is { IsWaiting: true })
        {
            ContinueRevocation();
        }

        Serve();
    }

    private void Serve()
    {
        if (_announcements > 0)
        {
            return;
        }

        if (_board.IsAtEnd)
        {
            _handOut.End(null);
        }
        else if (!IsAtMostOnce)
        {
            _handOut.Serve();
        }
        else if (_handOut.BeginCommit() is { } chunk)
        {
            if (chunk.Of.Committed >= chunk.Next)
            {
                _handOut.EndCommit(isStored: true);
            }
            else
            {
                _commits.Add([(chunk.Of.Partition, chunk.Next)], error => OnCommittedAhead(chunk, error));
            }
        }
    }

    private void OnCommittedAhead(Chunk chunk, BrokerException? error)
    {
        if (error is null)
        {
            (chunk.Of.Committed, _pause) = (chunk.Next, TimeSpan.Zero);
            _handOut.EndCommit(isStored: true);
            Serve();
            return;
        }

        _handOut.EndCommit(isStored: false);
        _place.TellRefusal(error);
        if (!_place.IsTaken && !error.IsRetriable)
        {
            _partitions.Fault(chunk.Of, error);
            Serve();
            return;
        }

        _pause = _cluster.Settings.MetadataBackoff.After(_pause);
        Timers.StartSingleTimer(new ServeTick(), new ServeTick(), _pause);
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

        var isHopeless = IsHopeless(ended.Error);
        _streams.OnEnded(partition, ended, willReopen: !isHopeless && ended.Error != SessionError.OffsetOutOfRange);
        if (ended.Error == SessionError.OffsetOutOfRange)
        {
            _partitions.OnOutOfRange(partition, ended);
        }
        else if (isHopeless)
        {
            var reason = ended.Error == SessionError.NotAllowed
                ? $"this client needs Read on its topic ({ended.Message})"
                : $"{ended.Error}, {ended.Message}";
            _partitions.Fault(partition, SessionErrors.ToException(ended.Error, $"{partition.Partition} cannot be read: {reason}"));
        }

        Serve();
    }

    private void OnViewRenewed(ViewRenewed renewed)
    {
        _streams.OnViewRenewed(renewed, _partitions.All);
        if (renewed.Error is null && !_place.IsTaken)
        {
            foreach (var partition in _partitions.All.Where(IsGone).ToArray())
            {
                _partitions.Fault(partition, new UnknownTopicOrPartitionException($"{partition.Partition} cannot be read: there is no such topic any more."));
            }

            Serve();
        }
    }

    private bool IsGone(AssignedPartition partition) =>
        partition is { Stream: 0, IsFaulted: false } && partition.NextFetch != Offset.None
        && _cluster.View.Topics.TryGetValue(partition.Partition.Topic, out var topic) && topic.Error == SessionError.UnknownTopicOrPartition;

    /// <summary>Whether reopening the stream would fail in the same way.</summary>
    private bool IsHopeless(SessionError error) => error switch
    {
        SessionError.UnknownTopicOrPartition => !_place.IsTaken,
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

        _partitions.Replace(old, start).Sought = seek.Done;
        _partitions.Resolve();
    }

    private void OnResume(ResumeCommand resume)
    {
        foreach (var partition in resume.Partitions)
        {
            if (_partitions.Find(partition) is { } assigned)
            {
                Turns.Offer(assigned);
            }
        }

        Serve();
    }

    // ---- commits

    private void OnCommit(CommitCommand commit)
    {
        if (commit.Offsets is { } offsets)
        {
            _commits.Add(offsets, error => Answer(commit.Done, error), commit.Metadata);
        }
        else
        {
            _commits.AddPositions(_partitions.All, isEverything: false, error => Answer(commit.Done, error));
        }
    }

    private void Answer(TaskCompletionSource done, BrokerException? error)
    {
        if (error is null)
        {
            done.TrySetResult();
            return;
        }

        _place.TellRefusal(error);
        done.TrySetException(error);
    }

    private void OnCommitDone(CommitDone done)
    {
        if (done.Error?.Error == SessionError.StaleMemberEpoch && _commits.MayRepeat)
        {
            _place.TellRefusal(done.Error);    // the next heartbeat returns the current epoch
            Timers.StartSingleTimer(new RepeatTick(), new RepeatTick(), RepeatPause);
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
            _commits.AddPositions(_partitions.All, isEverything: false, LogCommitError);
        }
    }

    private void LogCommitError(BrokerException? error)
    {
        if (error is not null)
        {
            _logging.Warning("Offsets of group {0} were not committed: {1}", _settings.GroupId, error.Message);
            _place.TellRefusal(error);
        }
    }

    // ---- the group

    private void OnAssignedByGroup(AssignedByGroup assigned)
    {
        if (_isClosing)
        {
            return;
        }

        _board.Member = assigned.Identity;
        var added = _partitions.Add(assigned.Partitions.Distinct().Select(partition => new TopicPartitionStart(partition, Start.Committed)), isHeld: _settings.OnAssigned is not null);
        if (_settings.OnAssigned is { } tell)
        {
            _announcements++;
            ApplicationCall.Begin(() => tell(assigned.Partitions), "OnAssigned", added, Self);
        }
    }

    private void OnGroupFailed(GroupFailed failed)
    {
        _groupError = failed.Error;
        _logging.Error("This consumer is not a member of group {0}: {1}", _settings.GroupId, failed.Error.Message);
        Revoke(areLost: true, mayWait: false, () => { });
        _handOut.Fault(null, failed.Error);
        Serve();
    }

    /// <summary>Revokes partitions, in the steps that <see cref="Revocation"/> lists.</summary>
    /// <param name="only">Null: all.</param>
    private void Revoke(bool areLost, bool mayWait, Action then, ImmutableArray<TopicPartition>? only = null)
    {
        if (_revocation is { } under)
        {
            under.AreLost |= areLost;
            under.Then = _isClosing ? under.Then : under.IsPart && only is null ? () => Revoke(areLost, mayWait, then) : then;
            if (under.IsWaiting && !mayWait)
            {
                ContinueRevocation();
            }

            return;
        }

        AssignedPartition[] revoked = [.. only is { } some ? some.Select(_partitions.Find).OfType<AssignedPartition>() : _partitions.All];
        if (revoked.Length == 0)
        {
            EndMembership(isPart: only is not null);
            then();
            return;
        }

        foreach (var partition in revoked)
        {
            _board.TakeAway(partition);
            _streams.Close(partition);
            partition.Sought?.TrySetException(new InvalidOperationException($"{partition.Partition} is not assigned to this consumer any more."));
        }

        _revocation = new Revocation(revoked, isPart: only is not null, areLost, then) { IsWaiting = mayWait && !areLost && _settings.WaitsForApplication && _handOut.IsBusy };
        if (_revocation.IsWaiting)
        {
            Timers.StartSingleTimer(new RevokeTick(), new RevokeTick(), _settings.RebalanceTimeout * 0.75);   // the rest is for the commit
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
        if (!revocation.AreLost && _settings.CommitsItself)
        {
            _commits.AddPositions(_partitions.All, isEverything: IsAtMostOnce, error =>
            {
                LogCommitError(error);
                TellRevoked();
            });
        }
        else
        {
            TellRevoked();
        }
    }

    private void TellRevoked()
    {
        if (_settings.OnRevoked is { } tell && _place.IsTaken)
        {
            var told = new PartitionsRevoked([.. _revocation!.Partitions.Select(partition => partition.Partition)], _revocation.AreLost);
            ApplicationCall.Begin(() => tell(told), "OnRevoked", null, Self);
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
        EndMembership(revocation.IsPart);
        _partitions.Remove(revocation.Partitions);
        revocation.Then();
    }

    /// <summary>After a full revocation, the consumer has no group identity until its next assignment.</summary>
    private void EndMembership(bool isPart)
    {
        if (!isPart)
        {
            _board.Member = GroupIdentity.Nobody;
        }
    }

    private void GivenUp() => _place.Tell(new PartitionsGivenUp());

    private void OnApplicationCalled(ApplicationCall told)
    {
        if (told.Error is not null)
        {
            _handOut.Fault(null, told.Error);
        }

        if (told.Assigned is null)
        {
            EndRevocation();
        }
        else
        {
            _announcements--;
            foreach (var partition in told.Assigned)
            {
                partition.IsHeld = false;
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
        if (!_place.IsTaken)
        {
            End();
            return;
        }

        _place.Tell(new LeaveCommand());
        Timers.StartSingleTimer(new LeftGroup(), new LeftGroup(), LeavePatience);
    }

    private void End()
    {
        _isClosing = true;
        Context.Stop(Self);
    }

    private sealed record CommitTick;

    private sealed record RepeatTick;

    private sealed record ServeTick;

    private sealed record RevokeTick;
}
