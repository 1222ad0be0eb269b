namespace ActorBroker.Partitions.Recovery;

/// <summary>The one decision of how far a starting replica is trusted. docs/development/recovery.md explains each row.</summary>
internal static class RecoveryTable
{
    /// <summary>The first row that matches applies.</summary>
    public static RecoveryVerdict Decide(RecoveryCase found) => found switch
    {
        (_, LogEvidence.Outdated, _, _) => RecoveryVerdict.Discard,
        (Origin.Added, _, _, _) => RecoveryVerdict.Complete,
        (Origin.AddedAgain, _, _, _) => RecoveryVerdict.Unsure,
        (_, >= LogEvidence.Worthless, Voters.One, _) => RecoveryVerdict.Fail,
        (_, LogEvidence.Unusable, _, _) => RecoveryVerdict.Rebuild,
        (_, LogEvidence.Worthless, Voters.More, _) => RecoveryVerdict.Rebuild,
        (_, _, Voters.One, LossRecord.Majority) => RecoveryVerdict.AwaitOperator,
        (_, >= LogEvidence.Absent, _, LossRecord.Majority) => RecoveryVerdict.AwaitOperator,
        (_, >= LogEvidence.Shortened, _, LossRecord.Unaware) => RecoveryVerdict.AwaitMetadata,
        (Origin.Lost, _, _, _) => RecoveryVerdict.Rebuild,
        (Origin.Trimmed, LogEvidence.Absent or >= LogEvidence.Missing, _, _) => RecoveryVerdict.Rebuild,
        (Origin.New, LogEvidence.Absent, _, _) => RecoveryVerdict.Complete,
        (not Origin.Blank, LogEvidence.Intact, _, _) => RecoveryVerdict.Complete,
        _ => RecoveryVerdict.Unsure,
    };
}
