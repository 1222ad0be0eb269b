using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Event;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Follows an <see cref="RecoveryVerdict.Unsure"/> replica, and raises an alarm if its partition continues although no majority
/// has vouched for the end of the log.</summary>
/// <remarks>Owner: <see cref="Replica"/>. Such an election raises <see cref="PowerLoss.Epoch"/>.</remarks>
internal sealed class LostTailReporter(PartitionActor actor, Replica replica, ReplicaStart start)
{
    private readonly int _lossEpochAtStart = start.State.Power.Epoch, _epochAtStart = start.State.Epoch;
    private readonly bool _mayLackUnflushed = start.MayLackUnflushed;
    private int _sureVoteEpoch;

    /// <summary>A volume snapshot from before the topic's creation looks like a replica that has never run.</summary>
    private bool _mayHaveLostAll = start.IsBlank;

    /// <summary>See <see cref="Flushing.Interrupted"/>.</summary>
    public bool IsInterrupted { get; private set; } = actor.Stored.Facts?.Flushing == Flushing.Interrupted;

    private bool SeemsRestored => actor.PartitionContext.Storage is { HasRebooted: true } or { Restore.IsRestored: true };

    public void BeforeMessage(RaftMessage message)
    {
        if (message is VoteResponse { IsGranted: true, IsPreVote: false, MayLackTail: false } vote)
        {
            _sureVoteEpoch = vote.ForEpoch;
        }
    }

    /// <summary>The alarm has to be durable before the state that ends the doubt.</summary>
    public void BeforePersist(PowerLoss power)
    {
        // Each of two voters has every committed record, so both must have lost some, which only the winner learns.
        var raft = replica.Raft;
        if (power.Epoch > _lossEpochAtStart && (raft.Membership.Voters.Length > 2 || (raft.IsLeader && _sureVoteEpoch != raft.Epoch)))
        {
            RaiseIfInterrupted();
        }

        if (_mayHaveLostAll && SeemsRestored && !power.MayLackTail && raft.Membership.Voters.Length > 2 && HasRecordsBefore(power.Epoch))
        {
            var from = replica.Log.EndOfEpoch(new LeaderEpoch(power.Epoch - 1)).EndOffset;
            Raise(from, $"most replicas of {actor.PartitionContext.Name} have started without their data, so acknowledged records may be "
                + $"missing from offset {from} on");
        }

        IsInterrupted &= power.MayLackTail;
        _mayHaveLostAll &= power.MayLackTail;
    }

    public void AfterPersist(PowerLoss power)
    {
        if (replica.Log.Recovery.LostEnd is { } lostEnd && actor.HasPeers && !power.MayLackTail)
        {
            // After an ordinary election, only committed records count: a voter may have been restored from a copy.
            var (epoch, end) = power.Epoch > _lossEpochAtStart
                ? (power.Epoch, lostEnd)
                : (_epochAtStart + 1, replica.Log.Recovery.Committed);
            replica.Repair.CutTail.OnCaughtUp(epoch, end);
        }
    }

    public void OnElected()
    {
        var recovery = replica.Log.Recovery;
        if ((actor.HasPeers && replica.Raft.HardState.Power.Epoch != replica.Raft.Epoch) || replica.Log.Offsets.End != recovery.End)
        {
            return;
        }

        if (recovery.HasCutDamage || (recovery.HasLostWrites && _mayLackUnflushed))
        {
            replica.Repair.CutTail.Raise(recovery.End);
            IsInterrupted = false;
        }
        else if (_mayLackUnflushed)
        {
            actor.Logger.Warning(
                "{0}: continues at offset {1} after a reboot, a failed flush or damage, and no replica is sure to have the last records. "
                + "If there were later ones, new records take their offsets: reset the groups that had read past that offset",
                actor.PartitionContext.Name, recovery.End);
        }

        RaiseIfInterrupted();
    }

    private bool HasRecordsBefore(int epoch) => replica.Log.Offsets is var offsets && offsets.Start < offsets.End
        && replica.Log.EpochAt(offsets.Start).Value < epoch;

    private void Raise(Offset from, string finding) =>
        actor.PartitionContext.Storage.Disposal.RaisePossibleLoss(actor.PartitionContext.Name, from.Value, finding);

    private void RaiseIfInterrupted()
    {
        if (IsInterrupted)
        {
            var (name, from) = (actor.PartitionContext.Name, replica.Log.Recovery.End);
            Raise(from, $"a reboot or a failed flush may have taken acknowledged records of {name}, from offset {from} on");
            IsInterrupted = false;
        }
    }
}
