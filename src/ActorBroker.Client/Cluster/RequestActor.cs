using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Cluster;

/// <summary>
/// Retries one metadata or group request of a producer or consumer: tries one broker after another, with backoff, until a final response or
/// the deadline.
/// </summary>
/// <remarks>An attempt connects to a broker and then sends the request. A round is one attempt at each known address. Every such request
/// is safe to repeat, so a slow broker keeps its connection and its late response is accepted too. A long poll is not resent while its
/// broker stays connected.</remarks>
internal sealed class RequestActor : ReceiveActor, IWithTimers
{
    private readonly ClusterAccess _cluster;
    private readonly RequestPlan _plan;
    private readonly AttemptLog _attempts = new();
    private readonly RetrySchedule _retries;
    private readonly string? _group;
    private ImmutableArray<string> _round = [];
    private int _nextInRound;
    private int _attempt;
    private TimeSpan _startedAt;
    private TimeSpan _lastResponseAt;
    private TimeSpan _previousResponseAt;
    private bool _hadNoResponseInRound;
    private string _address = "";
    private bool _isAttemptOpen;
    private bool _isFinished;
    private bool _hasFollowedRedirect;

    public RequestActor(ClusterAccess cluster, RequestPlan plan)
    {
        _cluster = cluster;
        _plan = plan;
        _retries = new RetrySchedule(cluster.Settings.MetadataBackoff, cluster.FirstContact);
        _group = RequestRules.GroupOf(plan.Request);
        Receive<RequestRefused>(OnRefused);
        Receive<ISessionReply>(OnReply);
        Receive<BrokerConnected>(OnConnected);
        Receive<BrokerUnreachable>(OnUnreachable);
        Receive<AttemptTimeout>(tick =>
        {
            var hint = cluster.FirstContact.IsEstablished ? "" : $": {KafkaConnection.NoResponseHint(cluster.Settings.Security)}";
            EndAttempt(
                tick.Attempt, SessionError.None, $"no response within {cluster.Settings.ConnectTimeout.TotalSeconds} s{hint}",
                mustBackOff: false);
        });
        Receive<BackoffTick>(_ => BeginAttempt());
        Receive<DeadlineTick>(_ => OnDeadline());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private string RequestName => _plan.Request.GetType().Name;

    protected override void PreStart()
    {
        _startedAt = _lastResponseAt = _previousResponseAt = Now;
        Timers.StartSingleTimer(nameof(DeadlineTick), new DeadlineTick(), _plan.Timeout);
        BeginAttempt();
    }

    protected override void PostStop()
    {
        if (!_isFinished)
        {
            Fail(new ClientClosedException($"{RequestName} had no outcome when the client ended; {_attempts}"));
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        if (!_isFinished)
        {
            _plan.Fail(new BrokerException(SessionError.None, false, $"{RequestName} failed in the client: {reason.Message}", reason));
        }
    }

    protected override void PostRestart(Exception reason)
    {
        _isFinished = true;    // the previous incarnation has reported the outcome
        Context.Stop(Self);
    }

    private void BeginAttempt()
    {
        var address = NextAddress();
        _attempt++;
        _address = address;
        _isAttemptOpen = true;
        _attempts.Begin(address);
        _cluster.RouteTo(address).Tell(new ConnectToBroker(_attempt), Self);
        Timers.StartSingleTimer(nameof(AttemptTimeout), new AttemptTimeout(_attempt), _cluster.Settings.ConnectTimeout);
    }

    private string NextAddress()
    {
        if (_nextInRound >= _round.Length)
        {
            _round = _cluster.Contacts.InOrder(_cluster.View.Nodes.Values, _group);
            (_nextInRound, _hadNoResponseInRound) = (0, true);
        }

        return _round[_nextInRound++];
    }

    private void OnConnected(BrokerConnected connected)
    {
        if (!_isAttemptOpen || connected.Attempt != _attempt)
        {
            return;
        }

        RecordResponse();
        if (RequestRules.IsLongPoll(_plan.Request))
        {
            Timers.Cancel(nameof(AttemptTimeout));
        }

        _cluster.RouteTo(_address).Tell(_plan.Request, Self);
    }

    private void OnUnreachable(BrokerUnreachable node)
    {
        if (!_isAttemptOpen || node.Address != _address)
        {
            return;
        }

        if (node.Reason == KafkaConnection.Starting)
        {
            // A starting broker responds to ApiVersions but serves nothing, so it counts as unreachable.
            (_lastResponseAt, _hadNoResponseInRound) = (_previousResponseAt, true);
        }

        EndAttempt(_attempt, SessionError.None, node.Reason, mustBackOff: false, node.IsPermanent);
    }

    private void RecordResponse()
    {
        _attempts.Reached();
        _cluster.FirstContact.MarkEstablished();
        (_previousResponseAt, _lastResponseAt, _hadNoResponseInRound) = (_lastResponseAt, Now, false);
    }

    private void OnRefused(RequestRefused refused)
    {
        RecordResponse();
        _cluster.Contacts.MarkResponded(_address);
        if (refused.Error == SessionError.NotCoordinator && FollowCoordinator())
        {
            return;
        }

        RememberCoordinator(refused.Error);
        if (RequestRules.IsRetriable(refused.Error))
        {
            EndAttempt(
                _attempt, refused.Error, $"it refused: {refused.Error}, {refused.Message}",
                mustBackOff: refused.Error != SessionError.NotCoordinator);
            return;
        }

        Fail(SessionErrors.ToException(refused.Error, $"{RequestName} was refused by {_address}: {refused.Error}, {refused.Message}"));
    }

    private void OnReply(ISessionReply reply)
    {
        RecordResponse();
        var error = RequestRules.ErrorOf(reply);
        RememberCoordinator(error);
        if (RequestRules.IsRetriable(error))
        {
            EndAttempt(_attempt, error, $"it returned {error}", mustBackOff: error != SessionError.NotCoordinator);
        }
        else if (_plan.ReplyType.IsInstanceOfType(reply))
        {
            _cluster.Contacts.MarkResponded(_address);
            if (reply is ClusterDescribed cluster && MayBeCutOff(cluster)) _cluster.Contacts.Deprioritize(_address);
            _isFinished = true;
            _plan.Succeed(reply);
            Context.Stop(Self);
        }
        else
        {
            var mismatch = $"{RequestName} was answered by {_address} with {reply.GetType().Name}, not {_plan.ReplyType.Name}";
            Fail(new BrokerException(SessionError.None, false, $"{mismatch}: it speaks another version of the protocol."));
        }
    }

    /// <summary>A broker that hears nothing from the others knows no controller, and never learns of new leaders.</summary>
    private static bool MayBeCutOff(ClusterDescribed cluster) => cluster.Controller == Messages.NodeId.None
        && cluster.Topics.Any(topic => topic.Partitions.Any(partition => partition.Leader == Messages.NodeId.None));

    /// <summary>Follows a redirect to the group's coordinator at once, but only once between backoffs, to avoid loops.</summary>
    private bool FollowCoordinator()
    {
        if (_hasFollowedRedirect || _group is null || !_isAttemptOpen || _cluster.Contacts.CoordinatorOf(_group) is not { } coordinator
            || coordinator == _address)
        {
            return false;
        }

        _hasFollowedRedirect = true;
        _attempts.Failed(_address, SessionError.NotCoordinator, $"it is not the coordinator, {coordinator} is");
        (_isAttemptOpen, _nextInRound) = (false, _round.Length);    // the next round starts with the coordinator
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
        _nextInRound = _round.Length;    // the next round starts with the coordinator
    }

    private void Fail(BrokerException error)
    {
        _isFinished = true;
        _plan.Fail(error);
        Context.Stop(Self);
    }

    /// <param name="mustBackOff">Whether to back off before the next address. Otherwise it backs off only after the last one.</param>
    private void EndAttempt(int attempt, SessionError error, string reason, bool mustBackOff, bool isPermanent = false)
    {
        if (attempt != _attempt || !_isAttemptOpen)
        {
            return;
        }

        _isAttemptOpen = false;
        Timers.Cancel(nameof(AttemptTimeout));
        _attempts.Failed(_address, error, reason, isPermanent);
        var isRoundOver = _nextInRound >= _round.Length;
        if (isRoundOver && error == SessionError.NotCoordinator)
        {
            // No known broker is the coordinator, so the metadata lacks a broker.
            Context.Parent.Tell(ClusterActor.RefreshNodes.Instance);
        }

        if (mustBackOff || isRoundOver)
        {
            BackOff(isRoundOver && _hadNoResponseInRound);
        }
        else
        {
            BeginAttempt();
        }
    }

    /// <param name="areAllUnreachable">Whether all addresses were tried, and no broker responded.</param>
    private void BackOff(bool areAllUnreachable)
    {
        _hasFollowedRedirect = false;
        var isMisconfigured = areAllUnreachable && !_cluster.FirstContact.IsEstablished && _attempts.IsPermanent;
        if (isMisconfigured || _retries.Next(Now - _startedAt, areAllUnreachable) is not { } pause)
        {
            FailUnavailable();
            return;
        }

        if (areAllUnreachable)
        {
            Context.Parent.Tell(new AllBrokersUnreachable(_attempts.FailureSummary, Now - _lastResponseAt, IsOver: false));
        }

        Timers.StartSingleTimer(nameof(BackoffTick), new BackoffTick(), pause);
    }

    private void OnDeadline()
    {
        if (!_attempts.HasReachedBroker)
        {
            FailUnavailable();
            return;
        }

        if (_isAttemptOpen && _attempts.LastReason.Length == 0)
        {
            _attempts.Failed(_address, SessionError.None, "no response");
        }

        Fail(new BrokerTimeoutException(
            $"{RequestName} had no outcome within {_plan.Timeout}; {_attempts}",
            _attempts.LastError == SessionError.None ? SessionError.TimedOut : _attempts.LastError));
    }

    private void FailUnavailable()
    {
        Context.Parent.Tell(new AllBrokersUnreachable(_attempts.FailureSummary, Now - _lastResponseAt, IsOver: true));
        Fail(new BrokerUnavailableException(_attempts.FailureSummary) { WasNeverAvailable = !_cluster.FirstContact.IsEstablished });
    }

    /// <summary>The attempt's node has not responded within the connect timeout.</summary>
    private sealed record AttemptTimeout(int Attempt) : IDeadLetterSuppression;

    /// <summary>The backoff has elapsed.</summary>
    private sealed record BackoffTick;

    private sealed record DeadlineTick;
}
