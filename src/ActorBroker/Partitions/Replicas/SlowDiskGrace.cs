using ActorBroker.Raft;

namespace ActorBroker.Partitions.Replicas;

/// <summary>Defers a replica's Raft timeouts after it has waited for its disk, or for a voter's.</summary>
/// <remarks>A vote, a control entry and an activation make the peers wait for their disks too, and they are silent meanwhile. If that takes
/// longer than the election timeout, every election would be overtaken by the next. This replica's wait for its disk serves as the estimate
/// of the peers' waits, so with a fast disk the grace ends before any timeout.</remarks>
internal sealed class SlowDiskGrace(TimeProvider clock)
{
    private const int Factor = 3;
    private static readonly TimeSpan LengthMax = TimeSpan.FromSeconds(15);

    private readonly long _created = clock.GetTimestamp();
    private TimeSpan _end;
    private TimeSpan? _campaignedAt;

    /// <summary>The time since the replica's actor started.</summary>
    public TimeSpan Now => clock.GetElapsedTime(_created);

    public bool IsActive => Now < _end;

    /// <summary>A candidate that has timed out is a pre-candidate again, and its votes may still arrive.</summary>
    public void OnRole(RaftRole role) =>
        _campaignedAt = role == RaftRole.Candidate ? Now : role == RaftRole.PreCandidate ? _campaignedAt : null;

    /// <summary>A fast disk says nothing about slow voters, but the time that their votes take does.</summary>
    public void OnVote() => OnWaitEnded(_campaignedAt ?? Now);

    /// <param name="startedAt">A value of <see cref="Now"/>.</param>
    public void OnWaitEnded(TimeSpan startedAt)
    {
        var length = (Now - startedAt) * Factor;
        var end = Now + (length < LengthMax ? length : LengthMax);
        _end = end > _end ? end : _end;
    }
}
