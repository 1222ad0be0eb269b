using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Starts and stops partition actors. A passivated partition has no actor and no open file, only its route.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class PartitionActivator(
    IActorContext host, HostedNode node, ReplicationThrottle pace, IReplicaPeers peers, SummaryJournal journal)
{
    private readonly Dictionary<IActorRef, HostedPartition> _active = [];
    private readonly UnreadableBatches _unreadable = new(host.GetLogger(), node.Storage.Clock);

    public IReadOnlyDictionary<IActorRef, HostedPartition> Active => _active;

    public LogOpenLimiter Turns { get; } = new(node.Settings.OpeningMax);

    /// <summary>The node is shutting down, and activates nothing.</summary>
    public bool IsClosing { get; private set; }

    /// <summary>Starts the actor, or queues the partition if too many are opening. Its requests wait in its route.</summary>
    public void Activate(HostedPartition partition)
    {
        if (IsClosing)
        {
            return;
        }

        if (!Turns.HasRoom)
        {
            // Followers go first: their leaders are already active, and wait for them.
            var isFollower = partition.Replica is { Role.Leader: { } leader } && leader.Node != node.Id.Value;
            partition.Replica?.IsActivating = true;
            Turns.Wait(partition.TopicId, partition.Name.Partition, isUrgent: isFollower || TopicNames.IsInternal(partition.Name.Topic));
            return;
        }

        journal.Flush();
        var identity = new PartitionContext(
            partition.Name, partition.TopicId, node.Id, partition.Settings, node.Settings, node.Storage,
            node.Workers.FlusherOf(partition.Name), node.Workers.Cleaner, pace, _unreadable, peers, host.Parent)
        {
            Metrics = partition.Route.Metrics,
            Tiering = node.Tiering,
        };
        var actor = host.ActorOf(PartitionActor.Props(identity), partition.Name.ToString());
        host.Watch(actor);
        Turns.Begin(actor);
        partition.Begin(actor);
        _active.Add(actor, partition);
    }

    /// <returns>The actor's partition, or null if it had none.</returns>
    public HostedPartition? OnTerminated(IActorRef actor)
    {
        _active.Remove(actor, out var partition);
        partition?.End();
        return partition;
    }

    /// <summary>The actor has closed its log and stopped. A request or reassignment that came meanwhile activates it again.</summary>
    public void CompletePassivation(HostedPartition partition, PassivatedLog log)
    {
        if (IsClosing)
        {
            partition.Route.End();
        }
        else if (!partition.Route.TryPassivate(log) || partition.NeedsActor)
        {
            Activate(partition);
        }
    }

    public void Close(IEnumerable<HostedPartition> partitions)
    {
        IsClosing = true;
        Turns.DeleteAll();
        foreach (var partition in partitions)
        {
            if (partition.Actor is { } actor)
            {
                actor.Tell(new ClosePartition());
            }
            else
            {
                partition.Route.End();
                partition.DropReplica();
            }
        }
    }
}
