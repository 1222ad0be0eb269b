using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Tracks how far each replica has compacted its log. A tombstone may be removed only when every replica has compacted past it, or
/// a replica that still has the deleted record could resurrect it.</summary>
/// <remarks>Owner: the partition's actor. Only a restore undoes a replica's report: see
/// <see cref="LogMaintenance.HasMissedTombstones"/>.</remarks>
/// <param name="known">How far all had compacted when the replica last ran.</param>
internal sealed class ReplicaCompactionOffsets(Offset known)
{
    private readonly Dictionary<ReplicaId, Offset> _cleaned = [];
    private Offset _tombstonesMax = known;

    /// <summary>The last result of <see cref="TombstonesMax"/>, or the leader's.</summary>
    public Offset Known => _tombstonesMax;

    /// <summary>Tombstones from this offset on must stay. The leader computes it from its followers' reports, and sends it to
    /// them.</summary>
    /// <param name="replica">The local replica.</param>
    /// <param name="own">How far its log is compacted.</param>
    public Offset TombstonesMax(ReplicatedLog replica, Offset own)
    {
        if (!replica.IsLeader) return _tombstonesMax;

        // A leader that has lost records uses their offsets again.
        var valid = _tombstonesMax.Value <= replica.End ? _tombstonesMax : Offset.Zero;
        return _tombstonesMax = Offset.Max(valid, LeastOf(replica.Membership, replica.Self, own));
    }

    public void OnPeerMessage(ReplicaEnvelope envelope, ReplicatedLog replica)
    {
        var cleanedTo = new Offset(envelope.CleanedTo);
        if (envelope.Message is AppendResponse)
        {
            _cleaned[envelope.Message.From] = cleanedTo;
        }
        else if (replica.IsFromLeader(envelope.Message))
        {
            _tombstonesMax = Offset.Max(_tombstonesMax, cleanedTo);
        }
    }

    private Offset LeastOf(Raft.Membership group, ReplicaId self, Offset own)
    {
        var least = own;
        foreach (var replica in group.Voters.Concat(group.Learners))
        {
            if (replica != self)
            {
                least = Offset.Min(least, _cleaned.GetValueOrDefault(replica, Offset.Zero));
            }
        }

        return least;
    }
}
