using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions;

/// <summary>Passes the metadata on to the node's shards, and replaces a shard that fails.</summary>
/// <remarks>It holds no partition itself, and no record or Raft message passes through it. A replacement starts as after a crash of the
/// process: from the current topics, which this actor keeps, and from the journal.</remarks>
internal sealed class PartitionHostActor : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    private static readonly ExponentialBackoff SweepDelays = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(5));

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Guid, TopicImage> _topics = [];
    private readonly ShardRequests _requests = new(Context.Self);
    private readonly RankChanges _rankChanges = new();
    private readonly Shard[] _shards;
    private readonly IActorRef _watch;
    private HostedNode _node = null!;

    /// <summary>Null once all topics that existed at the node's start are hosted.</summary>
    private StoredSummaries? _stored;

    /// <summary>Null unless an I/O error has interrupted it.</summary>
    private FolderSweep? _sweep;

    /// <summary>Null until the metadata is up to date.</summary>
    private PartitionsAtStart? _atStart;
    private NodesDrained _drained = new(ImmutableHashSet<NodeId>.Empty);
    private ImmutableHashSet<int> _peers = [];
    private long _barriers;
    private bool _isClosing;

    /// <param name="throttleOf">A node's replication throttle. Called from any thread.</param>
    /// <param name="watch">The node's <see cref="PeerLivenessActor"/>.</param>
    public PartitionHostActor(
        NodeId node, TopicSettings defaults, PartitionSettings settings, CleanerSettings cleaning, int flushThreads, NodeStorage storage,
        PartitionDirectory directory, Func<NodeId, NodeThrottle?> throttleOf, IReplicaPeers peers, IActorRef watch)
    {
        var count = ShardId.CountFor(settings);
        (_watch, _shards) = (watch, [.. Enumerable.Range(0, count).Select(index => new Shard(new ShardId(index, count)))]);
        Context.ActorOf(Props.Create(() => new DiskWorkersActor(flushThreads, storage, cleaning)), "disk");
        Receive<DiskWorkers>(workers => Start(new HostedNode(
            node, defaults, settings, storage, directory, workers, new TierResources(settings.UploadsMax, cleaning, storage.Clock),
            new ReplicationThrottle(storage.Clock, throttleOf), new UnreadableBatches(_log, storage.Clock), peers, Context.Parent)));
        ReceiveAny(_ => Stash.Stash());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    private IActorRef Journal => field ??= Persistence.Instance.Apply(Context.System).JournalFor("");

    protected override SupervisorStrategy SupervisorStrategy() => new StopOnFailure(OnChildFailed);

    private void Start(HostedNode node)
    {
        _node = node;
        FolderSweep.DeleteLeftovers(node.Storage.Files, node.Storage.PartitionsFolder, _log);
        _stored = StoredSummaries.Read(node.Storage, _log);
        foreach (var shard in _shards)
        {
            shard.Start(Context, node);
            shard.Tell(new StartShard(_stored, Predecessor: null));
        }

        Timers.StartPeriodicTimer(nameof(ReplicaTick), ReplicaTick.Instance, ActiveReplicaTicker.Tick);
        if (node.Settings.IdleTimeout is { } timeout)
        {
            Timers.StartPeriodicTimer(nameof(IdleTick), new IdleTick(), timeout / IdlePartitions.TicksPerTimeout);
        }

        Become(Hosting);
        Stash.UnstashAll();
    }

    private void Hosting()
    {
        Receive<ReplicaTick>(OnTick);
        Receive<IdleTick>(TellAll);
        Receive<ApplyRetention>(TellAll);
        Receive<NodesDrained>(drained => TellAll(_drained = drained));
        Receive<PeerLiveness>(seen => TellAll(_node.Directory.Peers = seen));
        Receive<WatchPeers>(OnWatchPeers);
        Receive<EndSessions>(_watch.Forward);
        Receive<MeasureDisk>(_node.Workers.Measure);
        Receive<SweepFolders>(sweep => OnSweepFolders(sweep.Image));
        Receive<RetrySweep>(retry => Sweep(retry.NextDelay));
        Receive<HostPartitions>(OnTopic);
        Receive<HostedAtStart>(hosted =>
        {
            _stored = null;
            TellAll(hosted);
        });
        Receive<DropTopic>(drop =>
        {
            _topics.Remove(drop.Topic.Id);
            Ask(ShardsOf(drop.Topic), drop, new TopicDropped(drop.Topic.Id), Sender);
        });
        Receive<TransferPartitionLeadership>(OnTransferLeadership);
        Receive<TransferAllLeaderships>(transfer => Ask(_shards, transfer, new LeadershipTransferred(), Sender));
        Receive<ClosePartitions>(close =>
        {
            _isClosing = true;
            Ask(_shards, close, new PartitionsClosed(), Sender);
        });
        Receive<Terminated>(ended => OnShardStopped(ShardOf(ended.ActorRef)!, ended.ActorRef));
        Receive<ActorIdentity>(idle => OnWorkerIdle(_shards[(int)idle.MessageId]));
        Receive<PassivatedStatesRead>(read => Replace(_shards[read.Command.Number], StoredSummaries.Of(read, _log)));
        Receive<PassivatedStatesWritten>(_ => { });    // this actor writes only to drop summaries, which cannot fail
        Receive<object>(
            reply => reply is ShardBarrier or TopicDropped or LeadershipTransferred or PartitionsClosed,
            reply => _requests.OnReply(ShardOf(Sender)!.Id, reply));
    }

    private void OnTick(ReplicaTick tick)
    {
        if (_rankChanges.Poll(_node.Storage.Ranks, _peers))
        {
            TellAll(new RanksChanged());
        }

        TellAll(tick);
    }

    private void TellAll(object message)
    {
        foreach (var shard in _shards)
        {
            shard.Tell(message);
        }
    }

    /// <param name="reply">For the client; null if it is <paramref name="expected"/>.</param>
    private void Ask(Shard[] shards, object command, object expected, IActorRef client, object? reply = null)
    {
        Array.ForEach(shards, shard => shard.Tell(command));
        _requests.Begin(command, expected, shards.Select(shard => shard.Id), client, reply ?? expected);
    }

    private Shard? ShardOf(IActorRef actor) => Array.Find(_shards, shard => shard.Is(actor));

    private Shard[] ShardsOf(TopicImage topic) => Array.FindAll(_shards, shard => shard.Id.HoldsAnyOf(topic));

    private void OnSweepFolders(ClusterImage image)
    {
        _sweep = new FolderSweep(_node.Storage, image, _node.Id, _log, _stored?.States?.Keys);
        Sweep(SweepDelays.Min);
        if (_stored?.ReleaseOthers(image, _node.Id) is { States.Count: > 0 } release)
        {
            Journal.Tell(release);
        }

        TellAll(_atStart = new PartitionsAtStart(image.Topics.Values.ToDictionary(topic => topic.Id, topic => topic.Partitions.Length)));
    }

    /// <summary>Runs in this actor's turn, so that no replica is assigned to a folder while that is being deleted.</summary>
    private void Sweep(TimeSpan retryDelay)
    {
        if (_sweep is null || _sweep.TryRun())
        {
            _sweep = null;
            return;
        }

        Timers.StartSingleTimer(nameof(RetrySweep), new RetrySweep(SweepDelays.After(retryDelay)), retryDelay);
    }

    private void OnTopic(HostPartitions command)
    {
        if (_isClosing)
        {
            return;
        }

        _sweep?.OnHosted(command.Topic);
        var shards = ShardsOf(_topics[command.Topic.Id] = command.Topic);
        Array.ForEach(shards, shard => shard.Tell(command));
        if (command.WhenDone is var (client, reply))
        {
            var barrier = new ShardBarrier(++_barriers);
            Ask(shards, barrier, barrier, client, reply);
        }
    }

    private void OnTransferLeadership(TransferPartitionLeadership command)
    {
        if (_topics.TryGetValue(command.TopicId, out var topic))
        {
            Array.Find(_shards, shard => shard.Id.Holds(new TopicPartition(topic.Name, command.Partition)))?.Tell(command);
        }
    }

    private void OnWatchPeers(WatchPeers command)
    {
        ShardOf(Sender)!.Peers = command.Nodes;
        var peers = _shards.SelectMany(shard => shard.Peers).ToImmutableHashSet();
        if (!peers.SetEquals(_peers))
        {
            _watch.Tell(new WatchPeers(_peers = peers));
        }
    }

    /// <param name="cause">Null if the child stopped without an exception.</param>
    private void OnChildFailed(IActorRef child, Exception? cause)
    {
        if (ShardOf(child) is not { } shard)
        {
            NodeFailure.Of(Context.System).StopNode(child, cause);
            return;
        }

        shard.OnFailed(_node.Directory);
        if (shard.Restarts.TryRestart(_node.Storage.Clock))
        {
            _log.Error(cause, "{0} failed, and its partitions restart: {1}", shard.Id.Name, cause?.Message ?? "it stopped");
        }
        else
        {
            NodeFailure.Of(Context.System).StopNode(child, cause, isRepeated: true);
        }
    }

    /// <summary>The shard's partitions have closed their files, but a disk worker may still flush, compact or delete them. The shard is
    /// therefore replaced only after every worker has answered an <c>Identify</c>.</summary>
    private void OnShardStopped(Shard shard, IActorRef actor)
    {
        if (shard.IsRunning)
        {
            OnChildFailed(actor, cause: null);
        }

        shard.BusyWorkers = _node.Workers.TellAll(new Identify(shard.Id.Index));
    }

    private void OnWorkerIdle(Shard shard)
    {
        if (--shard.BusyWorkers == 0 && NodeFailure.Of(Context.System).Reason is null)
        {
            Journal.Tell(new ReadPassivatedStates(shard.Id.Index));
        }
    }

    private void Replace(Shard shard, StoredSummaries stored)
    {
        var (predecessor, unacknowledged) = (new FailedShard(shard.LedEpochs, shard.Peers), _requests.UnacknowledgedBy(shard.Id));
        var topics = _topics.Values.Where(shard.Id.HoldsAnyOf).ToList();
        shard.Start(Context, _node);
        shard.Tell(new StartShard(stored, predecessor));
        shard.Tell(_node.Directory.Peers);
        shard.Tell(_drained);
        if (_atStart is not null)
        {
            var counts = _atStart.Counts.ToDictionary();
            topics.ForEach(topic => counts[topic.Id] = topic.Partitions.Length);
            shard.Tell(new PartitionsAtStart(counts));
        }

        // Deletions go first, because a recreated topic of the same name needs the folders.
        unacknowledged.FindAll(command => command is DropTopic).ForEach(shard.Tell);
        topics.ForEach(topic => shard.Tell(new HostPartitions(topic)));
        if (_stored is null)
        {
            shard.Tell(new HostedAtStart());
        }

        unacknowledged.FindAll(command => command is not DropTopic).ForEach(shard.Tell);
    }

    private sealed record RetrySweep(TimeSpan NextDelay) : IDeadLetterSuppression;

    /// <summary>Akka's restart would keep the mailbox, whose messages refer to partitions and routes that no longer exist.</summary>
    private sealed class StopOnFailure(Action<IActorRef, Exception> onFailure) : OneForOneStrategy(_ => Directive.Restart)
    {
        public override void ProcessFailure(
            IActorContext context, bool restart, IActorRef child, Exception cause, ChildRestartStats stats,
            IReadOnlyCollection<ChildRestartStats> children)
        {
            onFailure(child, cause);
            context.Stop(child);
        }
    }
}
