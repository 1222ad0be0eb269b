using ActorBroker.Kafka;

namespace ActorBroker.Client.Wire;

/// <summary>Maps Kafka error codes to this client's errors and messages.</summary>
internal static class KafkaErrors
{
    private const string Separator = ": ";

    public static SessionError ToSessionError(this short code) => (ErrorCode)code switch
    {
        ErrorCode.None => SessionError.None,
        ErrorCode.OffsetOutOfRange => SessionError.OffsetOutOfRange,
        ErrorCode.CorruptMessage or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.UnsupportedForMessageFormat
            or ErrorCode.UnsupportedCompressionType => SessionError.InvalidBatch,
        ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId
            => SessionError.UnknownTopicOrPartition,
        ErrorCode.LeaderNotAvailable or ErrorCode.BrokerNotAvailable or ErrorCode.ReplicaNotAvailable or ErrorCode.OffsetNotAvailable
            or ErrorCode.PreferredLeaderNotAvailable or ErrorCode.EligibleLeadersNotAvailable => SessionError.LeaderNotAvailable,
        ErrorCode.NotLeaderOrFollower or ErrorCode.NotController => SessionError.NotLeader,
        ErrorCode.RequestTimedOut or ErrorCode.NetworkException => SessionError.TimedOut,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => SessionError.BatchTooLarge,
        ErrorCode.OffsetMetadataTooLarge => SessionError.MetadataTooLarge,
        ErrorCode.CoordinatorLoadInProgress => SessionError.CoordinatorLoading,
        ErrorCode.CoordinatorNotAvailable => SessionError.CoordinatorNotAvailable,
        ErrorCode.NotCoordinator => SessionError.NotCoordinator,
        ErrorCode.InvalidTopicException => SessionError.InvalidTopicName,
        ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend => SessionError.TooFewInSync,
        ErrorCode.IllegalGeneration => SessionError.IllegalGeneration,
        ErrorCode.InconsistentGroupProtocol => SessionError.InconsistentProtocol,
        ErrorCode.InvalidGroupId => SessionError.InvalidGroupId,
        ErrorCode.UnknownMemberId => SessionError.UnknownMember,
        ErrorCode.InvalidSessionTimeout => SessionError.InvalidSessionTimeout,
        ErrorCode.RebalanceInProgress => SessionError.RebalanceInProgress,
        ErrorCode.TopicAlreadyExists => SessionError.TopicExists,
        ErrorCode.InvalidPartitions => SessionError.InvalidPartitions,
        ErrorCode.InvalidReplicationFactor => SessionError.InvalidReplicationFactor,
        ErrorCode.InvalidConfig => SessionError.InvalidConfig,
        ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId => SessionError.OutOfOrderSequence,
        ErrorCode.InvalidProducerEpoch => SessionError.InvalidProducerEpoch,
        ErrorCode.ProducerFenced or ErrorCode.TransactionCoordinatorFenced => SessionError.ProducerFenced,
        ErrorCode.InvalidProducerIdMapping or ErrorCode.TransactionalIdNotFound => SessionError.UnknownTransactionalId,
        ErrorCode.ConcurrentTransactions => SessionError.ConcurrentTransactions,
        ErrorCode.InvalidTxnState => SessionError.InvalidTransactionState,
        ErrorCode.TransactionAbortable => SessionError.TransactionAbortable,
        ErrorCode.InvalidTransactionTimeout => SessionError.InvalidTransactionTimeout,
        ErrorCode.UnstableOffsetCommit => SessionError.UnstableOffsets,
        ErrorCode.KafkaStorageError => SessionError.StorageFailed,
        ErrorCode.NonEmptyGroup => SessionError.NonEmptyGroup,
        ErrorCode.GroupIdNotFound => SessionError.GroupNotFound,
        ErrorCode.FencedLeaderEpoch => SessionError.FencedLeaderEpoch,
        ErrorCode.UnknownLeaderEpoch => SessionError.UnknownLeaderEpoch,
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed => SessionError.NotAllowed,
        ErrorCode.MemberIdRequired => SessionError.MemberIdRequired,
        ErrorCode.GroupMaxSizeReached => SessionError.GroupFull,
        ErrorCode.FencedInstanceId => SessionError.FencedInstance,
        ErrorCode.GroupSubscribedToTopic => SessionError.SubscribedToTopic,
        ErrorCode.ThrottlingQuotaExceeded => SessionError.Overloaded,
        ErrorCode.FencedMemberEpoch => SessionError.IllegalGeneration,
        ErrorCode.StaleMemberEpoch => SessionError.StaleMemberEpoch,
        ErrorCode.UnreleasedInstanceId => SessionError.UnreleasedInstance,
        ErrorCode.UnsupportedAssignor => SessionError.InconsistentProtocol,
        ErrorCode.UnsupportedVersion => SessionError.UnsupportedVersion,
        ErrorCode.UnknownServerError => SessionError.Unknown,
        _ => SessionError.InvalidRequest,
    };

    /// <summary>Throws if the error code is not zero.</summary>
    /// <param name="code">The response's error code.</param>
    /// <param name="failure">The start of the error message.</param>
    /// <param name="message">The broker's error message, if any.</param>
    public static void ThrowIf(short code, string failure, string? message = null)
    {
        if (code != 0)
        {
            var refused = SessionErrors.ToException(code.ToSessionError(), $"{failure}: {Explain(code, message)}");
            refused.Reason = Explain(code, message);
            throw refused;
        }
    }

    /// <summary>Explains a topic error in a Metadata response, which has no message field; null if there is nothing to add.</summary>
    /// <param name="permissions">The required permissions, as in <c>Describe on it</c>.</param>
    public static string? OfTopic(SessionError error, string permissions) => error switch
    {
        SessionError.NotAllowed => $"this client needs {permissions}",
        SessionError.InvalidTopicName => TopicNameRule.Refusal,
        _ => null,
    };

    /// <summary>Formats the error's protocol name, followed by the broker's message.</summary>
    public static string Explain(short code, string? message) =>
        string.IsNullOrWhiteSpace(message) ? ((ErrorCode)code).ToString() : $"{(ErrorCode)code}{Separator}{message}";

    /// <summary>Reverses <see cref="Explain"/>; null if the text is not in that format.</summary>
    public static (ErrorCode Code, string? Message)? Parse(string explained)
    {
        var parts = explained.Split(Separator, 2);
        return Enum.TryParse<ErrorCode>(parts[0], out var code) ? (code, parts.ElementAtOrDefault(1)) : null;
    }
}
