using ActorBroker.Cluster;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Versions;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>Keeps a replica that has lost records from starting until the metadata knows of the loss, and while the metadata says that no
/// other replica is known to have them. Without this replica's vote, only replicas that hold every committed record can elect a leader.
/// </summary>
/// <remarks>Owner: <see cref="RecoveringState"/>.</remarks>
internal sealed class LostRecordsGate(PartitionActor actor)
{
    private bool _hasWarned;
    private int _ticks;

    public bool IsWaiting { get; private set; }

    /// <param name="isLost">The replica's own state shows that it had records which its log lacks.</param>
    /// <param name="isIncomplete">The replica has no log, or less than it had.</param>
    public bool MustWait(ReplicaAssignment assignment, bool isLost, bool isIncomplete)
    {
        var awaitsOperator = assignment.MayHaveLostRecords && isIncomplete;

        // IsLeftAlone: an unclean election has made one replica the sole voter.
        var awaitsMetadata = isLost && assignment is { HasLostLog: false, IsLeftAlone: false }
            && assignment.Replicas.Contains(actor.PartitionContext.Node) && actor.PartitionContext.Peers.Supports(ClusterFeature.IsrResets);
        if (awaitsOperator && !_hasWarned)
        {
            _hasWarned = true;
            actor.Logger.Error(
                "{0}: its records are gone from this node, and no other replica is known to hold every committed record. It stays "
                + "offline. To continue with what is left, run `actorbroker topics elect {1} --accept-loss`",
                actor.PartitionContext.Name, actor.PartitionContext.Name.Topic);
        }

        (IsWaiting, _ticks) = (awaitsOperator || awaitsMetadata, 0);
        OnTick();
        return IsWaiting;
    }

    public void OnTick()
    {
        if (IsWaiting && _ticks++ % Replica.LostReportTicks == 0)
        {
            actor.TellHost(new ReplicaLost(actor.PartitionContext.Name, actor.PartitionContext.TopicId) { NeedsRebuild = false });
        }
    }
}
