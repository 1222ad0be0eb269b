using ActorBroker.Log;
using ActorBroker.Partitions.Maintenance;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Decides when the steps of <see cref="RemoteErasure"/> run, and keeps the root's <see cref="ErasureProgress"/>.</summary>
/// <remarks>Owner: <see cref="TieringLeader"/>.</remarks>
internal sealed class RemoteErasureSchedule(IPartitionView actor, PartitionLog log)
{
    private ErasurePass? _pass;

    /// <summary>The end of the erasures that are due. Later ones must not postpone the pass by their need for an upload.</summary>
    private long _target;

    public ErasureInterval Interval { get; } = new(actor.PartitionContext.Storage.Clock);

    public bool IsPending(RemoteRoot root) => RemoteErasure.MayHold(root, actor.Topic, new Offset(WantedIn(root)));

    public bool AwaitsUpload(RemoteRoot root) => _target > root.End.Value;

    /// <returns>The pass whose next step is due, or null.</returns>
    public ErasurePass? NextPass(RemoteRoot root) => _pass ??=
        _target > root.Erasure.AppliedTo && !AwaitsUpload(root) ? new(new ErasedKeys(), root.Erasure.AppliedTo, root.End.Value) : null;

    public ErasureProgress Advance(RemoteRoot committed)
    {
        var (wanted, appliedTo) = (WantedIn(committed), committed.Erasure.AppliedTo);
        if (wanted > appliedTo && _target <= appliedTo && Interval.TimeLeft(new Offset(appliedTo)) <= TimeSpan.Zero)
        {
            _target = wanted;
        }

        return new(wanted, appliedTo, IsCollected(committed) ? appliedTo : committed.Erasure.DeletedTo);
    }

    /// <param name="pass">As a new manifest leaves it; null if another job has written that.</param>
    public ErasureProgress AfterJob(ErasureProgress progress, ErasurePass? pass)
    {
        _pass = pass ?? _pass;
        if (pass is not { IsDone: true }) return progress;

        _pass = null;
        Interval.OnPassEnded();
        return progress with { AppliedTo = pass.End };
    }

    /// <summary>Tiering was turned off.</summary>
    public void Reset() => (_pass, _target) = (null, 0);

    /// <summary>Whether no unused object is left. A deposed leader's upload can arrive until the first of the repeated sweeps. Segments
    /// before the log start count too, because their erasure may have been deleted before its upload.</summary>
    private static bool IsCollected(RemoteRoot root) => root is { HasGarbage: false, Sweep: not { AtMs: > 0, Step: 0 } }
        && !(root.Summary.OldestBytes > 0 && root.Summary.OldestEnd <= root.Start);

    /// <summary>A failover may have dropped the erasure that an inherited root names.</summary>
    private long WantedIn(RemoteRoot root) => Math.Clamp(root.Erasure.Wanted, log.Erasures.End.Value, log.Offsets.End.Value);
}
