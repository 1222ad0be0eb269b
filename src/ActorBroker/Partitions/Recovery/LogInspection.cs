using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Compares a starting replica's log with its journal, for the <see cref="RecoveryTable"/>. Pure.</summary>
internal static class LogInspection
{
    /// <returns>Null if the log is to be opened nevertheless, because its files need not exist.</returns>
    public static LogEvidence? OfEmptyFolder(EmptyFolder folder)
    {
        if (folder is { HasPeers: true, MayBeUnflushed: true }) return null;
        if (folder.HasNote) return LogEvidence.Missing;    // before the journal, which may be older than the log
        if (folder is { HasPeers: true, WasPassivatedEmpty: true }) return null;
        return JournalShowsLog(folder) ? LogEvidence.Missing : LogEvidence.Absent;
    }

    public static LogEvidence OfOpenedLog(OpenedLog log)
    {
        Check.That(log.HasPeers || !log.IsSuperseded);
        if (log.HasPeers && ContradictsState(log)) return LogEvidence.Unusable;
        if (log.Report.End < log.ClosedEnd) return LogEvidence.Shortened;
        if (HasBadTail(log)) return LogEvidence.BadTail;
        if (MayLackUnflushed(log)) return LogEvidence.Unflushed;
        return log.IsSuperseded ? LogEvidence.Superseded : LogEvidence.Intact;
    }

    /// <summary>After a power failure, recovery cannot tell a flushed batch that the disk has lost from a write that was interrupted. The
    /// hard state is always flushed, and can show that the log went further.</summary>
    /// <remarks>During a log reset, the state may be ahead of the log. A control entry is stored before the records that precede it, so
    /// it is evidence only if they have left bytes.</remarks>
    public static bool ReachesPast(HardState state, RecoveryReport log) => state.PendingReset is null
        && (log.End.Value < state.Controls.StartOffset || state.CommitHint > state.Controls.RecordIndexAt(log.End.Value)
            || (log.CutBytes > 0 && state.Controls.Entries is [.., var last] && last.Offset > log.End.Value));

    /// <summary>Among peers, only a replica that begins passivated creates its log before it stores its first state, so any other may
    /// have crashed in between.</summary>
    private static bool JournalShowsLog(EmptyFolder folder) => folder.Stored is { } state
        && (!folder.HasPeers || state.CommitHint > 0 || (folder.BeginsPassivated && !state.Power.MayLackTail));

    /// <summary>Whether Raft could not use the log with its state. Only an empty log may end before the state's first entry.</summary>
    private static bool ContradictsState(OpenedLog log)
    {
        var endsBeforeState = log.State.PendingReset is null && log.End.Value < log.State.Controls.StartOffset;
        return log.HasWrongEpochs || (endsBeforeState && (log.End > Offset.Zero || !log.State.KnowsFirstMembers));
    }

    private static bool HasBadTail(OpenedLog log)
    {
        var hasGrownSinceClose = log.Report.End > log.ClosedEnd;
        return (log.HasPeers && hasGrownSinceClose) || log.Report.MayLackTail || ReachesPast(log.State, log.Report);
    }

    private static bool MayLackUnflushed(OpenedLog log)
    {
        var hadNothingToLose = log.Report.End == log.ClosedEnd || (log.Report.End == Offset.Zero && !log.HasStoredState);
        var mayHaveLostWrites = !log.Report.WasClean && (log.MayHaveRebooted || log.Report.HadFailedFlush);
        return log.AcknowledgedUnflushed && mayHaveLostWrites && !hadNothingToLose;
    }
}

/// <summary>What is known of a log whose directory is missing or empty.</summary>
internal readonly record struct EmptyFolder
{
    public required bool HasPeers { get; init; }

    /// <summary>An activation has put off the directory's flush, and the machine may have rebooted since.</summary>
    public required bool MayBeUnflushed { get; init; }

    /// <summary>The log's end is noted outside the directory.</summary>
    public required bool HasNote { get; init; }

    public required bool WasPassivatedEmpty { get; init; }

    /// <summary>Null unless <see cref="ReplicaIdentity.IsStored"/>.</summary>
    public required HardState? Stored { get; init; }

    public required bool BeginsPassivated { get; init; }
}

/// <summary>What is known of a log that could be opened.</summary>
/// <param name="ClosedEnd">Its end when it was passivated; otherwise null.</param>
internal readonly record struct OpenedLog(HardState State, RecoveryReport Report, Offset End, Offset? ClosedEnd)
{
    public required bool HasPeers { get; init; }

    /// <summary>See <see cref="GuessedEpochs.Contradict"/>.</summary>
    public required bool HasWrongEpochs { get; init; }

    public required bool HasStoredState { get; init; }

    public required bool AcknowledgedUnflushed { get; init; }

    public required bool MayHaveRebooted { get; init; }

    /// <summary>See <see cref="RecoveringLog.IsSuperseded"/>.</summary>
    public required bool IsSuperseded { get; init; }
}
