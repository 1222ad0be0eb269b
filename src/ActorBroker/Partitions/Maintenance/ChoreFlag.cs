using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage.Sharing;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Decides whether a replica checks its chores after a message: keys, compaction, erasure, delays, tiering, deferred work, facts
/// and damage. A plain write or read skips them, unless it has marked the log or a chore is pending.</summary>
/// <remarks>Owner: <see cref="Replica"/>. Tests and simulations verify after each skip that nothing was due.</remarks>
internal sealed class ChoreFlag(PartitionActor actor, Replica replica)
{
    private bool _isMarked = true;

    private bool HasPendingChore =>
        replica.Maintenance.HasChores || replica.Keys is not null || !replica.Deferred.IsIdle
        || actor.Stored.HasChores || actor.Leader is { HasChores: true };

    /// <summary>For a change that neither the message nor the log shows.</summary>
    public void Mark() => _isMarked = true;

    public bool IsDueAfter(object message)
    {
        var isDue = replica.Log.TakeMark() || _isMarked || !IsPlain(message) || replica.HasNewDamage;
        Check.That(isDue || !BufferChecks.AreOn || !HasPendingChore, "whatever causes a chore marks the replica");
        return isDue;
    }

    public void OnChecked() => _isMarked = HasPendingChore;

    private static bool IsPlain(object message) =>
        message is Append or DrainTick or SharedFlushEnded or Fetch or CompleteFetch or AbandonFetch
            or ReplicaEnvelope { Message: AppendRequest or AppendResponse, CleanedTo: 0, RemoteRoot: null };
}
