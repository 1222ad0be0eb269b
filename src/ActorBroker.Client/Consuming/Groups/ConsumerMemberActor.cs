using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Sends the heartbeats of the KIP-848 protocol, and executes the effects that <see cref="ConsumerMembership"/> returns. A child of the engine.</summary>
internal sealed class ConsumerMemberActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(1);

    /// <summary>When to warn about an instance ID that is in use. By then the group has removed a killed member whose connection closed.</summary>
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

    /// <summary>Sends a heartbeat. If one is in flight, the next follows its response and carries any changes.</summary>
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

            SayLater(Pause());    // the previous instance may have been killed, and is removed within a session timeout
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

    /// <summary>Refreshes metadata, because the assignment has unknown topic IDs: those topics are new, or were just deleted.</summary>
    private void FindTopics()
    {
        var pause = _topicsPause;
        var longer = _topicsPause = _cluster.Settings.MetadataBackoff.After(pause);
        _cluster.RefreshAsync(_topics, createMissing: false, _cluster.View.Number, _ended.Token).PipeTo(Self, Self, _ => new TopicsRenewed(pause), _ => new TopicsRenewed(longer));
    }

    /// <summary>Sends another heartbeat, whose response repeats the assignment.</summary>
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

    /// <summary>Resolves the assignment's topic IDs to names, omitting unknown ones.</summary>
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

        _logging.Debug("Group {0}: a heartbeat failed: {1}", _settings.GroupId, failed.Error.Message);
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
            // Wait for the heartbeat in flight: if the leave overtook a join, the member would stay in the group.
            Timers.StartSingleTimer(nameof(GoodbyeTick), new GoodbyeTick(), LeaveTimeout);
        }
        else
        {
            SayGoodbye();
        }
    }

    /// <summary>Sends the leave heartbeat, which is the member's last request.</summary>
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

    /// <summary>Sends a heartbeat at once: after a disconnect, the coordinator gives the member one second to reconnect.</summary>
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

/// <summary>To the engine: the member's ID and epoch from now on.</summary>
internal sealed record MemberMoved(GroupIdentity Identity);

/// <summary>To the engine: the broker, or this group, does not support the KIP-848 protocol.</summary>
internal sealed record ClassicGroupNeeded(ImmutableArray<string> Topics);
