using ActorBroker.Partitions.Hosting;
using Akka.Actor;

namespace ActorBroker.Partitions.Disk;

/// <summary>Lets only so many partitions open or delete their files at a time: thousands of them at once would keep everything else on the node
/// waiting for the disk and for a thread, the heartbeats of the metadata leader among it.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class DiskTurns(int max)
{
    private readonly HashSet<IActorRef> _busy = [];
    private readonly Queue<HostedPartition> _leaving = new();
    private readonly Queue<(Guid Topic, int Partition)> _waiting = new();
    private readonly Queue<(Guid Topic, int Partition)> _urgent = new();
    private readonly HashSet<(Guid Topic, int Partition)> _isWaiting = [];

    public bool HasRoom => _busy.Count < max;

    public void Begin(IActorRef partition) => _busy.Add(partition);

    /// <summary>A partition is open, or gone. The next ones that are to be deleted are told so.</summary>
    public void End(IActorRef partition)
    {
        _busy.Remove(partition);
        while (HasRoom && _leaving.TryDequeue(out var next))
        {
            Delete(next);
        }
    }

    /// <summary>Has a partition with an actor delete its data, at once or when it is its turn. Whoever has a turn keeps it.</summary>
    public void Delete(HostedPartition partition)
    {
        if (partition.Actor is not { } actor)
        {
            return;    // it has ended meanwhile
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

    /// <summary>Nobody needs the disk any more but those that are to be deleted.</summary>
    public void DeleteAll()
    {
        while (_leaving.TryDequeue(out var next))
        {
            next.Actor?.Tell(new DeletePartition());
        }
    }

    /// <summary>A partition that is to be started later.</summary>
    public void Wait(Guid topic, int partition, bool isUrgent = false)
    {
        if (_isWaiting.Add((topic, partition)))
        {
            (isUrgent ? _urgent : _waiting).Enqueue((topic, partition));
        }
    }

    /// <summary>It is not to be started any more.</summary>
    /// <returns>Whether it was.</returns>
    public bool Forget(Guid topic, int partition) => _isWaiting.Remove((topic, partition));

    /// <summary>The next that may be started; null: nobody waits, or there is no room.</summary>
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
