using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Coordination;

/// <summary>Makes the topic that keeps a kind of state when it is first needed, knows which node coordinates what, and has a coordinator for each partition of the
/// topic that this node leads, from its first command on at the latest.</summary>
/// <remarks>A coordinator ends when its partition is led here no more, is fenced, or is led in another epoch: another node may have coordinated between the two.</remarks>
internal abstract class CoordinatorsActor : ReceiveActor, IWithTimers
{
    /// <summary>How long clients may wait for an answer from a coordinator that is none any more.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly string _topic;
    private readonly int _partitions;
    private readonly PartitionDirectory _directory;
    private readonly Dictionary<int, Coordinator> _coordinators = [];
    private readonly List<(IActorRef Client, PrepareCoordinator Command)> _waiting = [];
    private long _started;

    /// <param name="node">This node.</param>
    /// <param name="topic">Keeps the state.</param>
    /// <param name="partitions">That it gets.</param>
    protected CoordinatorsActor(NodeId node, string topic, int partitions, IClusterMetadata metadata, PartitionDirectory directory)
    {
        (Node, _topic, _partitions, Metadata, _directory) = (node, topic, partitions, metadata, directory);
        Receive<PrepareCoordinator>(OnPrepare);
        Receive<TopicReady>(ready => ready.Id == default, _ => AnswerWaiting($"{topic} is not known here yet"));
        Receive<ControllerRefused>(refused => refused.Id == default, refused => AnswerWaiting(refused.Message));
        Receive<CheckTick>(_ => OnCheck());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>This one.</summary>
    protected NodeId Node { get; }

    protected IClusterMetadata Metadata { get; }

    /// <summary>Null: nobody has needed it yet.</summary>
    protected TopicImage? Topic => Metadata.Current.Topic(_topic);

    /// <summary>Those that there are.</summary>
    protected IEnumerable<IActorRef> Coordinators => _coordinators.Values.Select(coordinator => coordinator.Actor);

    /// <summary>The partition that keeps what has this key: Java's hash of it, made positive, modulo the number of partitions.</summary>
    public static int PartitionFor(string key, int partitions)
    {
        var hash = 0;
        foreach (var c in key)
        {
            hash = unchecked((31 * hash) + c);
        }

        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % partitions;
    }

    /// <summary>A coordinator reloads its state after a failed command. What it lets escape, it cannot recover from.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    /// <param name="leader">Of the partition, in the term that the coordinator is for.</param>
    protected abstract Props PropsOf(TopicPartition partition, PartitionRoute leader);

    /// <summary>The coordinator of a key, started when there is none; null when this node does not lead its partition.</summary>
    protected IActorRef? Find(TopicImage topic, string key) => Find(topic, PartitionFor(key, topic.Partitions.Length));

    /// <summary>The coordinator of a partition, started when there is none; null when this node does not lead the partition.</summary>
    protected IActorRef? Find(TopicImage topic, int partition) => Find(new TopicPartition(topic.Name, partition));

    /// <inheritdoc cref="Find(TopicImage, int)"/>
    protected IActorRef? Find(TopicPartition name)
    {
        var leader = LeaderHere(name);
        if (_coordinators.TryGetValue(name.Partition, out var known))
        {
            if (known.Leader.IsSameTerm(leader))
            {
                return known.Actor;
            }

            Dismiss(name.Partition, known);
        }

        if (leader is null)
        {
            return null;
        }

        // Numbered, because the one before may still be on its way out.
        var actor = Context.ActorOf(PropsOf(name, leader), $"{name}-{_started++}");
        _coordinators.Add(name.Partition, new Coordinator(name, leader, actor));
        Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(), CheckInterval);
        return actor;
    }

    /// <summary>Coordinates all that this node is to, also that of which nobody is heard.</summary>
    protected IActorRef[] CoordinateAll() => Topic is { } topic
        ? [.. Enumerable.Range(0, topic.Partitions.Length).Select(partition => Find(topic, partition)).OfType<IActorRef>()]
        : [];

    /// <summary>Asks all coordinators of this node, and tells the sender what they say together.</summary>
    /// <param name="join">Makes one answer of theirs; gets whether all have answered.</param>
    protected void AskAll<TAnswer>(object question, Func<IReadOnlyList<TAnswer>, bool, object> join)
        where TAnswer : class
    {
        var coordinators = CoordinateAll();
        if (coordinators.Length == 0)
        {
            Sender.Tell(join([], true));
            return;
        }

        // Asked from here, as they are told to resign: none is asked after its end.
        var (client, count) = (Sender, coordinators.Length);
        var gathering = Context.ActorOf(Props.Create(() => new GatheringActor<TAnswer>(client, count, join)));
        foreach (var coordinator in coordinators)
        {
            coordinator.Tell(question, gathering);
        }
    }

    /// <summary>The node that coordinates a key; <see cref="NodeId.None"/>: none does now.</summary>
    protected NodeId LeaderOf(TopicImage topic, string key) => LeaderOf(topic, topic.Partitions[PartitionFor(key, topic.Partitions.Length)]);

    protected NodeId LeaderOf(TopicImage topic, PartitionImage partition) => _directory.LeaderOf(Metadata.Current, topic, partition, Node).Leader;

    private void OnPrepare(PrepareCoordinator command)
    {
        if (Topic is { } topic)
        {
            Answer(Sender, command, topic);
            return;
        }

        _waiting.Add((Sender, command));
        if (_waiting.Count == 1)
        {
            Metadata.Controller.Tell(new CreateTopic(
                default, _topic, _partitions, -1, [], ImmutableDictionary<string, string>.Empty.Add("retention.ms", "-1"), ValidateOnly: false, IsInternal: true));
        }
    }

    /// <param name="failure">Why there is no topic, for when there is none all the same: another node may have made it.</param>
    private void AnswerWaiting(string failure)
    {
        foreach (var (client, command) in _waiting)
        {
            if (Topic is { } topic)
            {
                Answer(client, command, topic);
            }
            else
            {
                client.Tell(new CoordinatorMissing(command.Id, failure));
            }
        }

        _waiting.Clear();
    }

    /// <summary>The key's own partition decides; others may be down.</summary>
    private void Answer(IActorRef client, PrepareCoordinator command, TopicImage topic)
    {
        var leader = LeaderOf(topic, command.Key);
        client.Tell(leader != NodeId.None
            ? new CoordinatorReady(command.Id, leader)
            : new CoordinatorMissing(command.Id, $"{topic.Name}-{PartitionFor(command.Key, topic.Partitions.Length)}, which keeps it, has no leader now"));
    }

    private PartitionRoute? LeaderHere(TopicPartition partition) => _directory.FindLeader(partition) is { Fenced: null } leader ? leader : null;

    private void OnCheck()
    {
        foreach (var (partition, coordinator) in _coordinators.ToArray())
        {
            if (!coordinator.Leader.IsSameTerm(LeaderHere(coordinator.Partition)))
            {
                Dismiss(partition, coordinator);
            }
        }

        if (_coordinators.Count == 0)
        {
            Timers.Cancel(nameof(CheckTick));
        }
    }

    private void Dismiss(int partition, Coordinator coordinator)
    {
        _coordinators.Remove(partition);
        coordinator.Actor.Tell(new Resign());
    }

    /// <param name="Leader">Of the partition, in the term that it is bound to.</param>
    private sealed record Coordinator(TopicPartition Partition, PartitionRoute Leader, IActorRef Actor);

    private sealed record CheckTick;
}
