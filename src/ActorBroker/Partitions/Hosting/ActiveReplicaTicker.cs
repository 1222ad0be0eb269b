using ActorBroker.Partitions.Disk;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Sends ticks to a shard's active replicas that have peers, except for quiesced groups. A replica that gains its first peer or
/// loses its last one is reopened instead.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class ActiveReplicaTicker(
    IReadOnlyDictionary<IActorRef, HostedPartition> active, LogOpenLimiter openLimiter, WatchedPeers peers)
{
    /// <summary>Time between two <see cref="ReplicaTick"/>.</summary>
    public static readonly TimeSpan Tick = RaftTiming.Tick;

    public void OnTick()
    {
        foreach (var (actor, partition) in active)
        {
            if (HasLostPeers(partition) && TryBeginReopen(actor, partition))
            {
                (partition.HasPeers, partition.Role) = (false, ReportedRole.NotLeader);
                partition.SendAssignment();
            }
            else if (NeedsTicks(partition))
            {
                actor.Tell(ReplicaTick.Instance);
            }
            else if (CanGainPeers(partition) && TryBeginReopen(actor, partition))
            {
                partition.HasPeers = true;
                peers.OnRecovered(partition);
                partition.SendAssignment();
            }
        }
    }

    /// <summary>An unclean election has dropped the other replicas.</summary>
    private static bool HasLostPeers(HostedPartition partition) =>
        partition is { HasPeers: true, Assigned.IsSoleSurvivor: true, State: not (HostedState.Deleting or HostedState.Passivating) };

    private static bool NeedsTicks(HostedPartition partition) =>
        partition is { HasPeers: true, IsQuiesced: false } or { Role: ReportedRole.LostRecords };

    /// <summary>The replica must lead, because only then has it stored the single-voter membership that the Raft group starts from.
    /// </summary>
    private static bool CanGainPeers(HostedPartition partition) =>
        partition is { HasPeers: false, Assigned.HasPeers: true, IsServing: true };

    /// <summary>Reopening a log takes a slot of the limit on concurrent openings. Meanwhile the partition's <c>PartitionRef</c> buffers
    /// requests, and rejects them if the actor stops.</summary>
    private bool TryBeginReopen(IActorRef actor, HostedPartition partition)
    {
        if (!openLimiter.HasRoom || (partition.Route.IsOpen && !partition.Route.TryClose()))
        {
            return false;
        }

        openLimiter.Begin(actor);
        partition.Enter(HostedState.Activating);
        return true;
    }
}
