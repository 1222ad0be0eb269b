using ActorBroker.Log;

namespace ActorBroker.Partitions.Appends;

/// <summary>Maps the log's verdicts to the partition's append errors.</summary>
internal static class AppendErrors
{
    public static AppendError Of(AppendVerdict verdict) => verdict switch
    {
        AppendVerdict.OutOfOrderSequence => AppendError.OutOfOrderSequence,
        AppendVerdict.SequenceReused => AppendError.SequenceReused,
        AppendVerdict.InvalidProducerEpoch => AppendError.InvalidProducerEpoch,
        AppendVerdict.OutsideOfTransaction => AppendError.InvalidTransaction,
        AppendVerdict.TooLargeForSegment => AppendError.TooLargeForSegment,
        AppendVerdict.Appended or AppendVerdict.Duplicate => throw new InvariantException($"{verdict} is not a refusal"),
    };
}
