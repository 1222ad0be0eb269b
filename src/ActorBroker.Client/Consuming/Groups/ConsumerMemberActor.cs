using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Sends the heartbeats of the KIP-848 protocol, and executes the effects that <see cref="ConsumerMembership"/> returns. A child
/// of the engine, the actor that fetches for the consumer.</summary>
internal sealed class ConsumerMemberActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait before warning that the instance ID is in use. If the ID's previous owner was killed and its connection
    /// closed, the group removes that member within this time.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(3);

    private readonly ClusterAccess _cluster;
    private readonly ConsumerSettings _settings;
    private readonly ImmutableArray<string> _topics;
    private readonly ConsumerMembership _membership;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly CancellationTokenSource _ended = new();
    private TimeSpan _lastResponseAt;
    private TimeSpan _pause;
    private TimeSpan _topicsPause;
    private Task? _connection;
    private bool _isHeartbeatInFlight;
    private bool _isHeartbeatQueued;
    private bool _isLeaving;
    private bool _hasWarned;

    public ConsumerMemberActor(ClusterAccess cluster, ConsumerSettings settings, ImmutableArray<string> topics)
    {
        (_cluster, _settings, _topics) = (cluster, settings, topics);
        _membership = new ConsumerMembership(settings, topics, ClientSetup.Of(Context.System).NewId().ToString());
        Receive<ConsumerHeartbeatReply>(OnResponse);
        Receive<HeartbeatFailed>(OnFailed);
        Receive<HeartbeatTick>(_ => SendHeartbeat());
        Receive<TopicsRefreshed>(OnTopicsRefreshed);
        Receive<CommitRejected>(_ => SendHeartbeat());
        Receive<ConnectionLost>(OnConnectionLost);
        Receive<TopicRecreated>(recreated =>
            Execute(recreated.IsOver ? GroupEffect.Nothing.Instance : _membership.OnTopicRecreated(recreated.Partition.Partition.Topic)));
        Receive<RevocationCompleted>(_ => OnRevoked());
        Receive<LeaveCommand>(_ => OnLeave());
        Receive<LeaveTick>(_ => SendLeave());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public void Dispose() => _ended.Dispose();

    protected override void PreStart()
    {
        _lastResponseAt = Now;
        SendHeartbeat();
    }

    protected override void PostStop() => _ended.Cancel();

    /// <summary>Sends a heartbeat. If one is in flight, the next follows its response and carries any changes.</summary>
    private void SendHeartbeat()
    {
        if (_membership.State == ConsumerMemberState.Out)
        {
            return;
        }

        _isHeartbeatQueued = _isHeartbeatInFlight;
        if (!_isHeartbeatInFlight)
        {
            _isHeartbeatInFlight = true;
            var left = _lastResponseAt + _settings.SessionTimeout - Now;
            _cluster.AskAnyAsync<ConsumerHeartbeatReply>(_membership.Heartbeat(), left > ShortestWait ? left : ShortestWait, _ended.Token)
                .PipeTo(Self, Self, response => response, error => new HeartbeatFailed(error));
        }
    }

    private void OnResponse(ConsumerHeartbeatReply response)
    {
        _isHeartbeatInFlight = false;
        if (_isLeaving)
        {
            SendLeave();
            return;
        }

        if (response.Error == SessionError.UnreleasedInstance && Now - _lastResponseAt < _settings.SessionTimeout)
        {
            if (!_hasWarned && Now - _lastResponseAt > WarnAfter)
            {
                _hasWarned = true;
                _logging.Warning(
                    "Group {0}: instance id '{1}' is in use by another member. This one waits until that member leaves or its session "
                        + "times out", _settings.GroupId, _settings.InstanceId);
            }

            ScheduleHeartbeat(Pause());    // the previous instance may have been killed, and is removed within a session timeout
            return;
        }

        var assigned = response.Assigned is { } partitions ? ResolveTopicIds(partitions) : null;
        if (assigned?.Count < response.Assigned?.Length)
        {
            FindTopics();
        }
        else
        {
            _topicsPause = TimeSpan.Zero;
        }

        (_lastResponseAt, _pause, _hasWarned) = (Now, TimeSpan.Zero, false);
        if (response.ConnectionEnded is { } connection && connection != _connection)
        {
            _connection = connection;
            _ = WatchAsync(connection, Self, _ended.Token);
        }

        Execute(_membership.OnResponse(response, assigned));
        if (_isHeartbeatQueued)
        {
            SendHeartbeat();
        }
        else
        {
            ScheduleHeartbeat(response.Error == SessionError.None ? response.Interval : Pause());
        }
    }

    /// <summary>Refreshes metadata, because the assignment has unknown topic IDs: those topics are new, or were just deleted.</summary>
    private void FindTopics()
    {
        var pause = _topicsPause;
        var longer = _topicsPause = _cluster.Settings.MetadataBackoff.After(pause);
        _cluster.RefreshAsync(_topics, createMissing: false, _cluster.View.Number, _ended.Token)
            .PipeTo(Self, Self, _ => new TopicsRefreshed(pause), _ => new TopicsRefreshed(longer));
    }

    /// <summary>Sends another heartbeat, whose response repeats the assignment.</summary>
    private void OnTopicsRefreshed(TopicsRefreshed refreshed)
    {
        if (refreshed.Pause == TimeSpan.Zero)
        {
            SendHeartbeat();
        }
        else
        {
            ScheduleHeartbeat(refreshed.Pause);
        }
    }

    /// <summary>Resolves the assignment's topic IDs to names, omitting unknown ones.</summary>
    private ImmutableHashSet<TopicIdPartition> ResolveTopicIds(ImmutableArray<(Guid TopicId, int Partition)> partitions)
    {
        var view = _cluster.View.Topics;
        var names = _topics.Where(view.ContainsKey).DistinctBy(name => view[name].Id).ToDictionary(name => view[name].Id);
        return [.. partitions.Where(each => names.ContainsKey(each.TopicId))
            .Select(each => new TopicIdPartition(each.TopicId, new TopicPartition(names[each.TopicId], each.Partition)))];
    }

    private void OnFailed(HeartbeatFailed failed)
    {
        _isHeartbeatInFlight = false;
        if (_isLeaving)
        {
            SendLeave();
            return;
        }

        _logging.Debug("Group {0}: a heartbeat failed: {1}", _settings.GroupId, failed.Error.Message);
        switch (failed.Error)
        {
            case BrokerUnavailableException { WasNeverAvailable: true } never:
                Context.Parent.Tell(never);
                break;
            case BrokerException { IsRetriable: false } refused:
                Execute(_membership.OnResponse(new ConsumerHeartbeatReply(refused.Error, refused.Message, 0, TimeSpan.Zero, null), null));
                break;
            default:
                break;
        }

        if (Now - _lastResponseAt >= _settings.SessionTimeout)
        {
            Execute(_membership.OnSessionLost());
        }

        ScheduleHeartbeat(Pause());
    }

    private void Execute(GroupEffect effect)
    {
        if (_membership.State is ConsumerMemberState.Member or ConsumerMemberState.Revoking)
        {
            Context.Parent.Tell(new MemberIdentityChanged(Identity));
        }

        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (effect)
        {
            case GroupEffect.Revoke revoke:
                Context.Parent.Tell(new RevokeCommand(revoke.AreLost) { Only = revoke.Only });
                return;
            case GroupEffect.Assign assign:
                _logging.Debug(
                    "Group {0}: epoch {1} assigns {2} more partitions", _settings.GroupId, _membership.Epoch, assign.Partitions.Length);
                Context.Parent.Tell(new AssignedByGroup(assign.Partitions, Identity));
                return;
            case GroupEffect.BecomeClassic:
                Context.Parent.Tell(new ClassicGroupNeeded(_topics));
                return;
            case GroupEffect.Fail fail:
                Context.Parent.Tell(new GroupFailed(fail.Error));
                return;
            case GroupEffect.Nothing:
                return;
            case GroupEffect.Send or GroupEffect.FindTopics or GroupEffect.JoinLater:
                throw new InvariantException($"only a classic membership has the effect {effect}");
            case null:
                missingCase = new ArgumentNullException(nameof(effect));
                break;
        }

        throw missingCase;
    }

    private GroupIdentity Identity => new(_membership.Epoch, _membership.MemberId);

    private void OnRevoked()
    {
        _membership.OnRevoked();
        SendHeartbeat();
    }

    private void OnLeave()
    {
        if (_membership.State == ConsumerMemberState.Out)
        {
            Context.Parent.Tell(new LeftGroup());
            return;
        }

        _isLeaving = true;
        if (_isHeartbeatInFlight)
        {
            // Wait for the heartbeat in flight: if the leave overtook a join, the member would stay in the group.
            Timers.StartSingleTimer(nameof(LeaveTick), new LeaveTick(), LeaveTimeout);
        }
        else
        {
            SendLeave();
        }
    }

    /// <summary>Sends the leave heartbeat, which is the member's last request.</summary>
    private void SendLeave()
    {
        Timers.CancelAll();
        Become(() => Receive<LeftGroup>(left => Context.Parent.Tell(left)));
        _cluster.AskAnyAsync<ConsumerHeartbeatReply>(_membership.Leave(), LeaveTimeout, _ended.Token)
            .PipeTo(Self, Self, _ => new LeftGroup(), _ => new LeftGroup());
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
            SendHeartbeat();
        }
    }

    private TimeSpan Pause() => _pause = _cluster.Settings.MetadataBackoff.After(_pause);

    private void ScheduleHeartbeat(TimeSpan pause) => Timers.StartSingleTimer(new HeartbeatTick(), new HeartbeatTick(), pause);

    private sealed record HeartbeatFailed(Exception Error);

    private sealed record HeartbeatTick;

    private sealed record LeaveTick;

    private sealed record TopicsRefreshed(TimeSpan Pause);

    private sealed record ConnectionLost(Task Connection);
}

/// <summary>To the engine: the member's ID and epoch from now on.</summary>
internal sealed record MemberIdentityChanged(GroupIdentity Identity);

/// <summary>To the engine: the broker, or this group, does not support the KIP-848 protocol.</summary>
internal sealed record ClassicGroupNeeded(ImmutableArray<string> Topics);
