using ActorBroker.Partitions.Hosting;
using Akka.Actor;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Passivates partitions that have had no request for the idle timeout, or sooner if too many are active.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class IdlePartitions(
    PartitionSettings settings, ShardId shard, IReadOnlyDictionary<IActorRef, HostedPartition> active, ActiveReplicaCount onNode)
{
    /// <summary>The number of ticks per idle timeout. A partition is passivated after this many whole tick intervals without a
    /// message.</summary>
    public const int TicksPerTimeout = 4;

    /// <summary>The ratio of concurrent log openings to closings. Closings get fewer slots, because no client waits for them.</summary>
    private const int OpeningsPerClosing = 4;

    /// <summary>Replica ticks between two extra checks.</summary>
    private const int ExtraCheckTicks = 10;

    private readonly Queue<HostedPartition> _candidates = new();
    private readonly HashSet<HostedPartition> _passivating = [];
    private int _replicaTicks;
    private bool _mayHaveHidden;

    // ActiveMax is the node's limit of active partitions.
    private bool IsOverLimit => onNode.Total > settings.ActiveMax;

    public void OnTick()
    {
        var ticksMin = IsOverLimit ? 1 : TicksPerTimeout;
        _candidates.Clear();
        foreach (var partition in active.Values)
        {
            if (partition.Route.CountIdleTicks() >= ticksMin && partition.MayPassivate)
            {
                _candidates.Enqueue(partition);
            }
        }

        PassivateNext();
    }

    /// <summary>Checks more often while far too many replicas are active. Otherwise a client that visits all partitions would keep every
    /// one that it reaches between two idle checks in memory.</summary>
    public void OnReplicaTick()
    {
        if (++_replicaTicks % ExtraCheckTicks != 0 || settings.IdleTimeout is null)
        {
            return;
        }

        if (onNode.Total > 2 * settings.ActiveMax)
        {
            OnTick();
        }
        else if (_mayHaveHidden)
        {
            PassivateHidden();
        }
    }

    public void OnTopicHidden() => _mayHaveHidden = true;

    /// <summary>A replica has reported a role.</summary>
    public void OnOpened(HostedPartition partition)
    {
        if (partition.State == HostedState.Passivating)
        {
            return;    // its PartitionRef keeps buffering requests, because the actor may still agree to passivate
        }

        KeepOpen(partition, HostedState.Active);
        _mayHaveHidden |= partition.Settings.IsHidden;
        if (IsOverLimit && settings.IdleTimeout is not null && !partition.Route.IsUsed)
        {
            // It was opened only to learn its state, and no client has used it.
            _candidates.Enqueue(partition);
            PassivateNext();
        }
    }

    public void OnPassivationDeclined(HostedPartition partition)
    {
        if (partition.State == HostedState.Passivating)
        {
            KeepOpen(partition, HostedState.Active);
            PassivateNext();
        }
    }

    /// <summary>Lets the partition's <c>PartitionRef</c> deliver its buffered messages and forward new ones.</summary>
    public void KeepOpen(HostedPartition partition, HostedState state)
    {
        partition.Enter(state);
        partition.Route.Open(partition.Actor!);
        OnPassivationEnded(partition);
    }

    /// <summary>A passivation has completed or was declined, which frees its slot.</summary>
    public void OnPassivationEnded(HostedPartition partition) => _passivating.Remove(partition);

    public void PassivateNext()
    {
        var closingMax = Math.Max(1, (IsOverLimit ? 2 : 1) * shard.ShareOf(settings.OpeningMax) / OpeningsPerClosing);
        while (_passivating.Count < closingMax && _candidates.TryDequeue(out var partition))
        {
            if (partition.MayPassivate && !partition.Route.IsUsed && partition.Route.TryClose())
            {
                partition.Enter(HostedState.Passivating);
                _passivating.Add(partition);
                partition.Actor!.Tell(new Passivate());
            }
        }
    }

    /// <summary>No client will use the replicas of a hidden topic, and a closed log leaves no doubt after a power failure.</summary>
    private void PassivateHidden()
    {
        var hidden = active.Values.Where(partition => partition.Settings.IsHidden).ToList();
        _mayHaveHidden = hidden.Count > 0;
        if (_candidates.Count > 0) return;
        foreach (var partition in hidden.Where(each => each.Route.CountIdleTicks() > 0 && each.MayPassivate))
        {
            _candidates.Enqueue(partition);
        }

        PassivateNext();
    }
}
