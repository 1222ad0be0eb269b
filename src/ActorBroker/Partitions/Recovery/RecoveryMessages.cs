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
            RecoveryVerdict.AwaitOperator => (LogLevel.ErrorLevel,
                "its records are gone from this node, and no other replica is known to hold every committed record. It stays offline. "
                + $"To continue with what is left, run `actorbroker topics elect {topic} --accept-loss`"),
            RecoveryVerdict.Rebuild when found.Log >= LogEvidence.Worthless =>
                (LogLevel.ErrorLevel, $"{cause}. It is rebuilt once a majority of the replicas is in sync"),
            RecoveryVerdict.Rebuild => (LogLevel.WarningLevel, $"{cause}. It is rebuilt from the other replicas"),
            RecoveryVerdict.Unsure when found.Voters != Voters.One => (
                found is { Origin: Origin.Blank } or { Log: LogEvidence.Unflushed } ? LogLevel.InfoLevel : LogLevel.WarningLevel,
                $"{cause}: catching up from the other replicas"),
            _ => null,
        };
    }

    private static string CauseOf(RecoveryCase found, LogCorruptException? failure) => (found.Origin, found.Log) switch
    {
        (Origin.Blank, _) => "it has no local data, although it was created earlier",
        (Origin.Lost, LogEvidence.Absent) => "its local data is gone",
        (Origin.Lost or Origin.AddedAgain, _) => "its term and vote are damaged or missing",
        (_, LogEvidence.Unflushed) => "the machine rebooted or a flush failed, so unflushed records may be missing",
        (_, LogEvidence.BadTail or LogEvidence.Shortened) => "the end of the log is damaged or missing",
        (_, LogEvidence.Absent or LogEvidence.Missing) => "its log is missing",
        _ when failure is null => "its log does not fit its stored Raft state",
        _ => $"its log cannot be opened: {failure.Path}: damaged at byte {failure.Position}: {failure.Reason}",
    };
}
