namespace ActorBroker.Clients.Acceptance.Drivers;

/// <param name="Codec">none, gzip, snappy, lz4 or zstd.</param>
/// <param name="Acks">0, 1 or all.</param>
/// <param name="RecordsPerSecond">0 is as fast as it goes.</param>
/// <param name="BatchRecordsMax">Records of one batch, so that a test knows how many requests there are at least; for the
/// clients on librdkafka only.</param>
/// <param name="TransactionalId">Not null: the records go in transactions of 100, each of which is aborted first, and then written again
/// and committed; kcat writes all in one, and commits it.</param>
internal sealed record ProduceOptions(
    string Codec = "none", string Acks = "all", bool IsIdempotent = false, int RecordsPerSecond = 0, int BatchRecordsMax = 10_000,
    string? TransactionalId = null)
{
    /// <summary>The last tenth of the records waits for this task, so that a producer cannot finish before a test's last fault, however
    /// long the earlier ones take. For the native client and the scripted ones, without transactions.</summary>
    public Task? LastFault { get; init; }

    /// <summary>Index of the first record that waits for <see cref="LastFault"/>; −1: none does.</summary>
    public int PauseAt(int recordCount) => LastFault is null ? -1 : recordCount / 10 * 9;
}
