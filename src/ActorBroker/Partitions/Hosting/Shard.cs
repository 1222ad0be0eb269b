using System.Collections.Immutable;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>The host's view of one shard, which supervises a part of the node's partitions. It outlives the shard's actor, which is
/// replaced after a failure.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class Shard(ShardId id)
{
    /// <summary>The last actor that was started.</summary>
    private IActorRef? _actor;
    private int _starts;

    public ShardId Id => id;

    /// <summary>False from a failure until the next actor starts.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>The nodes that share partitions with it.</summary>
    public ImmutableHashSet<int> Peers { get; set; } = [];

    /// <summary>The leader epochs of the partitions that the shard led when it failed.</summary>
    public Dictionary<TopicPartition, int> LedEpochs { get; private set; } = [];

    /// <summary>The disk workers that may still have work of the failed actor's partitions.</summary>
    public int BusyWorkers { get; set; }

    public Storage.RestartBudget Restarts { get; } = new();

    public bool Is(IActorRef actor) => actor.Equals(_actor);

    /// <summary>A message to a failed shard is dropped: its successor receives the current state.</summary>
    public void Tell(object message)
    {
        if (IsRunning)
        {
            _actor.Tell(message);
        }
    }

    public void Start(IActorContext host, HostedNode node)
    {
        var props = new Props(typeof(PartitionShardActor), [node, id, _starts++]);
        (_actor, IsRunning, LedEpochs) = (host.Watch(host.ActorOf(props, id.Name)), true, []);
    }

    /// <summary>Refuses the requests for its partitions from now on. Its actor must be suspended or stopped.</summary>
    public void OnFailed(PartitionDirectory directory)
    {
        IsRunning = false;
        foreach (var (name, route) in directory.AllRoutes)
        {
            if (!id.Holds(name))
            {
                continue;
            }

            if (route is { Role: PartitionRole.Leader, IsOffline: false })
            {
                LedEpochs[((PartitionRef)route.Actor).Name] = route.Epoch.Value;
            }

            directory.Remove(name);
            ((PartitionRef)route.Actor).End();
        }
    }
}
