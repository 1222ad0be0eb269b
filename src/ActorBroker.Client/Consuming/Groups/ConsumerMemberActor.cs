using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Says heartbeats of the new consumer protocol, and carries out what <see cref="ConsumerMembership"/> makes of the answers. Child of the engine.</summary>
internal sealed class ConsumerMemberActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(1);

    /// <summary>For an instance id that is taken. A member that was killed is gone by then, if its connection has ended with it.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(3);

    private readonly ClusterAccess _cluster;
    private readonly ConsumerSettings _settings;
    private readonly ImmutableArray<string> _topics;
    private readonly ConsumerMembership _membership;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly CancellationTokenSource _ended = new();
    private TimeSpan _heardAt;
    private TimeSpan _pause;
    private TimeSpan _topicsPause;
    private Task? _connection;
    private bool _isAsking;
    private bool _mustAskAgain;
    private bool _isLeaving;
    private bool _hasWarned;

    public ConsumerMemberActor(ClusterAccess cluster, ConsumerSettings settings, ImmutableArray<string> topics)
    {
        (_cluster, _settings, _topics) = (cluster, settings, topics);
        _membership = new ConsumerMembership(settings, topics, ClientSetup.Of(Context.System).NewId().ToString());
        Receive<ConsumerHeartbeatAnswered>(OnAnswered);
        Receive<HeartbeatFailed>(OnFailed);
        Receive<HeartbeatTick>(_ => Say());
        Receive<TopicsRenewed>(OnTopicsRenewed);
        Receive<CommitRefused>(_ => Say());
        Receive<ConnectionLost>(OnConnectionLost);
        Receive<PartitionsGivenUp>(_ => OnGivenUp());
        Receive<LeaveCommand>(_ => OnLeave());
        Receive<GoodbyeTick>(_ => SayGoodbye());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public void Dispose() => _ended.Dispose();

    protected override void PreStart()
    {
        _heardAt = Now;
        Say();
    }

    protected override void PostStop() => _ended.Cancel();

    /// <summary>One heartbeat at a time: the next one says what is new meanwhile.</summary>
    private void Say()
    {
        if (_membership.State == ConsumerMemberState.Out)
        {
            return;
        }

        _mustAskAgain = _isAsking;
        if (!_isAsking)
        {
            _isAsking = true;
            var left = _heardAt + _settings.SessionTimeout - Now;
            _cluster.AskAnyAsync<ConsumerHeartbeatAnswered>(_membership.Heartbeat(), left > ShortestWait ? left : ShortestWait, _ended.Token)
                .PipeTo(Self, Self, answer => answer, error => new HeartbeatFailed(error));
        }
    }

    private void OnAnswered(ConsumerHeartbeatAnswered answer)
    {
        _isAsking = false;
        if (_isLeaving)
        {
            SayGoodbye();
            return;
        }

        if (answer.Error == SessionError.UnreleasedInstance && Now - _heardAt < _settings.SessionTimeout)
        {
            if (!_hasWarned && Now - _heardAt > WarnAfter)
            {
                _hasWarned = true;
                _logging.Warning(
                    "Group {0}: instance id '{1}' is in use by another member. This one waits until that member leaves or its session times out", _settings.GroupId, _settings.InstanceId);
            }

            SayLater(Pause());    // the member before was killed: the group waits for it as long
            return;
        }

        var assigned = answer.Assigned is { } partitions ? Named(partitions) : null;
        if (assigned?.Count < answer.Assigned?.Length)
        {
            FindTopics();
        }
        else
        {
            _topicsPause = TimeSpan.Zero;
        }

        (_heardAt, _pause, _hasWarned) = (Now, TimeSpan.Zero, false);
        if (answer.ConnectionEnded is { } connection && connection != _connection)
        {
            _connection = connection;
            _ = WatchAsync(connection, Self, _ended.Token);
        }

        Carry(_membership.OnAnswered(answer, assigned));
        if (_mustAskAgain)
        {
            Say();
        }
        else
        {
            SayLater(answer.Error == SessionError.None ? answer.Interval : Pause());
        }
    }

    /// <summary>The group knows topics that the client does not: these are new, or have just been deleted.</summary>
    private void FindTopics()
    {
        var pause = _topicsPause;
        var longer = _topicsPause = _cluster.Settings.MetadataBackoff.After(pause);
        _cluster.RefreshAsync(_topics, createMissing: false, _cluster.View.Number, _ended.Token).PipeTo(Self, Self, _ => new TopicsRenewed(pause), _ => new TopicsRenewed(longer));
    }

    /// <summary>The next answer names what it is to have once more.</summary>
    private void OnTopicsRenewed(TopicsRenewed renewed)
    {
        if (renewed.Pause == TimeSpan.Zero)
        {
            Say();
        }
        else
        {
            SayLater(renewed.Pause);
        }
    }

    /// <summary>What it is to have, as far as the client knows the topics.</summary>
    private ImmutableHashSet<GivenPartition> Named(ImmutableArray<(Guid TopicId, int Partition)> partitions)
    {
        var view = _cluster.View.Topics;
        var names = _topics.Where(view.ContainsKey).DistinctBy(name => view[name].Id).ToDictionary(name => view[name].Id);
        return [.. partitions.Where(each => names.ContainsKey(each.TopicId)).Select(each => new GivenPartition(each.TopicId, new TopicPartition(names[each.TopicId], each.Partition)))];
    }

    private void OnFailed(HeartbeatFailed failed)
    {
        _isAsking = false;
        if (_isLeaving)
        {
            SayGoodbye();
            return;
        }

        _logging.Debug("Group {0}: a heartbeat was not answered: {1}", _settings.GroupId, failed.Error.Message);
        switch (failed.Error)
        {
            case BrokerUnavailableException { WasNeverAvailable: true } never:
                Context.Parent.Tell(never);
                break;
            case BrokerException { IsRetriable: false } refused:
                Carry(_membership.OnAnswered(new ConsumerHeartbeatAnswered(refused.Error, refused.Message, 0, TimeSpan.Zero, null), null));
                break;
            default:
                break;
        }

        if (Now - _heardAt >= _settings.SessionTimeout)
        {
            Carry(_membership.OnSessionLost());
        }

        SayLater(Pause());
    }

    private void Carry(GroupEffect effect)
    {
        if (_membership.State is ConsumerMemberState.Member or ConsumerMemberState.Revoking)
        {
            Context.Parent.Tell(new MemberMoved(Identity));
        }

        switch (effect)
        {
            case GroupEffect.Revoke revoke:
                Context.Parent.Tell(new RevokeCommand(revoke.AreLost) { Only = revoke.Only });
                break;
            case GroupEffect.Assign assign:
                _logging.Debug("Group {0}: epoch {1} assigns {2} more partitions", _settings.GroupId, _membership.Epoch, assign.Partitions.Length);
                Context.Parent.Tell(new AssignedByGroup(assign.Partitions, Identity));
                break;
            case GroupEffect.BecomeClassic:
                Context.Parent.Tell(new ClassicGroupNeeded(_topics));
                break;
            case GroupEffect.Fail fail:
                Context.Parent.Tell(new GroupFailed(fail.Error));
                break;
            default:
                break;
        }
    }

    private GroupIdentity Identity => new(_membership.Epoch, _membership.MemberId);

    private void OnGivenUp()
    {
        _membership.OnRevoked();
        Say();
    }

    private void OnLeave()
    {
        if (_membership.State == ConsumerMemberState.Out)
        {
            Context.Parent.Tell(new LeftGroup());
            return;
        }

        _isLeaving = true;
        if (_isAsking)
        {
            Timers.StartSingleTimer(nameof(GoodbyeTick), new GoodbyeTick(), LeaveTimeout);    // else it could overtake what makes it a member, which would stay one then
        }
        else
        {
            SayGoodbye();
        }
    }

    /// <summary>Once: nothing is asked afterwards.</summary>
    private void SayGoodbye()
    {
        Timers.CancelAll();
        Become(() => Receive<LeftGroup>(left => Context.Parent.Tell(left)));
        _cluster.AskAnyAsync<ConsumerHeartbeatAnswered>(_membership.Leave(), LeaveTimeout, _ended.Token).PipeTo(Self, Self, _ => new LeftGroup(), _ => new LeftGroup());
    }

    private static async Task WatchAsync(Task connection, IActorRef self, CancellationToken ended)
    {
        await connection.WaitAsync(ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCancellationRequested)
        {
            self.Tell(new ConnectionLost(connection), ActorRefs.NoSender);
        }
    }

    /// <summary>The group gives the member a second to be heard through another one.</summary>
    private void OnConnectionLost(ConnectionLost lost)
    {
        if (lost.Connection == _connection)
        {
            Say();
        }
    }

    private TimeSpan Pause() => _pause = _cluster.Settings.MetadataBackoff.After(_pause);

    private void SayLater(TimeSpan pause) => Timers.StartSingleTimer(new HeartbeatTick(), new HeartbeatTick(), pause);

    private sealed record HeartbeatFailed(Exception Error);

    private sealed record HeartbeatTick;

    private sealed record GoodbyeTick;

    private sealed record TopicsRenewed(TimeSpan Pause);

    private sealed record ConnectionLost(Task Connection);
}

/// <summary>To the engine: the group knows the member as this one from now on.</summary>
internal sealed record MemberMoved(GroupIdentity Identity);

/// <summary>To the engine: the broker does not serve the new protocol, or not to this group.</summary>
internal sealed record ClassicGroupNeeded(ImmutableArray<string> Topics);
