using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Coordination;

/// <summary>Creates an internal topic on demand, resolves keys to coordinators, and lazily starts a coordinator for each partition that
/// this node leads.</summary>
/// <remarks>A coordinator resigns when its partition loses leadership, fails or changes epoch: another node may have been the coordinator
/// in between.</remarks>
internal abstract class CoordinatorsActor : ReceiveActor, IWithTimers
{
    /// <summary>Bounds how long clients wait on a coordinator that has lost leadership.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The requests that may wait for the topic's creation.</summary>
    private const int WaitingMax = 10_000;

    private readonly string _topic;
    private readonly int _partitions;
    private readonly PartitionDirectory _directory;
    private readonly Dictionary<int, Coordinator> _coordinators = [];
    private readonly List<(IActorRef Client, PrepareCoordinator Command)> _waiting = [];
    private long _started;

    /// <param name="node">This node.</param>
    /// <param name="topic">The internal topic that stores the state.</param>
    /// <param name="partitions">Its partition count, if it has to be created.</param>
    protected CoordinatorsActor(NodeId node, string topic, int partitions, IClusterMetadata metadata, PartitionDirectory directory)
    {
        (Node, _topic, _partitions, Metadata, _directory) = (node, topic, partitions, metadata, directory);
        Receive<PrepareCoordinator>(OnPrepare);
        Receive<TopicReady>(ready => ready.Id == default, _ => RespondToWaiting($"{topic} is not in this node's metadata yet"));
        Receive<ControllerRefused>(refused => refused.Id == default, refused => RespondToWaiting(refused.Message));
        Receive<CheckTick>(_ => OnCheck());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected NodeId Node { get; }

    protected IClusterMetadata Metadata { get; }

    /// <summary>Null until the topic is created.</summary>
    protected TopicImage? Topic => Metadata.Current.Topic(_topic);

    /// <summary>The running coordinators.</summary>
    protected IEnumerable<IActorRef> Coordinators => _coordinators.Values.Select(coordinator => coordinator.Actor);

    /// <summary>The partition of a key, as in Kafka: the absolute value of its Java hash code, modulo the partition count.</summary>
    public static int PartitionFor(string key, int partitions)
    {
        var hash = 0;
        foreach (var c in key)
        {
            hash = unchecked((31 * hash) + c);
        }

        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % partitions;
    }

    /// <summary>A coordinator reloads its state after a failed command, so an exception that escapes it is unrecoverable.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    /// <param name="leader">The local partition actor and the leader epoch that the coordinator serves.</param>
    protected abstract Props PropsOf(TopicPartition partition, PartitionRoute leader);

    /// <summary>The coordinator of a key, started when there is none; null when this node does not lead its partition.</summary>
    protected IActorRef? Find(TopicImage topic, string key) => Find(topic, PartitionFor(key, topic.Partitions.Length));

    /// <summary>The coordinator of a partition, started when there is none; null when this node does not lead the partition.</summary>
    protected IActorRef? Find(TopicImage topic, int partition) => Find(new TopicPartition(topic.Name, partition));

    /// <inheritdoc cref="Find(TopicImage, int)"/>
    protected IActorRef? Find(TopicPartition name)
    {
        var leader = FindLocalLeader(name);
        if (_coordinators.TryGetValue(name.Partition, out var known))
        {
            if (known.Leader.IsSameTerm(leader))
            {
                return known.Actor;
            }

            StopCoordinator(name.Partition, known);
        }

        if (leader is null)
        {
            return null;
        }

        // The name is numbered because the previous coordinator may still be stopping.
        var actor = Context.ActorOf(PropsOf(name, leader), $"{name}-{_started++}");
        _coordinators.Add(name.Partition, new Coordinator(name, leader, actor));
        Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(), CheckInterval);
        return actor;
    }

    /// <summary>Starts the coordinators of all partitions that this node leads, even those without requests.</summary>
    protected IActorRef[] StartAllCoordinators() => Topic is { } topic
        ? [.. Enumerable.Range(0, topic.Partitions.Length).Select(partition => Find(topic, partition)).OfType<IActorRef>()]
        : [];

    /// <summary>Sends a request to all coordinators on this node, and the merged response to the sender.</summary>
    /// <param name="join">Merges the responses. Its second argument is whether all coordinators responded.</param>
    protected void QueryAll<TResponse>(object request, Func<IReadOnlyList<TResponse>, bool, object> join)
        where TResponse : class
    {
        var coordinators = StartAllCoordinators();
        if (coordinators.Length == 0)
        {
            Sender.Tell(join([], true));
            return;
        }

        // Sent by this actor, like Resign, so that no request reaches a coordinator after it has stopped.
        var (client, count) = (Sender, coordinators.Length);
        var gathering = Context.ActorOf(Props.Create(() => new ResponseAggregatorActor<TResponse>(client, count, join)));
        foreach (var coordinator in coordinators)
        {
            coordinator.Tell(request, gathering);
        }
    }

    /// <summary>The coordinator node of a key, or <see cref="NodeId.None"/>.</summary>
    protected NodeId LeaderOf(TopicImage topic, string key) =>
        LeaderOf(topic, topic.Partitions[PartitionFor(key, topic.Partitions.Length)]);

    protected NodeId LeaderOf(TopicImage topic, PartitionImage partition) =>
        _directory.LeaderOf(Metadata.Current, topic, partition, Node).Leader;

    private void OnPrepare(PrepareCoordinator command)
    {
        if (Topic is { } topic)
        {
            Respond(Sender, command, topic);
            return;
        }

        if (_waiting.Count == WaitingMax)
        {
            Sender.Tell(new CoordinatorMissing(command.Id, $"{WaitingMax} requests already wait for the creation of {_topic}; try again"));
            return;
        }

        _waiting.Add((Sender, command));
        if (_waiting.Count == 1)
        {
            Metadata.Controller.Tell(new CreateTopic(
                default, _topic, _partitions, -1, [], ImmutableDictionary<string, string>.Empty.Add("retention.ms", "-1"),
                ValidateOnly: false, IsInternal: true));
        }
    }

    /// <param name="failure">The error to report if the topic still does not exist; another node may have created it.</param>
    private void RespondToWaiting(string failure)
    {
        foreach (var (client, command) in _waiting)
        {
            if (Topic is { } topic)
            {
                Respond(client, command, topic);
            }
            else
            {
                client.Tell(new CoordinatorMissing(command.Id, failure));
            }
        }

        _waiting.Clear();
    }

    /// <summary>Only the key's partition needs a leader.</summary>
    private void Respond(IActorRef client, PrepareCoordinator command, TopicImage topic)
    {
        var leader = LeaderOf(topic, command.Key);
        client.Tell(leader != NodeId.None
            ? new CoordinatorReady(command.Id, leader)
            : new CoordinatorMissing(
                command.Id,
                $"{topic.Name}-{PartitionFor(command.Key, topic.Partitions.Length)}, which stores the coordinator state, has no "
                    + "leader now"));
    }

    private PartitionRoute? FindLocalLeader(TopicPartition partition) =>
        _directory.FindLeader(partition) is { IsOffline: false } leader ? leader : null;

    private void OnCheck()
    {
        foreach (var (partition, coordinator) in _coordinators.ToArray())
        {
            if (!coordinator.Leader.IsSameTerm(FindLocalLeader(coordinator.Partition)))
            {
                StopCoordinator(partition, coordinator);
            }
        }

        if (_coordinators.Count == 0)
        {
            Timers.Cancel(nameof(CheckTick));
        }
    }

    private void StopCoordinator(int partition, Coordinator coordinator)
    {
        _coordinators.Remove(partition);
        coordinator.Actor.Tell(new Resign());
    }

    /// <param name="Leader">The local partition actor and the leader epoch that the coordinator serves.</param>
    private sealed record Coordinator(TopicPartition Partition, PartitionRoute Leader, IActorRef Actor);

    private sealed record CheckTick;
}
