using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>Starts, supervises and stops the partitions that this node holds, one child for each that is awake, and keeps the
/// <see cref="PartitionDirectory"/>.</summary>
/// <remarks>A partition that nobody uses sleeps: it has no actor and no open file, only a route that wakes it.
/// A child that fails is a bug: it is restarted and recovers as after a crash, three times a minute at most; then it stays
/// stopped and its clients get storage errors. A disk error fences the child itself, without this actor.</remarks>
internal sealed class PartitionHostActor : ReceiveActor, IWithTimers
{
    private readonly NodeId _node;
    private readonly TopicSettings _defaults;
    private readonly PartitionSettings _settings;
    private readonly NodeStorage _storage;
    private readonly PartitionDirectory _directory;
    private readonly RouteBoard _routing;
    private readonly IReplicaPeers _peers;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<TopicPartition, HostedPartition> _partitions = [];
    private readonly Dictionary<IActorRef, HostedPartition> _awake = [];
    private readonly DroppedTopics _dropping = new();
    private readonly Dictionary<Guid, TopicImage> _seen = [];
    private readonly List<IActorRef> _flushers = [];
    private readonly List<IActorRef> _folders = [];
    private readonly IActorRef _cleaner;
    private readonly DiskTurns _turns;
    private readonly CatchUpPace _pace;
    private readonly UnreadableBatches _unreadable;
    private readonly IdlePartitions _idle;
    private readonly KnownLogs _known;
    private readonly ReplicaGroups _replicas;
    private IReadOnlySet<NodeId> _drained = ImmutableHashSet<NodeId>.Empty;
    private long _routes;
    private IActorRef? _closedClient;

    /// <param name="throttleOf">What people limited of what a node gives and takes. Any thread.</param>
    /// <param name="watch">The node's <see cref="PeerWatchActor"/>.</param>
    public PartitionHostActor(
        NodeId node, TopicSettings defaults, PartitionSettings settings, CleanerSettings cleaning, int flushThreads, NodeStorage storage, PartitionDirectory directory,
        Func<NodeId, NodeThrottle?> throttleOf, IReplicaPeers peers, IActorRef watch)
    {
        _node = node;
        _defaults = defaults;
        _settings = settings;
        _storage = storage;
        (_directory, _routing) = (directory, new RouteBoard(directory));
        _peers = peers;
        _turns = new DiskTurns(settings.OpeningMax);
        _pace = new CatchUpPace(storage.Clock, throttleOf);
        _unreadable = new UnreadableBatches(_log, storage.Clock);
        _idle = new IdlePartitions(settings, _awake);
        _known = new KnownLogs(storage, settings);
        _replicas = new ReplicaGroups(node, _awake, storage.Clock, watch);
        for (var i = 0; i < flushThreads; i++)
        {
            _flushers.Add(Context.ActorOf(Props.Create(() => new FlushActor()).WithDispatcher("broker.io-dispatcher"), $"flush-{i}"));
            _folders.Add(Context.ActorOf(Props.Create(() => new FolderActor(storage)).WithDispatcher("broker.io-dispatcher"), $"folders-{i}"));
        }

        _cleaner = Context.ActorOf(Props.Create(() => new CleanerActor(cleaning)).WithDispatcher("broker.io-dispatcher"), "cleaner");
        Receive<HostPartitions>(OnHost);
        Receive<NodesDrained>(OnNodesDrained);
        Receive<SweepFolders>(OnSweepFolders);
        Receive<HostedAtStart>(_ => _known.OnStarted());
        Receive<DropTopic>(OnDropTopic);
        Receive<ApplyRetention>(OnApplyRetention);
        Receive<ClosePartitions>(_ => OnClose());
        Receive<IdleTick>(_ => _idle.OnTick());
        Receive<ReplicaTick>(_ => _replicas.OnTick());
        Receive<PeersSeen>(_replicas.OnPeersSeen);
        Receive<HandOverLeaderships>(_ => _replicas.HandOver(Sender));
        Receive<HandOverPartition>(OnHandOver);
        Receive<WakePartition>(OnWake);
        Receive<FolderDeleted>(OnFolderDeleted);
        Receive<MeasureDisk>(_folders[0].Forward);
        Receive<Terminated>(OnTerminated);
        ReceiveFromPartitions();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        maxNrOfRetries: 3,
        withinTimeRange: TimeSpan.FromMinutes(1),
        localOnlyDecider: cause =>
        {
            _log.Error(cause, "A partition failed: {0}", cause.Message);
            return Directive.Restart;
        });

    protected override void PreStart()
    {
        FolderSweep.DeleteLeftovers(_storage.Files, _storage.PartitionsFolder, _log);
        _known.Read(_log);
        Timers.StartPeriodicTimer(nameof(ReplicaTick), ReplicaTick.Instance, ReplicaGroups.Tick);
        if (_settings.IdleTimeout is { } timeout)
        {
            Timers.StartPeriodicTimer(nameof(IdleTick), new IdleTick(), timeout / IdlePartitions.TicksPerTimeout);
        }
    }

    private void ReceiveFromPartitions()
    {
        From<PartitionRecovered>((partition, _) => OnRecovered(partition));
        From<LeaderElected>(OnLeaderElected);
        From<FollowerBegun>(OnFollowerBegun);
        From<ReplicaRested>((partition, _) => partition.IsResting = true);
        From<ReplicaWoke>((partition, _) => partition.IsResting = false);
        From<FollowersLag>((_, lag) => Context.Parent.Tell(lag));
        From<ReplicaLost>((_, lost) =>
        {
            Context.Parent.Tell(lost);
            EndTurn(Sender);
        });
        From<GroupChanged>((_, changed) => Context.Parent.Tell(changed));
        From<PartitionFenced>(OnFenced);
        From<FencedReplaced>(_routing.IsReplaced);
        From<StaysAwake>((partition, _) => _idle.OnStaysAwake(partition));
        From<LogClosed>((partition, closed) => partition.Closed = closed.Log);

        void From<T>(Action<HostedPartition, T> handle) => Receive<T>(message =>
        {
            if (_awake.TryGetValue(Sender, out var partition))
            {
                handle(partition, message);
            }
        });
    }

    private void OnHost(HostPartitions command)
    {
        if (_closedClient is not null)
        {
            return;
        }

        var topic = command.Topic;
        var settings = Assignments.SettingsOf(topic, _defaults);
        var seen = _seen.GetValueOrDefault(topic.Id);
        for (var i = 0; i < topic.Partitions.Length; i++)
        {
            // A change is told with the whole topic, and most of its partitions are as they were.
            var isSeen = seen is not null && i < seen.Partitions.Length
                && ReferenceEquals(seen.Configs, topic.Configs) && ReferenceEquals(seen.Partitions[i], topic.Partitions[i]);
            if (!isSeen)
            {
                Place(topic, topic.Partitions[i], settings);
            }
        }

        _seen[topic.Id] = topic;
        if (command.WhenDone is { } answer) answer.Client.Tell(answer.Reply);
    }

    /// <summary>Sees to it that the node does for one partition what the metadata says.</summary>
    private void Place(TopicImage topic, PartitionImage image, TopicSettings settings)
    {
        var name = new TopicPartition(topic.Name, image.Number);
        var wanted = Assignments.Of(topic, image, _node, _drained);
        if (!_partitions.TryGetValue(name, out var partition))
        {
            if (wanted is not null)
            {
                Begin(name, topic.Id, settings, wanted);
            }
            else if (FindWaiting(topic, image) is { } waiting)
            {
                Leave(waiting);
            }
            else if (_directory.Find(name)?.TopicId == topic.Id)
            {
                _directory.Remove(name);
            }
        }
        else if (partition.IsLeaving || partition.TopicId != topic.Id)
        {
            partition.Next = wanted is null ? null : topic;
        }
        else if (wanted is null || (wanted.Move?.To == _node && !partition.Comes(wanted.Move)))
        {
            // Who comes begins with nothing: what is here was given away, or belongs to a move that is over.
            Leave(partition);
            partition.Next = wanted is null ? null : topic;
        }
        else
        {
            Keep(partition, wanted, settings);
        }
    }

    private void OnNodesDrained(NodesDrained drained)
    {
        _drained = drained.Nodes;
        foreach (var partition in _awake.Values.Where(partition => partition is { IsGroup: true, IsLeaving: false }))
        {
            if (_seen.GetValueOrDefault(partition.TopicId) is { } topic && Assignments.Of(topic, topic.Partitions[partition.Name.Partition], _node, _drained) is { } wanted)
            {
                Keep(partition, wanted, partition.Settings);
            }
        }
    }

    /// <summary>Leaves asleep what nobody needs yet, and starts the rest, when it is its turn.</summary>
    private void Begin(TopicPartition name, Guid topicId, TopicSettings settings, Assign assigned)
    {
        if (assigned.IsGroup)
        {
            assigned = assigned with { IsFirstEpoch = _known.IsFirstTerm(name, topicId, assigned) };
        }

        var outline = _known.Find(name, topicId, assigned);
        if (outline is null && !_turns.HasRoom)
        {
            _turns.Wait(topicId, name.Partition);
            return;
        }

        var route = new PartitionRef(name, Self, ++_routes, _settings.AppendsPendingMax) { Figures = new PartitionFigures(_directory.Traffic.Of(topicId)) };
        var partition = new HostedPartition(name, topicId, settings, assigned, route) { Closed = outline };
        _partitions.Add(name, partition);
        if (outline is null)
        {
            Start(partition);
            return;
        }

        Check.That(route.TryFallAsleep(outline));
        _routing.Leads(partition, outline.Epoch);
        Context.Parent.Tell(new LeaderElected(name, topicId, _node, outline.Epoch));
        if (assigned.Move is not null)
        {
            Wake(partition);
        }
    }

    private void Start(HostedPartition partition)
    {
        var identity = new PartitionIdentity(
            partition.Name, partition.TopicId, _node, partition.Settings, _settings, _storage, OneOf(_flushers, partition.Name), _cleaner,
            _pace, _unreadable, _peers, Context.Parent)
        {
            Figures = partition.Route.Figures,
        };
        var actor = Context.ActorOf(PartitionActor.Props(identity), partition.Name.ToString());
        Context.Watch(actor);
        _turns.Begin(actor);
        partition.Begin(actor);
        _awake.Add(actor, partition);
    }

    private static IActorRef OneOf(List<IActorRef> actors, TopicPartition name) => actors[(int)((uint)name.GetHashCode() % (uint)actors.Count)];

    private void Keep(HostedPartition partition, Assign wanted, TopicSettings settings)
    {
        var before = partition.Assigned;
        partition.Assigned = wanted with { Asleep = before.Asleep, IsFirstEpoch = wanted.IsFirstEpoch && before.IsFirstEpoch };
        if (partition.Settings != settings)
        {
            partition.Settings = settings;
            partition.Actor?.Tell(new Reconfigure(settings));
            _routing.Has(partition, settings);
        }

        if (partition.Actor is not null)
        {
            if (before.Move != wanted.Move || before.PreferredLeader != wanted.PreferredLeader || before.IsDrained != wanted.IsDrained
                || !before.Replicas.AsSpan().SequenceEqual(wanted.Replicas.AsSpan()))
            {
                _replicas.OnAssigned(partition);
                partition.SendAssignment();
            }
        }
        else if (wanted.Move is not null)
        {
            Wake(partition);
        }
    }

    /// <summary>Deletes a partition's data, at once or when it is its turn: from now on nobody can find it any more.</summary>
    private void Leave(HostedPartition partition)
    {
        _directory.Remove(partition.Name);
        partition.Route.End();
        partition.IsLeaving = true;
        if (partition.Actor is null)
        {
            DeleteFolder(partition.Name);
        }
        else
        {
            _turns.Delete(partition);
        }
    }

    /// <summary>Without opening the log.</summary>
    private void DeleteFolder(TopicPartition name) => OneOf(_folders, name).Tell(new DeleteFolder(name));

    private void OnFolderDeleted(FolderDeleted deleted)
    {
        if (_partitions.TryGetValue(deleted.Partition, out var partition))
        {
            OnGone(partition);
            AnswerIfClosed();
        }
    }

    /// <summary>A partition is open, or gone: the next ones may.</summary>
    private void EndTurn(IActorRef partition)
    {
        _turns.End(partition);
        while (_closedClient is null && _turns.TakeWaiting() is { } waiting)
        {
            TakeTurn(waiting.Topic, waiting.Partition);
        }
    }

    private void TakeTurn(Guid topicId, int number)
    {
        if (!_seen.TryGetValue(topicId, out var topic))
        {
            return;
        }

        if (_partitions.TryGetValue(new TopicPartition(topic.Name, number), out var partition) && partition.IsAsleep && partition.TopicId == topicId)
        {
            Wake(partition);
        }
        else
        {
            Place(topic, topic.Partitions[number], Assignments.SettingsOf(topic, _defaults));
        }
    }

    private void OnRecovered(HostedPartition partition)
    {
        if (partition.IsLeaving)
        {
            _turns.Delete(partition);    // it may have failed at that
            return;
        }

        _replicas.OnRecovered(partition);
        Sender.Tell(new Reconfigure(partition.Settings));    // a restarted actor has the settings of its first start
        partition.SendAssignment();
    }

    private void OnLeaderElected(HostedPartition partition, LeaderElected elected)
    {
        if (partition.IsLeaving)
        {
            return;
        }

        var isNews = partition.Assigned.Asleep?.Epoch != elected.Epoch;    // a term that goes on is known to all
        partition.Assigned = partition.Assigned with { Asleep = null };
        partition.IsLeading = true;
        if (isNews)
        {
            _routing.Leads(partition, elected.Epoch);
            Context.Parent.Tell(elected);
        }

        _idle.OnOpened(partition);
        EndTurn(Sender);
    }

    private void OnFollowerBegun(HostedPartition partition, FollowerBegun follower)
    {
        if (partition.IsLeaving)
        {
            return;
        }

        partition.IsLeading = false;
        _routing.Follows(partition, follower.Epoch, follower.Leader);
        _idle.StayAwake(partition);
        _replicas.OnFollowerBegun();
        EndTurn(Sender);
    }

    private void OnFenced(HostedPartition partition, PartitionFenced fenced)
    {
        if (!partition.IsLeaving)
        {
            partition.IsLeading = false;
            _idle.StayAwake(partition);
            Publish(partition, fenced);
            EndTurn(Sender);
        }
    }

    private void Publish(HostedPartition partition, PartitionFenced fenced)
    {
        _routing.IsFenced(partition, fenced);
        _replicas.OnFenced(partition);
        Context.Parent.Tell(fenced);
    }

    private void OnDropTopic(DropTopic command)
    {
        _seen.Remove(command.Topic.Id);
        var left = 0;
        foreach (var image in command.Topic.Partitions)
        {
            if (!_partitions.TryGetValue(new TopicPartition(command.Topic.Name, image.Number), out var partition) && (partition = FindWaiting(command.Topic, image)) is null)
            {
                continue;
            }

            if (partition.Next?.Id == command.Topic.Id)
            {
                partition.Next = null;
            }

            if (partition.TopicId == command.Topic.Id)
            {
                left++;
                if (!partition.IsLeaving)
                {
                    Leave(partition);
                }
            }
        }

        _dropping.Begin(command.Topic.Id, left, Sender);
    }

    /// <summary>A partition that was to be opened when it is its turn, and is not wanted any more: its data is there.</summary>
    private HostedPartition? FindWaiting(TopicImage topic, PartitionImage image)
    {
        if (!_turns.Forget(topic.Id, image.Number))
        {
            return null;
        }

        var name = new TopicPartition(topic.Name, image.Number);
        return _partitions[name] = new HostedPartition(name, topic.Id, _defaults, new Assign(image.Epoch, Move: null), new PartitionRef(name, Self, ++_routes, _settings.AppendsPendingMax));
    }

    private void OnHandOver(HandOverPartition command)
    {
        if (_seen.TryGetValue(command.TopicId, out var topic) && _partitions.TryGetValue(new TopicPartition(topic.Name, command.Partition), out var partition) && partition.IsGroup)
        {
            partition.Actor.Tell(new HandOverLeadership(command.To));
        }
    }

    private void OnApplyRetention(ApplyRetention command)
    {
        var now = _storage.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var partition in _partitions.Values)
        {
            partition.Apply(command, now, Self);
        }
    }

    private void OnSweepFolders(SweepFolders sweep)
    {
        FolderSweep.Run(_storage, sweep.Image, _node, _log);
        _known.OnStart(sweep.Image);
    }

    private void OnClose()
    {
        _closedClient = Sender;
        _turns.DeleteAll();
        foreach (var partition in _partitions.Values)
        {
            if (partition.Actor is { } actor)
            {
                actor.Tell(new ClosePartition());
            }
            else
            {
                partition.Route.End();
            }
        }

        AnswerIfClosed();
    }

    private void AnswerIfClosed()
    {
        if (_closedClient is not null && _awake.Count == 0 && _partitions.Values.All(partition => partition.IsAsleep))
        {
            if (_settings.IdleTimeout is not null)
            {
                SleepBook.Write(_storage, _partitions.Values, _log);
            }

            _closedClient.Tell(new PartitionsClosed());
        }
    }

    private void OnTerminated(Terminated terminated)
    {
        if (!_awake.Remove(terminated.ActorRef, out var partition))
        {
            return;
        }

        _idle.OnDecided(partition);
        partition.End();
        if (partition.IsLeaving)
        {
            DeleteFolder(partition.Name);    // still there, if its actor has closed the log, or has failed
        }
        else if (partition.Closed is { } log)
        {
            OnLogClosed(partition, log);
        }
        else
        {
            if (_closedClient is null)
            {
                OnFailed(partition);
            }
            else
            {
                partition.Route.End();
            }

            OnGone(partition);
        }

        EndTurn(terminated.ActorRef);
        _idle.GoOn();
        AnswerIfClosed();
    }

    /// <summary>The actor is gone, the log is as it should be.</summary>
    private void OnLogClosed(HostedPartition partition, SleepingLog log)
    {
        if (_closedClient is not null)
        {
            partition.Route.End();
        }
        else if (!partition.Route.TryFallAsleep(log) || partition.Assigned.Move is not null)
        {
            Wake(partition);
        }
    }

    /// <summary>A partition is not there any more, neither awake nor asleep.</summary>
    private void OnGone(HostedPartition partition)
    {
        _partitions.Remove(partition.Name);
        _dropping.OnGone(partition.TopicId);
        if (partition.Next is { } topic && _closedClient is null)
        {
            Place(topic, topic.Partitions[partition.Name.Partition], Assignments.SettingsOf(topic, _defaults));
        }
    }

    private void OnFailed(HostedPartition partition)
    {
        _log.Error("{0}: stopped after a failure, its clients get storage errors until the node restarts", partition.Name);
        partition.Route.End(AppendError.DiskFailed, FetchError.DiskFailed);
        Publish(partition, new PartitionFenced(partition.Name, "it failed; see the log", IsReadable: false));
    }

    private void OnWake(WakePartition command)
    {
        if (_partitions.TryGetValue(command.Route.Name, out var partition) && partition.IsAsleep && partition.Route == command.Route)
        {
            Wake(partition);
        }
    }

    /// <summary>At once, or when it is its turn: until then its messages wait.</summary>
    private void Wake(HostedPartition partition)
    {
        if (_closedClient is not null)
        {
            return;
        }

        if (_turns.HasRoom)
        {
            Start(partition);
        }
        else
        {
            _turns.Wait(partition.TopicId, partition.Name.Partition);
        }
    }
}
