using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Starts and stops partition actors. A passivated partition has no actor and no open file, only its route: the
/// <c>PartitionRef</c> that other actors send to.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class PartitionActivator(IActorContext host, HostedNode node, ShardId shard, SummaryJournal journal)
{
    /// <summary>New partitions are prepared only while less than this part of the node's limit of active partitions is in use.</summary>
    private const int ActivePerPrepared = 8;

    private readonly Dictionary<IActorRef, HostedPartition> _active = [];

    public IReadOnlyDictionary<IActorRef, HostedPartition> Active => _active;

    public LogOpenLimiter OpenLimiter { get; } = new(shard.ShareOf(node.Settings.OpeningMax));

    /// <summary>The node is shutting down, and activates nothing.</summary>
    public bool IsClosing { get; private set; }

    /// <summary>Starts the actor, or queues the partition if too many are opening. Its requests wait in its route.</summary>
    public void Activate(HostedPartition partition)
    {
        if (IsClosing)
        {
            return;
        }

        if (!OpenLimiter.HasRoom)
        {
            // Followers go first: their leaders are already active, and wait for them.
            var isFollower = partition.Replica is { Role.Leader: { } leader } && leader.Node != node.Id.Value;
            partition.Replica?.IsActivating = true;
            OpenLimiter.Enqueue(
                partition.TopicId, partition.Name.Partition, isUrgent: isFollower || TopicNames.IsInternal(partition.Name.Topic));
            return;
        }

        journal.Flush();
        var context = new PartitionContext(
            partition.Name, partition.TopicId, node.Id, partition.Settings, node.Settings, node.Storage,
            node.Workers.FlusherOf(partition.Name), node.Workers.Cleaner, node.Throttle, node.Unreadable, node.Peers, node.Broker)
        {
            StoredName = partition.StoredName,
            Metrics = partition.Route.Metrics,
            Tiering = node.Tiering,
            KeyMemory = node.KeyMemory,
        };
        var actor = host.ActorOf(PartitionActor.Props(context), partition.StoredName.ToString());
        host.Watch(actor);
        OpenLimiter.Begin(actor);
        partition.Begin(actor);
        _active.Add(actor, partition);
        node.ActiveReplicas.Set(shard, _active.Count);
    }

    /// <summary>Has the followers of a passivated leader open their logs now, instead of when its records reach them.</summary>
    public void ActivateFollowers(HostedPartition partition)
    {
        if (partition.Replica?.Role.Leader?.Node == node.Id.Value)
        {
            var message = new ActivateReplica(partition.TopicId, partition.Name.Partition);
            foreach (var follower in partition.Assigned.Replicas.Where(replica => replica != node.Id))
            {
                node.Peers.Send(follower.Value, message);
            }
        }
    }

    /// <summary>Activates a new replica of a small topic ahead of its first record. It is passivated again if none comes.</summary>
    /// <remarks>A tiered partition is left alone: its leader would store a remote root, after which it could not be restored.</remarks>
    public void Prepare(HostedPartition partition, int topicPartitions)
    {
        var hasRoom = node.ActiveReplicas.Total + OpenLimiter.Waiting < node.Settings.ActiveMax / ActivePerPrepared;
        if (hasRoom && topicPartitions <= node.Settings.PreparedMax
            && partition is { State: HostedState.Passivated, Settings.Tiering.IsEnabled: false })
        {
            Activate(partition);
        }
    }

    /// <returns>The actor's partition, or null if it had none.</returns>
    public HostedPartition? OnTerminated(IActorRef actor)
    {
        _active.Remove(actor, out var partition);
        node.ActiveReplicas.Set(shard, _active.Count);
        partition?.End();
        return partition;
    }

    /// <summary>The actor has closed its log and stopped. A request or reassignment that came meanwhile activates it again.</summary>
    public void CompletePassivation(HostedPartition partition, PassivatedLog log)
    {
        partition.Enter(HostedState.Passivated);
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
        OpenLimiter.StartDeletions();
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
