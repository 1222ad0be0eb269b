using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Cluster;

/// <summary>One metadata or group request of a producer or consumer, which goes to one broker after another.</summary>
/// <remarks>An attempt connects to a broker and then sends the request. A round is one attempt at each known address. Every such request
/// is safe to repeat, so a slow broker keeps its connection and its late response is accepted too. A long poll is not resent while its
/// broker stays connected.</remarks>
internal sealed class ClusterCall(ClusterAccess cluster, ISessionRequest request)
    : RetryingCall(cluster.RequestClock, cluster.Settings.MetadataBackoff, cluster.Router)
{
    private static readonly TimeSpan MetadataAttemptMax = TimeSpan.FromSeconds(1);

    private readonly AttemptLog _attempts = new();
    private readonly string? _group = RequestRules.GroupOf(request);
    private readonly TaskCompletionSource<(string Address, ISessionReply Reply)> _lateReply = new();
    private Queue<string> _round = [];
    private string _address = "";
    private TimeSpan _lastResponseAt;
    private bool _hadResponseInRound;

    private FirstContact FirstContact => cluster.Router.FirstContact;

    private string RequestName => request.GetType().Name;

    public async Task<TReply> SendAsync<TReply>(TimeSpan timeout, CancellationToken ct)
    {
        if (cluster.Router.Closed.IsCancellationRequested) throw ClosedError();    // the scheduler may have stopped
        using var finished = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var outcome = await Task.WhenAny(RunAsync(TryBrokersAsync, timeout, finished.Token), _lateReply.Task).ConfigureAwait(false);
        _lateReply.TrySetCanceled(CancellationToken.None);
        await finished.CancelAsync().ConfigureAwait(false);
        if (outcome.Exception?.InnerException is BrokerUnavailableException) ReportUnreachable(isOver: true);
        var (address, reply) = await outcome.ConfigureAwait(false);
        return reply switch
        {
            RequestRefused(var error, var message) =>
                throw SessionErrors.ToException(error, $"{RequestName} was refused by {address}: {error}, {message}"),
            TReply expected => expected,
            _ => throw new BrokerException(SessionError.None, false, $"{RequestName} was answered by {address} with "
                + $"{reply.GetType().Name}, not {typeof(TReply).Name}: it speaks another version of the protocol."),
        };
    }

    protected override bool ShouldRetry(BrokerException error) =>
        !(error is BrokerUnavailableException { WasNeverAvailable: true } && _attempts.IsPermanent);

    protected override void OnRetriableError(BrokerException error)
    {
        if (error is BrokerUnavailableException) ReportUnreachable(isOver: false);
    }

    protected override ClientClosedException ClosedError() => new($"{RequestName} had no outcome when the client ended; {_attempts}");

    protected override BrokerException DeadlineError(TimeSpan timeout)
    {
        if (!_attempts.HasReachedBroker) return Unavailable();
        if (_attempts.LastReason.Length == 0) _attempts.Failed(_address, SessionError.None, "no response");
        return new BrokerTimeoutException(
            $"{RequestName} had no outcome within {timeout}; {_attempts}",
            _attempts.LastError == SessionError.None ? SessionError.TimedOut : _attempts.LastError);
    }

    protected override BrokerException? Translate(Exception error) => error is BrokerException or OperationCanceledException
        ? null
        : new BrokerException(SessionError.None, false, $"{RequestName} failed in the client: {error.Message}", error);

    /// <summary>Continues the round until a broker gives a final reply.</summary>
    /// <exception cref="BrokerException">It is time to back off: the round is over, or a broker is busy.</exception>
    private async Task<(string Address, ISessionReply Reply)> TryBrokersAsync(CancellationToken ct)
    {
        var hasFollowedRedirect = false;    // only once between backoffs, to avoid loops
        while (true)
        {
            if (_round.Count == 0)
            {
                (_round, _hadResponseInRound) = (new(cluster.Contacts.InOrder(cluster.View.Nodes.Values, _group)), false);
            }

            _attempts.Begin(_address = _round.Dequeue());
            if (await AttemptAsync(ct).ConfigureAwait(false) is { } reply)
            {
                if (reply is RequestRefused { Error: SessionError.NotCoordinator } && !hasFollowedRedirect && FollowRedirect())
                {
                    hasFollowedRedirect = true;
                    continue;
                }

                if (UpdateContacts(_address, reply)) _round.Clear();    // the next round starts with the coordinator
                var error = RequestRules.ErrorOf(reply);
                if (!RequestRules.IsRetriable(error)) return (_address, reply);
                var reason = reply is RequestRefused refused ? $"it refused: {error}, {refused.Message}" : $"it returned {error}";
                _attempts.Failed(_address, error, reason);
                if (error != SessionError.NotCoordinator) break;

                // No known broker is the coordinator, so the metadata lacks a broker.
                if (_round.Count == 0) cluster.Notify(ClusterActor.RefreshNodes.Instance);
            }

            if (_round.Count == 0) break;
        }

        throw _hadResponseInRound ? new BrokerException(_attempts.LastError, true, _attempts.LastReason) : Unavailable();
    }

    /// <returns>Null if the broker is unreachable or slow.</returns>
    private async Task<ISessionReply?> AttemptAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var (limit, startedAt, previousResponseAt) = (AttemptLimit(), Elapsed, _lastResponseAt);
        var outcome = await WithinLimitAsync(cluster.RouteTo(_address).ConnectAsync()).ConfigureAwait(false);
        if (outcome is BrokerConnected broker)
        {
            RecordResponse();
            var pending = broker.SendAsync(request);

            // A long poll waits on a separate, idle connection, which may not notice that the broker is gone. The pooled one does.
            outcome = !RequestRules.IsLongPoll(request) ? await WithinLimitAsync(pending).ConfigureAwait(false)
                : await Task.WhenAny(pending, broker.Ended).WaitAsync(ct).ConfigureAwait(false) == pending
                ? await pending.ConfigureAwait(false)
                : new BrokerUnreachable(_address, "the connection closed", IsPermanent: false);
            if (outcome is BrokerUnreachable) _ = AcceptLateReplyAsync(_address, pending);
        }

        if (outcome is not BrokerUnreachable lost)
        {
            RecordResponse();
            return (ISessionReply)outcome;
        }

        // A starting broker responds to ApiVersions but serves nothing, so it counts as unreachable.
        if (lost.Reason == KafkaConnection.Starting) (_lastResponseAt, _hadResponseInRound) = (previousResponseAt, false);
        _attempts.Failed(_address, SessionError.None, lost.Reason, lost.IsPermanent);
        return null;

        async Task<ISessionMessage> WithinLimitAsync(Task<ISessionMessage> step)
        {
            try
            {
                var left = startedAt + limit - Elapsed;
                return await step.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, cluster.RequestClock, ct).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                var hint = FirstContact.IsEstablished ? "" : $": {KafkaConnection.NoResponseHint(cluster.Settings.Security)}";
                return new BrokerUnreachable(_address, $"no response within {limit.TotalSeconds} s{hint}", IsPermanent: false);
            }
        }
    }

    /// <summary>Any broker has the metadata, and a rack without power is many silent brokers, so the others are asked early. The first
    /// contact waits longer, because a slow failure may explain a wrong address.</summary>
    private TimeSpan AttemptLimit()
    {
        var hasAlternative = request is DescribeCluster && _round.Count > 0 && FirstContact.IsEstablished;
        var timeout = cluster.Settings.ConnectTimeout;
        return hasAlternative && timeout > MetadataAttemptMax ? MetadataAttemptMax : timeout;
    }

    /// <summary>Runs beside the later attempts, so it touches only thread-safe state.</summary>
    private async Task AcceptLateReplyAsync(string address, Task<ISessionMessage> pending)
    {
        if (await pending.ConfigureAwait(false) is not ISessionReply reply || _lateReply.Task.IsCompleted) return;
        if (reply is RequestRefused { Error: SessionError.NotCoordinator }) return;    // the route has cached the coordinator
        UpdateContacts(address, reply);
        if (!RequestRules.IsRetriable(RequestRules.ErrorOf(reply))) _lateReply.TrySetResult((address, reply));
    }

    /// <summary>Ends the round if the route has found the coordinator at another address, with which the next round starts.</summary>
    private bool FollowRedirect()
    {
        if (_group is null || cluster.Contacts.CoordinatorOf(_group) is not { } coordinator || coordinator == _address) return false;
        cluster.Contacts.MarkResponded(_address);
        _attempts.Failed(_address, SessionError.NotCoordinator, $"it is not the coordinator, {coordinator} is");
        _round.Clear();
        return true;
    }

    /// <returns>Whether the reply shows that its broker coordinates the group.</returns>
    private bool UpdateContacts(string address, ISessionReply reply)
    {
        var (contacts, error) = (cluster.Contacts, RequestRules.ErrorOf(reply));
        if (reply is RequestRefused || !RequestRules.IsRetriable(error)) contacts.MarkResponded(address);
        if (reply is ClusterDescribed { MayBeCutOff: true }) contacts.Deprioritize(address);
        if (_group is null || error is SessionError.Overloaded or SessionError.ShuttingDown) return false;
        var isCoordinator = error is not (SessionError.NotCoordinator or SessionError.CoordinatorNotAvailable);
        if (isCoordinator) contacts.RememberCoordinator(_group, address);
        else contacts.ForgetCoordinator(_group);
        return isCoordinator;
    }

    private void RecordResponse()
    {
        _attempts.Reached();
        FirstContact.MarkEstablished();
        (_lastResponseAt, _hadResponseInRound) = (Elapsed, true);
    }

    private void ReportUnreachable(bool isOver) =>
        cluster.Notify(new AllBrokersUnreachable(_attempts.FailureSummary, Elapsed - _lastResponseAt, isOver));

    private BrokerUnavailableException Unavailable() =>
        new(_attempts.FailureSummary) { WasNeverAvailable = !FirstContact.IsEstablished };
}
