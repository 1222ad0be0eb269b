using ActorBroker.Kafka;

namespace ActorBroker.Workarounds;

/// <summary>Where the broker differs from Kafka for the sake of one client. A workaround applies only to that client, as far as its
/// requests identify it, or says why it cannot harm others. "Software" is the name that a connection sent in ApiVersions, or empty.
/// </summary>
/// <remarks>These need no decision, because all clients get them:
/// <list type="bullet">
/// <item><c>ApiVersions.Served</c> advertises old versions. Client: librdkafka. Test: Versions_that_clients_rely_on_are_advertised.</item>
/// <item><c>ScramSaslServer</c> accepts a repeated nonce. Client: librdkafka. Test: Client_may_repeat_its_nonce.</item>
/// <item><c>WireReader</c> reads an overflowed string length. Client: librdkafka. Test: An_overflowed_length_is_read.</item>
/// <item><c>OwnRecords</c> marks empty batches as control batches.
/// Client: librdkafka. Test: Confluent_Kafka_sees_no_error_while_the_replicas_change.</item>
/// <item><c>MetadataHandler</c> calls no topic unknown on lagging metadata.
/// Client: librdkafka. Test: Existing_topic_is_not_reported_as_unknown.</item>
/// <item><c>FetchHandler</c> serves zstd in old versions.
/// Client: kafka-python. Test: Every_record_of_the_package_index_comes_back.</item>
/// </list></remarks>
internal static class ClientWorkarounds
{
    /// <summary>For a batch in flight behind one that failed with a retriable error. After a reconnect, OUT_OF_ORDER_SEQUENCE_NUMBER is
    /// fatal there. Every client retries this error.</summary>
    /// <remarks>Client: librdkafka 2.0. Test: Batches_in_flight_behind_a_retriable_error_are_retriable_and_a_lasting_gap_is_reported.
    /// </remarks>
    public const ErrorCode BehindRetriableError = ErrorCode.NotLeaderOrFollower;

    /// <summary>For a batch that reuses sequence numbers, which correct clients never send. It makes the client bump its epoch, whereas
    /// OUT_OF_ORDER_SEQUENCE_NUMBER is fatal.</summary>
    /// <remarks>Client: librdkafka. Test: The_transaction_after_an_abort_with_a_lost_response_is_stored_whole.</remarks>
    public const ErrorCode ReusedSequenceError = ErrorCode.UnknownProducerId;

    internal const string NativeClient = "actorbroker";

    private static readonly TimeSpan RevocationDelayMax = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the client may send later batches to a new leader before it retries those that failed at the old one: it counts
    /// a failed batch as finished before it queues the retry. It answers OUT_OF_ORDER_SEQUENCE_NUMBER for them with a fatal error before
    /// version 2.3, so they get <see cref="BehindRetriableError"/>.</summary>
    /// <remarks>Client: librdkafka. Test: Batches_that_overtake_a_retry_are_retriable_and_a_lasting_gap_is_reported.</remarks>
    public static bool MayOvertakeRetries(string software) => MayBeLibrdkafka(software);

    /// <summary>The client does not know KAFKA_STORAGE_ERROR, and would give up although another replica takes over. Other clients handle
    /// both errors by looking for the leader.</summary>
    /// <remarks>Client: kafka-python 2.0. Test: A_storage_error_sends_clients_to_another_replica_if_there_is_one.</remarks>
    public static ErrorCode StorageError(int replicas) => replicas > 1 ? ErrorCode.NotLeaderOrFollower : ErrorCode.KafkaStorageError;

    /// <summary>kafka-python (Fetch 4) throws on a response with only empty batches, and kafka-go (Fetch 10, no software name) panics on
    /// consecutive ones. Other clients need empty batches, or their position would stay below the end offset.</summary>
    /// <remarks>Client: kafka-python 2.0, kafka-go. Test: Empty_batches_are_withheld_only_from_clients_that_fail_on_them.</remarks>
    public static bool FailsOnEmptyBatches(string software, short fetchVersion) => (software, fetchVersion) is (_, <= 4) or ("", 10);

    /// <summary>The error of each partition when OffsetFetch fails for the whole group. librdkafka finds the new coordinator, but repeats
    /// the request only if a partition has UNSTABLE_OFFSET_COMMIT (https://github.com/confluentinc/librdkafka/issues/5586). sarama takes
    /// that error as final, so unknown software gets it only if it asks for stable offsets, and thus expects it.</summary>
    /// <remarks>Client: librdkafka. Test: A_refused_OffsetFetch_has_an_error_in_each_partition.</remarks>
    public static ErrorCode OffsetFetchPartitionError(string software, short version, bool requiresStable, ErrorCode groupError) =>
        groupError is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable && version >= 7
        && (requiresStable ? MayBeLibrdkafka(software) : IsLibrdkafka(software))
            ? ErrorCode.UnstableOffsetCommit
            : groupError;

    /// <summary>The client uses the KIP-848 heartbeat interval as its request timeout, so it gets the longest interval, which by default
    /// is Kafka's.</summary>
    /// <remarks>Client: librdkafka. Test: A_client_that_may_use_the_heartbeat_interval_as_its_timeout_gets_the_longest.</remarks>
    public static bool MayTimeOutAtHeartbeatInterval(string software) => MayBeLibrdkafka(software);

    /// <summary>How long to delay a KIP-848 response that revokes partitions after a subscription change. The client loses its state if
    /// the application unsubscribes during a revocation. While the response is delayed, the client can still discard it, so no revocation
    /// starts in the middle of a burst of changes. The delay stays well below the client's request timeout.</summary>
    /// <remarks>Client: librdkafka. Test: The_revocation_after_a_subscription_change_reaches_librdkafka_late_but_whole.</remarks>
    public static TimeSpan RevocationDelay(string software, TimeSpan heartbeatInterval) =>
        MayBeLibrdkafka(software) ? TimeSpan.FromTicks(Math.Min(heartbeatInterval.Ticks / 4, RevocationDelayMax.Ticks)) : TimeSpan.Zero;

    /// <summary>For a KIP-848 join that lacks fields, after the client has lost its state. INVALID_REQUEST is fatal, while
    /// UNKNOWN_MEMBER_ID makes it join again with all fields.</summary>
    /// <remarks>Client: librdkafka. Test: An_incomplete_join_makes_librdkafka_join_again.</remarks>
    public static ErrorCode IncompleteJoinError(string software) =>
        MayBeLibrdkafka(software) ? ErrorCode.UnknownMemberId : ErrorCode.InvalidRequest;

    /// <summary>Whether a classic group must rebalance for subscribed topics that have been created since its members joined. The client
    /// would stay without their partitions forever. Other clients start the same rebalance themselves, when they refresh their metadata.
    /// </summary>
    /// <remarks>Client: kafka-go. Test: A_group_rebalances_once_when_its_missing_topic_appears.</remarks>
    public static bool MustRebalanceFor(IEnumerable<string> createdTopics, IEnumerable<string> assignedTopics) =>
        createdTopics.Except(assignedTopics).Any();

    /// <summary>Whether a classic group may be converted to KIP-848 although its assignments have user data. These built-in assignors
    /// keep only an assignment there, which the coordinator knows too.</summary>
    /// <remarks>Client: librdkafka, sarama. Test: User_data_in_an_assignment_prevents_conversion_unless_the_assignor_is_sticky.</remarks>
    public static bool HasDispensableUserData(string? assignor) => assignor is "cooperative-sticky" or "sticky";

    /// <summary>Whether DescribeProducers reports the broker's time of the last write, not the batch's timestamp. The client publishes it
    /// as <c>LastWrite</c>, from which cluster links tell whether a transaction's marker may have been compacted away.</summary>
    /// <remarks>Client: ActorBroker.Client. Test: The_last_timestamp_is_the_batchs_but_the_native_client_gets_the_time_of_the_write.
    /// </remarks>
    public static bool NeedsProducerWriteTime(string software) => software == NativeClient;

    /// <summary>For a change of a node's read-only setting. The client's <c>AlterConfigsAsync</c> promises InvalidConfig.</summary>
    /// <remarks>Client: ActorBroker.Client. Test: A_read_only_setting_is_an_invalid_config_for_the_native_client.</remarks>
    public static ErrorCode ReadOnlySettingError(string software) =>
        software == NativeClient ? ErrorCode.InvalidConfig : ErrorCode.InvalidRequest;

    private static bool IsLibrdkafka(string software) =>
        software.Contains("rdkafka", StringComparison.Ordinal) || software.StartsWith("confluent-kafka", StringComparison.Ordinal);

    /// <summary>librdkafka always sends a name, but bindings and applications can replace it.</summary>
    private static bool MayBeLibrdkafka(string software) => software is not ("" or NativeClient or "apache-kafka-java" or "sarama");
}
