namespace ActorBroker.Storage.Disposal;

/// <summary>Decides what <see cref="RecordDisposal"/> does with records that leave a log. Pure.</summary>
internal static class DisposalTable
{
    /// <returns>With the reason, if the directory is set aside.</returns>
    public static (DisposalVerdict Verdict, string? Why) ForFolder(RemovedFolder folder)
    {
        Check.That(folder.Reason is Removal.Unassigned or Removal.Unusable or Removal.Outdated or Removal.Unknown);
        Check.That(folder.Fate == TopicFate.Trashed || !folder.HasPlaceInTrash);
        if (DoubtAbout(folder) is { } doubt) return (DisposalVerdict.KeepWithAlarm, doubt);
        if (folder is { KeepsTails: true, IsEmpty: false } && PrecautionFor(folder) is { } why) return (DisposalVerdict.KeepAsTail, why);
        return (folder.HasPlaceInTrash ? DisposalVerdict.MoveToTrash : DisposalVerdict.Delete, null);
    }

    /// <summary>For a follower's records that its leader lacks.</summary>
    public static DisposalVerdict ForTail(Removal reason, bool isSuspended, bool keepsTails)
    {
        Check.That(reason is Removal.UncommittedTail or Removal.RecoveredTail or Removal.UntrackedTail or Removal.CommittedTail);
        if (reason == Removal.UncommittedTail) return DisposalVerdict.Delete;
        if (reason == Removal.CommittedTail || isSuspended) return DisposalVerdict.KeepWithAlarm;
        return keepsTails ? DisposalVerdict.KeepAsTail : DisposalVerdict.Delete;
    }

    /// <summary>Why no recorded decision covers the removal; null if one does.</summary>
    private static string? DoubtAbout(RemovedFolder folder) => folder switch
    {
        // A rollback can bring a deleted topic back, and its deletion can then return after clients have written to it.
        { Fate: TopicFate.Deleted or TopicFate.Trashed, IsSuspended: true, HasPlaceInTrash: false, IsShortOfSpace: false } =>
            "its topic was deleted while deletions were suspended",
        { Fate: TopicFate.Deleted or TopicFate.Trashed } => null,
        { Reason: Removal.Unknown } or { Fate: TopicFate.Unknown } => "the metadata knows neither of this partition nor of its deletion",
        { Fate: TopicFate.Exists, IsSuspended: true } => "metadata that has gone back in time has taken the replica from this node",
        _ => null,
    };

    /// <summary>Why a decided removal may still be a mistake; null if it cannot be.</summary>
    private static string? PrecautionFor(RemovedFolder folder) => folder switch
    {
        { Reason: Removal.Outdated } => "it is older than the last compaction",
        { Reason: Removal.Unusable } => "recovery has found no usable record in it",

        // The ISR that allowed the rebuild may be stale, and this log may then be the last copy.
        { Reason: Removal.Unassigned, Fate: TopicFate.Exists, IsRebuilding: true } => "its replica is rebuilt",
        _ => null,
    };
}

/// <summary>Everything on which the disposal of a log's directory depends.</summary>
/// <param name="Fate">Null if the topic's ID is not known or not trusted, or if the storage has no node.</param>
/// <param name="HasPlaceInTrash">The topic's entry has no copy of this partition yet.</param>
/// <param name="KeepsTails">See <see cref="SetAsideKind.Tail"/>.</param>
internal readonly record struct RemovedFolder(
    Removal Reason, TopicFate? Fate, bool HasPlaceInTrash, bool IsRebuilding, bool IsSuspended, bool IsShortOfSpace, bool KeepsTails,
    bool IsEmpty = false);

/// <summary>From the least that is kept to the most.</summary>
internal enum DisposalVerdict
{
    Delete,
    MoveToTrash,

    /// <summary>See <see cref="SetAsideKind.Tail"/>.</summary>
    KeepAsTail,

    /// <summary>See <see cref="SetAsideKind.Records"/>.</summary>
    KeepWithAlarm,
}
