using ActorBroker.Partitions.Hosting;
using Akka.Actor;

namespace ActorBroker.Partitions.Disk;

/// <summary>Limits how many partitions open or delete their files at once. Thousands would starve the node of disk time and threads, and
/// delay the metadata heartbeats.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class LogOpenLimiter(int max)
{
    private readonly HashSet<IActorRef> _busy = [];
    private readonly Queue<HostedPartition> _leaving = new();
    private readonly Queue<(Guid Topic, int Partition)> _waiting = new();
    private readonly Queue<(Guid Topic, int Partition)> _urgent = new();
    private readonly HashSet<(Guid Topic, int Partition)> _isWaiting = [];

    public bool HasRoom => _busy.Count < max;

    public void Begin(IActorRef partition) => _busy.Add(partition);

    /// <summary>Frees the slot of a partition that has opened or stopped, and starts queued deletions.</summary>
    public void End(IActorRef partition)
    {
        _busy.Remove(partition);
        while (HasRoom && _leaving.TryDequeue(out var next))
        {
            Delete(next);
        }
    }

    /// <summary>Tells an active partition to delete its data, now or when a slot is free. A partition that holds a slot keeps it.</summary>
    public void Delete(HostedPartition partition)
    {
        if (partition.Actor is not { } actor)
        {
            return;    // it has stopped meanwhile
        }

        if (HasRoom || _busy.Contains(actor))
        {
            _busy.Add(actor);
            actor.Tell(new DeletePartition());
        }
        else
        {
            _leaving.Enqueue(partition);
        }
    }

    /// <summary>Starts all queued deletions at shutdown, when the limit no longer matters.</summary>
    public void DeleteAll()
    {
        while (_leaving.TryDequeue(out var next))
        {
            next.Actor?.Tell(new DeletePartition());
        }
    }

    /// <summary>Queues a partition for activation.</summary>
    public void Wait(Guid topic, int partition, bool isUrgent = false)
    {
        if (_isWaiting.Add((topic, partition)))
        {
            (isUrgent ? _urgent : _waiting).Enqueue((topic, partition));
        }
    }

    /// <summary>Cancels a queued activation.</summary>
    /// <returns>Whether it was queued.</returns>
    public bool Forget(Guid topic, int partition) => _isWaiting.Remove((topic, partition));

    /// <summary>The next partition to activate; null if none is queued or no slot is free.</summary>
    public (Guid Topic, int Partition)? TakeWaiting()
    {
        while (HasRoom && (_urgent.TryDequeue(out var next) || _waiting.TryDequeue(out next)))
        {
            if (_isWaiting.Remove(next))
            {
                return next;
            }
        }

        return null;
    }
}
