using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Cluster;

/// <summary>Owns the client's cluster metadata. One metadata refresh runs at a time; callers that arrive meanwhile share it or wait for
/// the next.</summary>
internal sealed class ClusterActor : ReceiveActor, IWithTimers
{
    private const long BackgroundId = 0;    // the ID of the actor's own refreshes

    /// <summary>Long enough that a broker restart causes no warning.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(3);

    private readonly ClusterAccess _cluster;
    private readonly RefreshThrottle _throttle;
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly List<Waiter> _waiters = [];
    private readonly Dictionary<string, long> _describedAt = new(StringComparer.Ordinal);    // the view number of each topic's last refresh
    private long _allDescribedAt;
    private readonly WarningThrottle _warningThrottle = new();
    private string? _lastFailure;    // the last connection failure since the last successful refresh
    private bool _isFetching;

    public ClusterActor(ClusterAccess cluster)
    {
        _cluster = cluster;
        _throttle = new RefreshThrottle(cluster.Settings.MetadataBackoff);
        Receive<RefreshView>(OnRefresh);
        Receive<SchedulerClock.TimerTick>(tick => tick.Callback(tick.State));
        Receive<Abandon>(abandon => Complete(waiter => waiter.Id == abandon.Id, _ => { }));
        Receive<RefreshNodes>(_ => RefreshInBackground([]));
        Receive<Fetched>(OnFetched);
        Receive<FetchFailed>(OnFetchFailed);
        Receive<AllBrokersUnreachable>(OnAllBrokersUnreachable);
        Receive<FetchTick>(_ => FetchWhenDue());
        Receive<WaiterTick>(OnWaiterTick);
        Receive<MaxAgeTick>(_ => OnMaxAge());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(MaxAgeTick), new MaxAgeTick(), _cluster.Settings.MetadataMaxAge);

    protected override void PostStop() => _cluster.Dispose();

    /// <summary>Keeps the connections and their requests, and fails the pending refreshes.</summary>
    protected override void PreRestart(Exception reason, object message) =>
        Complete(
            _ => true, waiter => waiter.Fail(
                new BrokerException(SessionError.None, true, $"The client lost its cluster metadata: {reason.Message}", reason)));

    protected override void PostRestart(Exception reason) => PreStart();

    private void OnRefresh(RefreshView command)
    {
        var waiter = new Waiter(
            command.Id, command.Topics?.ToImmutableHashSet(StringComparer.Ordinal), command.CreateMissing && command.Topics is not null,
            command.NewerThan, command.Done);
        if (IsSatisfied(waiter))
        {
            waiter.Succeed(_cluster.View);
            return;
        }

        _waiters.Add(waiter);
        Timers.StartSingleTimer(waiter.Id, new WaiterTick(waiter.Id), _cluster.Settings.RequestTimeout);
        FetchWhenDue();
    }

    private bool IsSatisfied(Waiter waiter)
    {
        var view = _cluster.View;
        var newerThan = Math.Max(waiter.NewerThan, 0);
        return waiter.Topics is null
            ? _allDescribedAt > newerThan
            : view.Number > newerThan && waiter.Topics.All(topic => _describedAt.GetValueOrDefault(topic) > newerThan
                && !(waiter.CreateMissing && view.Topics[topic].Error == SessionError.UnknownTopicOrPartition));
    }

    private void FetchWhenDue()
    {
        if (_isFetching || _waiters.Count == 0)
        {
            return;
        }

        var wait = _throttle.Wait(Now);
        if (wait > TimeSpan.Zero)
        {
            Timers.StartSingleTimer(nameof(FetchTick), new FetchTick(), wait);
            return;
        }

        Timers.Cancel(nameof(FetchTick));
        _isFetching = true;
        _throttle.Begin(Now);
        Fetch();
    }

    /// <summary>Sends one metadata request for all waiters that agree with the first on auto-creation.</summary>
    private void Fetch()
    {
        var createMissing = _waiters[0].CreateMissing;
        var served = _waiters.Where(waiter => waiter.CreateMissing == createMissing).ToArray();
        foreach (var waiter in served)
        {
            waiter.IsInFetch = true;
        }

        var topics = served.Any(waiter => waiter.Topics is null) ? (ImmutableArray<string>?)null
            : [.. served.SelectMany(waiter => waiter.Topics ?? []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var request = new DescribeCluster(topics, createMissing);
        _cluster.AskAnyAsync<ClusterDescribed>(request, _cluster.Settings.RequestTimeout, CancellationToken.None)
            .PipeTo(Self, Self, reply => new Fetched(reply, topics is null), error => new FetchFailed(error));
    }

    private void OnFetched(Fetched fetched)
    {
        EndFetch();
        _lastFailure = null;
        var view = _cluster.View.Merge(fetched.Response, fetched.AreAllTopics);
        _cluster.Publish(view);
        RecordRefreshedTopics(view, fetched);
        Complete(waiter => waiter.IsInFetch || IsSatisfied(waiter), waiter => waiter.Succeed(view));
        FetchWhenDue();
    }

    private void RecordRefreshedTopics(ClusterView view, Fetched fetched)
    {
        if (fetched.AreAllTopics)
        {
            _describedAt.Clear();
            _allDescribedAt = view.Number;
        }

        foreach (var topic in fetched.Response.Topics)
        {
            _describedAt[topic.Name] = view.Number;
        }
    }

    private void OnFetchFailed(FetchFailed failed)
    {
        EndFetch();
        if (failed.Error is not BrokerUnavailableException)
        {
            _logging.Warning("Could not refresh cluster metadata: {0}", failed.Error.Message);
        }

        Complete(waiter => waiter.IsInFetch, waiter => waiter.Fail(failed.Error));
        FetchWhenDue();
    }

    private void OnAllBrokersUnreachable(AllBrokersUnreachable report)
    {
        _lastFailure = report.FailureSummary;
        if ((report.IsOver || report.For >= WarnAfter) && _warningThrottle.IsDue(Now))
        {
            _logging.Warning("{0}, for {1:0} s now", report.FailureSummary, report.For.TotalSeconds);
        }
    }

    private void EndFetch()
    {
        _isFetching = false;
        _throttle.End(Now);
    }

    private void OnWaiterTick(WaiterTick tick) => Complete(
        waiter => waiter.Id == tick.Id,
        waiter => waiter.Fail(new BrokerUnavailableException(_lastFailure
            ?? $"No node described the cluster within {_cluster.Settings.RequestTimeout}; known are "
                + $"{string.Join(", ", _cluster.Contacts.InOrder(_cluster.View.Nodes.Values))}.")));

    private void OnMaxAge()
    {
        if (_cluster.View.Number == 0)
        {
            return;
        }

        // Evict unknown topics, so that they do not accumulate. A caller that still needs one requests it again.
        foreach (var topic in _cluster.View.Topics.Values.Where(topic => topic.Error == SessionError.UnknownTopicOrPartition))
        {
            _describedAt.Remove(topic.Name);
        }

        _cluster.Publish(_cluster.View.OnlyKnownTopics());
        RefreshInBackground(_cluster.View.Topics.Keys);
    }

    /// <summary>Starts a background refresh, unless one is already pending.</summary>
    private void RefreshInBackground(IEnumerable<string> topics)
    {
        if (!_waiters.Exists(waiter => waiter.Id == BackgroundId))
        {
            OnRefresh(
                new RefreshView(BackgroundId, [.. topics], CreateMissing: false, _cluster.View.Number, Waiter.NewBackgroundCompletion()));
        }
    }

    private void Complete(Predicate<Waiter> which, Action<Waiter> how)
    {
        foreach (var waiter in _waiters.FindAll(which))
        {
            _waiters.Remove(waiter);
            Timers.Cancel(waiter.Id);
            how(waiter);
        }
    }

    /// <summary>From a request: the view lacks a node, so refresh it.</summary>
    internal sealed record RefreshNodes : IClusterMessage
    {
        public static readonly RefreshNodes Instance = new();
    }

    private sealed record Fetched(ClusterDescribed Response, bool AreAllTopics) : IClusterMessage;

    private sealed record FetchFailed(Exception Error) : IClusterMessage, IDeadLetterSuppression;

    private sealed record WaiterTick(long Id) : IClusterMessage;

    private sealed record FetchTick : IClusterMessage;

    private sealed record MaxAgeTick : IClusterMessage;

    /// <summary>A caller that waits for a newer view.</summary>
    /// <param name="Topics">Null: all.</param>
    private sealed record Waiter(
        long Id, ImmutableHashSet<string>? Topics, bool CreateMissing, long NewerThan, TaskCompletionSource<ClusterView> Done)
    {
        /// <summary>Whether the running refresh includes its topics.</summary>
        public bool IsInFetch { get; set; }

        /// <summary>A completion source for background refreshes, whose failures are only logged.</summary>
        public static TaskCompletionSource<ClusterView> NewBackgroundCompletion()
        {
            var done = new TaskCompletionSource<ClusterView>();
            done.SetCanceled();
            return done;
        }

        public void Succeed(ClusterView view) => Done.TrySetResult(view);

        public void Fail(Exception error) => Done.TrySetException(error);
    }
}
