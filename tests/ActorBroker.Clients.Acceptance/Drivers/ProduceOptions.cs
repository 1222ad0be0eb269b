namespace ActorBroker.Clients.Acceptance.Drivers;

/// <param name="Codec">none, gzip, snappy, lz4 or zstd.</param>
/// <param name="Acks">0, 1 or all.</param>
/// <param name="RecordsPerSecond">0 for no limit.</param>
/// <param name="BatchRecordsMax">The maximum number of records in a batch, from which a test can derive a minimum number of requests. Only
/// the clients that are based on librdkafka apply it.</param>
/// <param name="TransactionalId">If set, each group of 100 records is first written in a transaction that is aborted, and then again in one
/// that is committed. kcat instead writes all records in one transaction and commits it.</param>
internal sealed record ProduceOptions(
    string Codec = "none", string Acks = "all", bool IsIdempotent = false, int RecordsPerSecond = 0, int BatchRecordsMax = 10_000,
    string? TransactionalId = null)
{
    /// <summary>The last tenth of the records waits for this task, so that a producer cannot finish before a test's last fault, however
    /// long the earlier ones take. For the native client and the scripted ones, without transactions.</summary>
    public Task? LastFault { get; init; }

    /// <summary>librdkafka's settings that replace the script's, each as name=value. Only confluent-kafka applies them.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Index of the first record that waits for <see cref="LastFault"/>; −1: none does.</summary>
    public int PauseAt(int recordCount) => LastFault is null ? -1 : recordCount / 10 * 9;
}
