using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Executes the effects of <see cref="GroupMembership"/>, the classic protocol. Its parent is the engine, the actor that fetches
/// for the consumer. This actor tells the engine which partitions are assigned and revoked.</summary>
internal sealed class GroupMemberActor : ReceiveActor, IWithTimers, IDisposable
{
    // If the leave fails, the session timeout removes the member.
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);
    private readonly ClusterAccess _cluster;
    private readonly ConsumerSettings _settings;
    private readonly ImmutableArray<string> _topics;
    private readonly GroupMembership _membership;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly CancellationTokenSource _ended = new();
    private TimeSpan _lastResponseAt;
    private TimeSpan _pause;
    private bool _isHeartbeatSent;
    private bool _isRefreshing;

    public GroupMemberActor(ClusterAccess cluster, ConsumerSettings settings, ImmutableArray<string> topics)
    {
        _cluster = cluster;
        _settings = settings;
        _topics = topics;
        _membership = new GroupMembership(settings, topics);
        Receive<GroupJoined>(reply => Execute(_membership.OnJoined(reply)));
        Receive<GroupSynced>(reply => Execute(_membership.OnSynced(reply)));
        Receive<HeartbeatCompleted>(OnHeartbeatCompleted);
        Receive<RequestFailed>(OnRequestFailed);
        Receive<TopicsFound>(OnTopicsFound);
        Receive<CommitRejected>(refused => Execute(_membership.OnResponse(refused.Generation, refused.Error)));
        Receive<TopicRecreated>(recreated => Execute(recreated.IsOver ? GroupEffect.Nothing.Instance : _membership.OnTopicRecreated()));
        Receive<RevocationCompleted>(_ => Execute(_membership.OnRevoked()));
        Receive<HeartbeatTick>(_ => OnHeartbeatTick());
        Receive<JoinTick>(_ => Execute(_membership.OnJoinDue()));
        Receive<LeaveCommand>(_ => OnLeave());
        Receive<LeftGroup>(left => Context.Parent.Tell(left));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public void Dispose() => _ended.Dispose();

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(new HeartbeatTick(), new HeartbeatTick(), _settings.HeartbeatInterval);
        Execute(_membership.Begin());
    }

    protected override void PostStop() => _ended.Cancel();

    private void Execute(GroupEffect effect)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (effect)
        {
            case GroupEffect.Send { Request: JoinGroup join }:
                Ask<GroupJoined>(join, _settings.RebalanceTimeout + _cluster.Settings.RequestTimeout);
                return;
            case GroupEffect.Send { Request: SyncGroup sync }:
                Ask<GroupSynced>(sync, _settings.RebalanceTimeout + _cluster.Settings.RequestTimeout);
                return;
            case GroupEffect.Send { Request: HeartbeatGroup heartbeat }:
                SendHeartbeat(heartbeat);
                return;
            case GroupEffect.FindTopics:
                RefreshTopics(_cluster.View.Number);
                return;
            case GroupEffect.Revoke revoke:
                Context.Parent.Tell(new RevokeCommand(revoke.AreLost));
                return;
            case GroupEffect.Assign assign:
                (_lastResponseAt, _pause) = (Now, TimeSpan.Zero);
                _logging.Debug(
                    "Group {0}: generation {1} assigns {2} partitions", _settings.GroupId, _membership.Generation,
                    assign.Partitions.Length);
                Context.Parent.Tell(
                    new AssignedByGroup(assign.Partitions, new GroupIdentity(_membership.Generation, _membership.MemberId)));
                return;
            case GroupEffect.JoinLater:
                _pause = _cluster.Settings.MetadataBackoff.After(_pause);
                Timers.StartSingleTimer(new JoinTick(), new JoinTick(), _pause);
                return;
            case GroupEffect.Fail fail:
                Context.Parent.Tell(new GroupFailed(fail.Error));
                return;
            case GroupEffect.Nothing:
                return;
            case GroupEffect.Send or GroupEffect.BecomeClassic:
                throw new InvariantException($"a classic member can execute {effect}");
            case null:
                missingCase = new ArgumentNullException(nameof(effect));
                break;
        }

        throw missingCase;
    }

    private void Ask<TReply>(ISessionRequest request, TimeSpan timeout)
        where TReply : ISessionReply =>
        _cluster.AskAnyAsync<TReply>(request, timeout, _ended.Token)
            .PipeTo(Self, Self, reply => reply, error => new RequestFailed(AsBrokerError(error)));

    private void OnRequestFailed(RequestFailed failed)
    {
        if (failed.Error is BrokerUnavailableException { WasNeverAvailable: true })
        {
            Context.Parent.Tell(failed.Error);
        }

        Execute(_membership.OnFailed(failed.Error));
    }

    private void SendHeartbeat(HeartbeatGroup heartbeat)
    {
        if (!_isHeartbeatSent)
        {
            _isHeartbeatSent = true;
            _cluster.AskAnyAsync<GroupReply>(heartbeat, _settings.SessionTimeout, _ended.Token).PipeTo(
                Self,
                Self,
                reply => new HeartbeatCompleted(heartbeat.Generation, reply.Error, null),
                error => new HeartbeatCompleted(heartbeat.Generation, SessionError.None, error));
        }
    }

    private void OnHeartbeatCompleted(HeartbeatCompleted completed)
    {
        _isHeartbeatSent = false;
        if (completed.Failure is null)
        {
            _lastResponseAt = Now;
            Execute(_membership.OnResponse(completed.Generation, completed.Error));
        }
        else
        {
            _logging.Debug("Group {0}: a heartbeat failed: {1}", _settings.GroupId, completed.Failure.Message);
        }
    }

    private void OnHeartbeatTick()
    {
        Execute(_membership.OnHeartbeatDue());
        if (_membership.State == GroupState.Stable && Now - _lastResponseAt > _settings.SessionTimeout)
        {
            Execute(_membership.OnSessionLost());
        }

        WatchTopics();
    }

    /// <summary>The group leader triggers a rebalance when topics or partitions appear. Metadata refreshes periodically by itself; missing
    /// topics are refreshed here.</summary>
    private void WatchTopics()
    {
        if (_membership.State != GroupState.Stable || _membership.WatchedTopics.IsEmpty)
        {
            return;
        }

        var counts = CountPartitions();
        Execute(_membership.OnTopics(counts));
        if (_membership.WatchedTopics.Any(topic => !counts.ContainsKey(topic)))
        {
            RefreshTopics(_cluster.View.Number);
        }
    }

    private void RefreshTopics(long newerThan)
    {
        if (!_isRefreshing)
        {
            _isRefreshing = true;
            _cluster.RefreshAsync(
                [.. _membership.WatchedTopics.Union(_topics, StringComparer.Ordinal)], createMissing: false, newerThan, _ended.Token)
                .PipeTo(Self, Self, _ => new TopicsFound(null), error => new TopicsFound(AsBrokerError(error)));
        }
    }

    private void OnTopicsFound(TopicsFound found)
    {
        _isRefreshing = false;
        if (_membership.State == GroupState.Counting && _membership.WatchedTopics.Any(topic => !_cluster.View.Topics.ContainsKey(topic))
            && found.Error is null)
        {
            RefreshTopics(-1);    // the completed refresh covered only an earlier generation's topics
            return;
        }

        Execute(found.Error is null ? _membership.OnTopics(CountPartitions()) : _membership.OnFailed(found.Error));
    }

    private Dictionary<string, int> CountPartitions() => _membership.WatchedTopics
        .Where(topic => _cluster.View.Topics.TryGetValue(topic, out var known) && !known.Partitions.IsDefaultOrEmpty)
        .ToDictionary(topic => topic, topic => _cluster.View.Topics[topic].Partitions.Length, StringComparer.Ordinal);

    private void OnLeave()
    {
        if (_membership.Leave() is GroupEffect.Send leave)
        {
            _cluster.AskAnyAsync<GroupReply>(leave.Request, LeaveTimeout, _ended.Token)
                .PipeTo(Self, Self, _ => new LeftGroup(), _ => new LeftGroup());
        }
        else
        {
            Context.Parent.Tell(new LeftGroup());
        }
    }

    private static BrokerException AsBrokerError(Exception error) =>
        error as BrokerException ?? new BrokerException(SessionError.None, false, error.Message, error);

    private sealed record HeartbeatCompleted(int Generation, SessionError Error, Exception? Failure);

    private sealed record RequestFailed(BrokerException Error);

    private sealed record TopicsFound(BrokerException? Error);

    private sealed record HeartbeatTick;

    private sealed record JoinTick;
}

/// <summary>To the engine: add these partitions to the assignment.</summary>
internal sealed record AssignedByGroup(ImmutableArray<TopicPartition> Partitions, GroupIdentity Identity);

/// <summary>To the engine: revoke partitions. The reply is one <see cref="RevocationCompleted"/>, even if the command is repeated
/// meanwhile.</summary>
internal sealed record RevokeCommand(bool AreLost)
{
    /// <summary>Null: all.</summary>
    public ImmutableArray<TopicPartition>? Only { get; init; }
}

/// <summary>To the member: the revocation is complete.</summary>
internal sealed record RevocationCompleted;

/// <summary>To the engine: a fatal error has ended the membership.</summary>
internal sealed record GroupFailed(GroupException Error);

/// <summary>To the member: a commit failed with this error.</summary>
internal sealed record CommitRejected(int Generation, SessionError Error);

/// <summary>To the member: this partition's topic was deleted and created again, so it must be revoked and assigned again. The engine
/// repeats that until it is revoked.</summary>
internal sealed record TopicRecreated(AssignedPartition Partition)
{
    public bool IsOver => Partition.IsRevoked;
}

/// <summary>To the member: leave the group. Answered by <see cref="LeftGroup"/>.</summary>
internal sealed record LeaveCommand;

/// <summary>To the engine: the member has left.</summary>
internal sealed record LeftGroup;
