using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Maps internal errors to protocol errors. The switches have no default arms, so an unmapped error fails the build.</summary>
internal static class ProduceErrors
{
    public static ErrorCode ToErrorCode(this AppendError error) => error switch
    {
        AppendError.NotLeader => ErrorCode.NotLeaderOrFollower,
        AppendError.TooFewInSync => ErrorCode.NotEnoughReplicas,
        AppendError.TooLargeForSegment => ErrorCode.RecordListTooLarge,
        AppendError.OutOfOrderSequence => ErrorCode.OutOfOrderSequenceNumber,
        AppendError.SequenceReused => ClientWorkarounds.ReusedSequenceError,
        AppendError.InvalidProducerEpoch => ErrorCode.InvalidProducerEpoch,
        AppendError.InvalidTransaction => ErrorCode.InvalidTxnState,
        AppendError.UnknownTransactionalId => ErrorCode.InvalidProducerIdMapping,
        AppendError.CoordinatorBusy => ErrorCode.NotEnoughReplicas,    // as in Kafka; every client retries it
        AppendError.Overloaded => ErrorCode.RequestTimedOut,    // no closer code; every client retries it
        AppendError.TimedOut => ErrorCode.RequestTimedOut,
        AppendError.DiskFailed => ErrorCode.KafkaStorageError,
    };

    public static ErrorCode ToErrorCode(this FetchError error) => error switch
    {
        FetchError.NotLeader => ErrorCode.NotLeaderOrFollower,
        FetchError.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
        FetchError.OffsetNotAvailable => ErrorCode.OffsetNotAvailable,
        FetchError.FencedLeaderEpoch => ErrorCode.FencedLeaderEpoch,
        FetchError.UnknownLeaderEpoch => ErrorCode.UnknownLeaderEpoch,
        FetchError.Overloaded => ErrorCode.NotLeaderOrFollower,    // no closer code for a read; every client retries it
        FetchError.DiskFailed => ErrorCode.KafkaStorageError,
        FetchError.RemoteDataLost or FetchError.Damaged =>
            ErrorCode.CorruptMessage,    // consumers report CORRUPT_MESSAGE, but would retry KAFKA_STORAGE_ERROR silently
    };

    /// <summary>The error for a batch that was rejected before it reached its partition.</summary>
    public static ErrorCode ToErrorCode(this BatchError error) => error switch
    {
        BatchError.None => ErrorCode.None,
        BatchError.Incomplete or BatchError.LengthTooSmall or BatchError.BadCrc => ErrorCode.CorruptMessage,
        BatchError.TooLarge => ErrorCode.MessageTooLarge,
        BatchError.UnknownMagic => ErrorCode.CorruptMessage,
        BatchError.BadRecordCount or BatchError.ControlBatch or BatchError.BadSequence or BatchError.BadRecords
            or BatchError.MoreThanOneBatch or BatchError.MissingKey => ErrorCode.InvalidRecord,
        BatchError.BadCompression or BatchError.BytesAfterStream or BatchError.WrongContent or BatchError.LinkedBlocks
            or BatchError.WindowTooLarge
            => ErrorCode.InvalidRecord,    // after CORRUPT_MESSAGE, clients would send the same bytes again and again
        BatchError.UnknownCodec => ErrorCode.UnsupportedCompressionType,
        BatchError.BadTimestamp => ErrorCode.InvalidTimestamp,
    };
}
