using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Upkeep;

/// <summary>How far the replicas of a group have compacted their logs, as its leader hears it. A tombstone may go only when every replica has compacted past it: one
/// that still had what the tombstone deletes would bring it back.</summary>
/// <remarks>Owner: the partition's actor. What was heard of a replica stays true, since logs are compacted further and never less.</remarks>
internal sealed class CleanedReplicas
{
    private readonly Dictionary<ReplicaId, Offset> _cleaned = [];
    private Offset _tombstonesMax = Offset.Zero;

    /// <summary>No tombstone from here on may go: what the leader hears from the others, and tells them.</summary>
    /// <param name="replica">This one.</param>
    /// <param name="own">How far its log is compacted.</param>
    public Offset TombstonesMax(ReplicatedLog replica, Offset own) =>
        replica.IsLeader ? _tombstonesMax = Offset.Max(_tombstonesMax, LeastOf(replica.Membership, replica.Self, own)) : _tombstonesMax;

    public void Hear(ReplicaMail mail, ReplicatedLog replica)
    {
        var cleanedTo = new Offset(mail.CleanedTo);
        if (mail.Message is AppendResponse)
        {
            _cleaned[mail.Message.From] = cleanedTo;
        }
        else if (replica.IsOfLeader(mail.Message))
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
