using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Cluster;

/// <summary>
/// Runs one request of a producer or consumer: tries one address after another, with backoff, until a final response or the deadline.
/// </summary>
/// <remarks>Each attempt sends an Identify, so an unreachable address fails at once. A request that the node may hold is sent only after
/// the node has identified itself, and is not resent while that node is alive. A response counts whichever attempt it belongs to. A group's
/// coordinator is found by trying each node, and is then cached.</remarks>
internal sealed class RequestActor : ReceiveActor, IWithTimers
{
    private readonly ClusterAccess _cluster;
    private readonly RequestPlan _plan;
    private readonly AttemptLog _log = new();
    private readonly RetrySchedule _retries;
    private readonly string? _group;
    private ImmutableArray<string> _round = [];
    private int _inRound;
    private int _attempt;
    private TimeSpan _begunAt;
    private TimeSpan _lastResponseAt;
    private TimeSpan _previousResponseAt;
    private bool _hadNoResponseInRound;
    private string _address = "";
    private IActorRef? _watched;
    private bool _isAttemptOpen;
    private bool _isOver;
    private bool _hasFollowed;

    public RequestActor(ClusterAccess cluster, RequestPlan plan)
    {
        _cluster = cluster;
        _plan = plan;
        _retries = new RetrySchedule(cluster.Settings.MetadataBackoff, cluster.FirstContact);
        _group = RequestRules.GroupOf(plan.Request);
        Receive<RequestRefused>(OnRefused);
        Receive<ISessionReply>(OnReply);
        Receive<ActorIdentity>(OnIdentity);
        Receive<BrokerUnreachable>(OnUnreachable);
        Receive<Terminated>(OnTerminated);
        Receive<AttemptTimeout>(tick =>
        {
            var hint = cluster.FirstContact.WasMade ? "" : $": {KafkaConnection.NoResponseHint(cluster.Settings.Security)}";
            EndAttempt(
                tick.Attempt, SessionError.None, $"no response within {cluster.Settings.ConnectTimeout.TotalSeconds} s{hint}",
                mustPause: false);
        });
        Receive<AttemptTick>(_ => BeginAttempt());
        Receive<DeadlineTick>(_ => OnDeadline());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private string What => _plan.Request.GetType().Name;

    protected override void PreStart()
    {
        _begunAt = _lastResponseAt = _previousResponseAt = Now;
        Timers.StartSingleTimer(nameof(DeadlineTick), new DeadlineTick(), _plan.Timeout);
        BeginAttempt();
    }

    protected override void PostStop()
    {
        if (!_isOver)
        {
            Fail(new ClientClosedException($"{What} had no outcome when the client ended; {_log}"));
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        if (!_isOver)
        {
            _plan.Fail(new BrokerException(SessionError.None, false, $"{What} failed in the client: {reason.Message}", reason));
        }
    }

    protected override void PostRestart(Exception reason)
    {
        _isOver = true;    // the previous incarnation has reported the outcome
        Context.Stop(Self);
    }

    private void BeginAttempt()
    {
        var address = NextAddress();
        _attempt++;
        _address = address;
        _isAttemptOpen = true;
        _log.Begin(address);
        var node = _cluster.RouteTo(address);
        node.Tell(new Identify(_attempt), Self);
        if (!RequestRules.MayBeHeld(_plan.Request))
        {
            node.Tell(_plan.Request, Self);
        }

        Timers.StartSingleTimer(nameof(AttemptTimeout), new AttemptTimeout(_attempt), _cluster.Settings.ConnectTimeout);
    }

    private string NextAddress()
    {
        if (_inRound >= _round.Length)
        {
            _round = _cluster.Contacts.InOrder(_cluster.View.Nodes.Values, _group);
            (_inRound, _hadNoResponseInRound) = (0, true);
        }

        return _round[_inRound++];
    }

    private void OnIdentity(ActorIdentity identity)
    {
        if (!_isAttemptOpen || !Equals(identity.MessageId, _attempt))
        {
            return;
        }

        if (identity.Subject is not { } sessions)
        {
            EndAttempt(_attempt, SessionError.None, "unreachable", mustPause: false);
            return;
        }

        Reached();
        if (RequestRules.MayBeHeld(_plan.Request))
        {
            _watched = Context.Watch(sessions);
            Timers.Cancel(nameof(AttemptTimeout));
            sessions.Tell(_plan.Request, Self);
        }
    }

    private void OnUnreachable(BrokerUnreachable node)
    {
        if (!_isAttemptOpen || node.Address != _address)
        {
            return;
        }

        if (node.Reason == KafkaConnection.Starting)
        {
            // The ApiVersions response of a starting node does not count as contact.
            (_lastResponseAt, _hadNoResponseInRound) = (_previousResponseAt, true);
        }

        EndAttempt(_attempt, SessionError.None, node.Reason, mustPause: false, node.IsPermanent);
    }

    private void Reached()
    {
        _log.Reached();
        _cluster.FirstContact.Make();
        (_previousResponseAt, _lastResponseAt, _hadNoResponseInRound) = (_lastResponseAt, Now, false);
    }

    private void OnTerminated(Terminated terminated)
    {
        if (terminated.ActorRef.Equals(_watched))
        {
            _watched = null;
            EndAttempt(_attempt, SessionError.None, "the connection closed", mustPause: false);
        }
    }

    private void OnRefused(RequestRefused refused)
    {
        Reached();
        _cluster.Contacts.Remember(_address);
        if (refused.Error == SessionError.NotCoordinator && FollowCoordinator())
        {
            return;
        }

        RememberCoordinator(refused.Error);
        if (RequestRules.IsRetriable(refused.Error))
        {
            EndAttempt(
                _attempt, refused.Error, $"it refused: {refused.Error}, {refused.Message}",
                mustPause: refused.Error != SessionError.NotCoordinator);
            return;
        }

        Fail(SessionErrors.ToException(refused.Error, $"{What} was refused by {_address}: {refused.Error}, {refused.Message}"));
    }

    private void OnReply(ISessionReply reply)
    {
        Reached();
        var error = RequestRules.ErrorOf(reply);
        RememberCoordinator(error);
        if (RequestRules.IsRetriable(error))
        {
            EndAttempt(_attempt, error, $"it returned {error}", mustPause: error != SessionError.NotCoordinator);
        }
        else if (_plan.ReplyType.IsInstanceOfType(reply))
        {
            _cluster.Contacts.Remember(_address);
            _isOver = true;
            _plan.Succeed(reply);
            Context.Stop(Self);
        }
        else
        {
            Fail(
                new BrokerException(
                    SessionError.None, false,
                    $"{What} was answered by {_address} with {reply.GetType().Name}, not {_plan.ReplyType.Name}: it speaks another version "
                        + "of the protocol."));
        }
    }

    /// <summary>Follows a redirect to the group's coordinator at once, but only once between backoffs, to avoid loops.</summary>
    private bool FollowCoordinator()
    {
        if (_hasFollowed || _group is null || !_isAttemptOpen || _cluster.Contacts.CoordinatorOf(_group) is not { } coordinator
            || coordinator == _address)
        {
            return false;
        }

        _hasFollowed = true;
        _log.Failed(_address, SessionError.NotCoordinator, $"it is not the coordinator, {coordinator} is");
        (_isAttemptOpen, _inRound) = (false, _round.Length);    // the next round starts with the coordinator
        Timers.Cancel(nameof(AttemptTimeout));
        BeginAttempt();
        return true;
    }

    private void RememberCoordinator(SessionError error)
    {
        if (_group is null || error is SessionError.Overloaded or SessionError.ShuttingDown)
        {
            return;
        }

        if (error is SessionError.NotCoordinator or SessionError.CoordinatorNotAvailable)
        {
            _cluster.Contacts.ForgetCoordinator(_group);
            return;
        }

        _cluster.Contacts.RememberCoordinator(_group, _address);
        _inRound = _round.Length;    // the next round starts with the coordinator
    }

    private void Fail(BrokerException error)
    {
        _isOver = true;
        _plan.Fail(error);
        Context.Stop(Self);
    }

    /// <param name="mustPause">Whether to back off before the next address. Otherwise it backs off only after the last one.</param>
    private void EndAttempt(int attempt, SessionError error, string reason, bool mustPause, bool isPermanent = false)
    {
        if (attempt != _attempt || !_isAttemptOpen)
        {
            return;
        }

        _isAttemptOpen = false;
        Timers.Cancel(nameof(AttemptTimeout));
        _log.Failed(_address, error, reason, isPermanent);
        if (_watched is { } watched)
        {
            Context.Unwatch(watched);
            _watched = null;
        }

        var isRoundOver = _inRound >= _round.Length;
        if (isRoundOver && error == SessionError.NotCoordinator)
        {
            // The coordinator must be a node that the view lacks.
            Context.Parent.Tell(ClusterActor.RefreshNodes.Instance);
        }

        if (mustPause || isRoundOver)
        {
            Pause(isRoundOver && _hadNoResponseInRound);
        }
        else
        {
            BeginAttempt();
        }
    }

    /// <param name="areAllUnreachable">Whether all addresses were tried, and no broker responded.</param>
    private void Pause(bool areAllUnreachable)
    {
        _hasFollowed = false;
        var isMisconfigured = areAllUnreachable && !_cluster.FirstContact.WasMade && _log.IsPermanent;
        if (isMisconfigured || _retries.Next(Now - _begunAt, areAllUnreachable) is not { } pause)
        {
            FailUnavailable();
            return;
        }

        if (areAllUnreachable)
        {
            Context.Parent.Tell(new AllBrokersUnreachable(_log.Trouble, Now - _lastResponseAt, IsOver: false));
        }

        Timers.StartSingleTimer(nameof(AttemptTick), new AttemptTick(), pause);
    }

    private void OnDeadline()
    {
        if (!_log.HasReachedBroker)
        {
            FailUnavailable();
            return;
        }

        if (_isAttemptOpen && _log.LastReason.Length == 0)
        {
            _log.Failed(_address, SessionError.None, "no response");
        }

        Fail(new BrokerTimeoutException(
            $"{What} had no outcome within {_plan.Timeout}; {_log}",
            _log.LastError == SessionError.None ? SessionError.TimedOut : _log.LastError));
    }

    private void FailUnavailable()
    {
        Context.Parent.Tell(new AllBrokersUnreachable(_log.Trouble, Now - _lastResponseAt, IsOver: true));
        Fail(new BrokerUnavailableException(_log.Trouble) { WasNeverAvailable = !_cluster.FirstContact.WasMade });
    }

    /// <summary>The attempt's node has not responded within the connect timeout.</summary>
    private sealed record AttemptTimeout(int Attempt) : IDeadLetterSuppression;

    /// <summary>The backoff has elapsed.</summary>
    private sealed record AttemptTick;

    private sealed record DeadlineTick;
}
