using ActorBroker.Partitions.Hosting;
using Akka.Actor;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Passivates partitions that have had no request for the idle timeout, or sooner if too many are active.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class IdlePartitions(PartitionSettings settings, IReadOnlyDictionary<IActorRef, HostedPartition> active)
{
    /// <summary>A partition is passivated after between this many and one more ticks without a message.</summary>
    public const int TicksPerTimeout = 4;

    /// <summary>The ratio of concurrent log openings to closings. Closings get fewer slots, because no client waits for them.</summary>
    private const int OpeningsPerClosing = 4;

    /// <summary>Replica ticks between two extra checks while more than twice the limit is active.</summary>
    private const int OverloadTicks = 10;

    private readonly Queue<HostedPartition> _candidates = new();
    private int _passivating;
    private int _replicaTicks;

    private bool IsOverLimit => active.Count > settings.AwakeMax;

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

    /// <summary>A client that sweeps over all partitions would otherwise keep a whole idle check's worth of them in memory.</summary>
    public void OnReplicaTick()
    {
        if (++_replicaTicks % OverloadTicks == 0 && active.Count > 2 * settings.AwakeMax && settings.IdleTimeout is not null)
        {
            OnTick();
        }
    }

    /// <summary>A replica has reported a role.</summary>
    public void OnOpened(HostedPartition partition)
    {
        if (partition.IsPassivating)
        {
            return;    // its route stays closed, because the actor may still accept the request to passivate
        }

        KeepActive(partition);
        if (IsOverLimit && settings.IdleTimeout is not null && !partition.Route.IsUsed)
        {
            // It was opened only to learn its state, and no client has used it.
            _candidates.Enqueue(partition);
            PassivateNext();
        }
    }

    public void OnPassivationDeclined(HostedPartition partition)
    {
        if (partition.IsPassivating)
        {
            KeepActive(partition);
            PassivateNext();
        }
    }

    /// <summary>Opens the route, which delivers the buffered messages.</summary>
    public void KeepActive(HostedPartition partition)
    {
        partition.Route.Open(partition.Actor!);
        OnDecided(partition);
    }

    /// <summary>A passivation has completed or was declined, which frees its slot.</summary>
    public void OnDecided(HostedPartition partition)
    {
        if (partition.IsPassivating)
        {
            partition.IsPassivating = false;
            _passivating--;
        }
    }

    public void PassivateNext()
    {
        var closingMax = Math.Max(1, (IsOverLimit ? 2 : 1) * settings.OpeningMax / OpeningsPerClosing);
        while (_passivating < closingMax && _candidates.TryDequeue(out var partition))
        {
            if (partition.MayPassivate && !partition.Route.IsUsed && partition.Route.TryClose())
            {
                partition.IsPassivating = true;
                _passivating++;
                partition.Actor!.Tell(new Passivate());
            }
        }
    }
}
