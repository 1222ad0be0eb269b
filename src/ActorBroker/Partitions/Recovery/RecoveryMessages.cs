using ActorBroker.Log;
using Akka.Event;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Tells the operator why a replica has not started as complete.</summary>
internal static class RecoveryMessages
{
    /// <param name="failure">Why the log cannot be opened, if that is so.</param>
    /// <returns>Null if there is nothing to tell.</returns>
    public static (LogLevel Level, string Text)? Of(RecoveryCase found, string topic, LogCorruptException? failure)
    {
        var cause = CauseOf(found, failure);
        return RecoveryTable.Decide(found) switch
        {
            RecoveryVerdict.AwaitOperator when found.Log < LogEvidence.Absent => (LogLevel.ErrorLevel,
                "it may have taken records that this log lacks, for example with another data folder. It stays offline. "
                + $"To continue with this log, run `actorbroker topics elect {topic} --accept-loss`"),
            RecoveryVerdict.AwaitOperator => (LogLevel.ErrorLevel,
                "its records are gone from this node, and no other replica is known to hold every committed record. It stays offline. "
                + "If its volume is only not mounted, restart the node with it. "
                + $"To continue with what is left instead, run `actorbroker topics elect {topic} --accept-loss`"),
            RecoveryVerdict.Rebuild when found.Log >= LogEvidence.Worthless =>
                (LogLevel.ErrorLevel, $"{cause}. It is rebuilt once a majority of the replicas is in sync"),
            RecoveryVerdict.Rebuild => (
                found is { Origin: Origin.Lost, Log: LogEvidence.Absent } ? LogLevel.InfoLevel : LogLevel.WarningLevel,    // a new disk
                $"{cause}. It is rebuilt from the other replicas"),

            // No loss is known: the node has most likely started the replica after its group, as in a new cluster.
            RecoveryVerdict.Unsure when found is { Origin: Origin.Blank, Loss: LossRecord.Unaware } => null,
            RecoveryVerdict.Unsure when found.Voters != Voters.One => (
                found is { Origin: Origin.Blank } or { Log: <= LogEvidence.Unflushed } ? LogLevel.InfoLevel : LogLevel.WarningLevel,
                $"{cause}: catching up from the other replicas"),
            _ => null,
        };
    }

    private static string CauseOf(RecoveryCase found, LogCorruptException? failure) => (found.Origin, found.Log) switch
    {
        (Origin.Blank, _) => "this node has none of its records yet",
        (Origin.Lost, LogEvidence.Absent) => "its local data is gone",
        (Origin.Lost or Origin.AddedAgain, _) => "its term and vote are damaged or missing",
        (_, LogEvidence.Superseded) => "the node has run without this log",
        (_, LogEvidence.Unflushed) => "the machine rebooted or a flush failed, so unflushed records may be missing",
        (_, LogEvidence.BadTail or LogEvidence.Shortened) => "the end of the log is damaged or missing",
        (_, LogEvidence.Absent or LogEvidence.Missing) => "its log is missing",
        _ when failure is null => "its log does not fit its stored Raft state",
        _ => $"its log cannot be opened: {failure.Path}: damaged at byte {failure.Position}: {failure.Reason}",
    };
}
