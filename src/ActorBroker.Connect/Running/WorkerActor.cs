using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Connect.Running;

/// <summary>A member of the consumer group on the connector descriptions topic. Runs a <see cref="ConnectorActor"/> for each task that is
/// placed in its assigned partitions.</summary>
internal sealed class WorkerActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);
    private readonly WorkerContext _workerContext;
    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "connect");
    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<string, (string Revision, IActorRef Actor)> _running = [];
    private Dictionary<string, Work> _wanted = [];
    private ImmutableHashSet<int> _owned = [];
    private Task _membership = Task.CompletedTask;
    private string? _lastError;
    private bool _isListing;
    private bool _isOutdated;
    private bool _isStopping;

    public WorkerActor(WorkerContext workerContext)
    {
        _workerContext = workerContext;
        Receive<Join>(_ => OnJoin());
        Receive<Assigned>(m => UpdateAssignment(_owned.Union(m.Partitions.Select(each => each.Partition))));
        Receive<PartitionsRevoked>(m => UpdateAssignment(_owned.Except(m.Partitions.Select(each => each.Partition))));
        Receive<Changed>(_ => UpdateAssignment(_owned));
        Receive<Listed>(OnListed);
        Receive<ConsumerEnded>(OnConsumerEnded);
        Receive<Terminated>(OnTerminated);
        Receive<Stop>(_ => OnStop());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public void Dispose() => _end.Dispose();

    protected override void PreStart() => OnJoin();

    protected override void PostStop() => _end.Cancel();

    /// <summary>Drops messages from the previous incarnation's consumer, which would undo the current assignment after a restart.</summary>
    protected override bool AroundReceive(Receive receive, object message) => message is InstanceMessage sent
        ? sent.End != _end.Token || base.AroundReceive(receive, sent.Message)
        : base.AroundReceive(receive, message);

    /// <summary>Stops a failed child. Reconciliation recreates it if its task is still assigned.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    /// <summary>Joins the group. A consumed record may be stale, so it only triggers a reload of the catalog.</summary>
    private static async Task RunGroupMemberAsync(WorkerContext workerContext, IActorRef self, CancellationToken ct)
    {
        var topic = await workerContext.Catalog.Descriptions.EnsureAsync(ct);
        await workerContext.Catalog.Statuses.EnsureAsync(ct);
        await using var consumer = workerContext.Client.CreateConsumer<byte[], byte[]>(new()
        {
            GroupId = workerContext.Catalog.GroupId,
            CommitMode = CommitMode.Manual,
            OffsetReset = OffsetReset.Earliest,
            OnAssigned = partitions => Tell(new Assigned(partitions)),
            OnRevoked = Tell,
        });
        consumer.Subscribe(workerContext.Catalog.Descriptions.Name);

        // Watch all partitions too: a task of this worker may belong to a connector whose description is in another worker's partition.
        await using var others = workerContext.Client.CreateConsumer<byte[], byte[]>(new() { OffsetReset = OffsetReset.Earliest });
        others.Assign(topic.Partitions.Select(each => new TopicPartitionStart(new(topic.Name, each.Number), Start.Earliest)));
        using var both = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] watches = [WatchAsync(consumer), WatchAsync(others)];
        var ended = await Task.WhenAny(watches);
        await both.CancelAsync();
        await Task.WhenAny(Task.WhenAll(watches));
        await ended;

        async Task WatchAsync(Consumer<byte[], byte[]> records)
        {
            await foreach (var _ in records.WithCancellation(both.Token)) self.Tell(new Changed());
        }

        Task Tell(object message)
        {
            self.Tell(new InstanceMessage(message, ct));
            return Task.CompletedTask;
        }
    }

    private static async Task<ImmutableDictionary<string, Work>> ListAsync(
        ConnectorCatalog catalog, ImmutableHashSet<int> owned, CancellationToken ct) => (
        from stored in await catalog.ListWithPartitionsAsync(ct)
        from task in ConnectorTask.Of(stored.Connector)
        where owned.Contains(task.Placement(stored.Partition))
        select new Work(stored.Connector, task)).ToImmutableDictionary(work => work.Task.NameIn(work.Connector));

    private void OnJoin()
    {
        var end = _end.Token;
        _membership = RunGroupMemberAsync(_workerContext, Self, end);
        _membership.PipeTo(
            Self,
            success: () => new InstanceMessage(new ConsumerEnded("its consumer has ended"), end),
            failure: cause => new InstanceMessage(new ConsumerEnded(cause.Message), end));
    }

    private void OnConsumerEnded(ConsumerEnded ended)
    {
        Retry(new Join(), ended.Reason);
        UpdateAssignment([]);
    }

    private void UpdateAssignment(ImmutableHashSet<int> owned)
    {
        _owned = owned;
        _isOutdated = _isListing;
        if (owned.IsEmpty || _isStopping)
        {
            _wanted = [];
            Reconcile();
        }
        else if (!_isListing)
        {
            _isListing = true;
            var end = _end.Token;
            ListAsync(_workerContext.Catalog, owned, end).PipeTo(
                Self,
                success: all => new InstanceMessage(new Listed(all, ""), end),
                failure: cause => new InstanceMessage(new Listed(null, cause.Message), end));
        }
    }

    private void OnListed(Listed listed)
    {
        _isListing = false;
        if (_isOutdated)
        {
            UpdateAssignment(_owned);
        }
        else if (listed.Connectors is null)
        {
            Retry(new Changed(), listed.Error);
        }
        else
        {
            (_wanted, _lastError) = (listed.Connectors.ToDictionary(), null);
            Reconcile();
        }
    }

    private void Retry(object what, string error)
    {
        if (_isStopping) return;
        if (error != _lastError) _log.Warning("Could not read the connector definitions; retrying: {0}", error);
        _lastError = error;
        Timers.StartSingleTimer(what, what, RetryPause);
    }

    private void OnTerminated(Terminated terminated)
    {
        _running.Remove(_running.Single(each => each.Value.Actor.Equals(terminated.ActorRef)).Key);
        Reconcile();
    }

    private void OnStop()
    {
        _isStopping = true;
        Timers.CancelAll();
        UpdateAssignment([]);
    }

    /// <summary>A new revision starts when the old one has stopped.</summary>
    private void Reconcile()
    {
        foreach (var (name, (revision, actor)) in _running)
        {
            if (!_wanted.TryGetValue(name, out var wanted) || wanted.Connector.Revision != revision) actor.Tell(new Stop());
        }

        var last = new LastStatuses(_workerContext.Catalog, _end.Token);
        foreach (var (name, (connector, task)) in _wanted.Where(work => !_running.ContainsKey(work.Key)))
        {
            var actor = Context.ActorOf(Props.Create(() => new ConnectorActor(_workerContext, connector, task, last)), name);
            _running[name] = (connector.Revision, Context.Watch(actor));
        }

        if (_isStopping && _running.Count == 0 && !_end.IsCancellationRequested)
        {
            _end.Cancel();
            _membership.WaitAsync(Stop.TimeLimit, _workerContext.Options.Clock)
                .PipeTo(Self, success: () => PoisonPill.Instance, failure: _ => PoisonPill.Instance);
        }
    }

    private sealed record Work(ConnectorDescription Connector, ConnectorTask Task);

    /// <param name="End">Identifies the instance of the actor that the message is for.</param>
    private sealed record InstanceMessage(object Message, CancellationToken End) : IDeadLetterSuppression;

    private sealed record Join;

    private sealed record Changed : IDeadLetterSuppression;

    private sealed record Assigned(ImmutableArray<TopicPartition> Partitions);

    private sealed record Listed(IReadOnlyDictionary<string, Work>? Connectors, string Error);

    private sealed record ConsumerEnded(string Reason);
}
