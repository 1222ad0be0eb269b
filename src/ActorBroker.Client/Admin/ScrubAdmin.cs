using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The progress of a scrub on one node, which verifies its replicas and repairs the damage that it finds.</summary>
/// <param name="IsKnown">False if the node has no such scrub, as after the loss of its data directory.</param>
/// <param name="Remaining">Damaged ranges that are not repaired, including those that reads have found.</param>
/// <param name="Skipped">Replicas that could not be checked.</param>
internal sealed record ScrubProgress(
    bool IsKnown, bool IsRunning, bool IsCancelled, long BytesChecked, long BytesTotal, int Found, int Repaired, int Remaining,
    string? FirstRemaining, int Skipped, string? SkipReason);

/// <summary>Scrubbing for <see cref="BrokerAdmin"/>. Each method returns null if the broker does not support it.</summary>
internal static class ScrubAdmin
{
    private const sbyte Unknown = 0, Running = 1, Cancelled = 3;

    /// <summary>Idempotent for one ID. Requires Alter on the cluster.</summary>
    /// <param name="topic">Null for all topics and the metadata.</param>
    public static Task<ScrubProgress?> StartScrubAsync(
        this BrokerAdmin admin, NodeId node, Guid id, string? topic, long bytesPerSecond, CancellationToken ct) =>
        StartAsync(admin, node, new() { ScrubId = id, Topic = topic, BytesPerSecond = bytesPerSecond }, ct);

    /// <summary>Like <see cref="StartScrubAsync"/>, and the scrub also decodes all records.</summary>
    public static Task<ScrubProgress?> StartDecodingScrubAsync(
        this BrokerAdmin admin, NodeId node, Guid id, string? topic, long bytesPerSecond, CancellationToken ct) =>
        StartAsync(admin, node, new() { ScrubId = id, Topic = topic, BytesPerSecond = bytesPerSecond, DecodesRecords = true }, ct);

    public static Task<ScrubProgress?> DescribeScrubAsync(this BrokerAdmin admin, NodeId node, Guid id, CancellationToken ct) =>
        RequestAsync<DescribeScrubResponse>(admin, node, new DescribeScrubRequest { ScrubId = id }, response => response.Scrub, ct);

    /// <summary>Cancels all requested scrubs of a node, and describes the first of them.</summary>
    public static Task<ScrubProgress?> CancelScrubsAsync(this BrokerAdmin admin, NodeId node, CancellationToken ct) =>
        RequestAsync<CancelScrubsResponse>(admin, node, new CancelScrubsRequest(), response => response.Scrub, ct);

    private static Task<ScrubProgress?> StartAsync(BrokerAdmin admin, NodeId node, StartScrubRequest request, CancellationToken ct) =>
        RequestAsync<StartScrubResponse>(admin, node, request, response => response.Scrub, ct);

    private static async Task<ScrubProgress?> RequestAsync<T>(
        BrokerAdmin admin, NodeId node, IRequest request, Func<T, ScrubData?> scrubOf, CancellationToken ct)
        where T : IResponseWithError
    {
        var response = await admin.AskNodeAsync<T>(node, $"Could not scrub node {node}", request, timeout: null, ct).ConfigureAwait(false);
        return scrubOf(response) is not { } scrub ? null : new ScrubProgress(
            scrub.State != Unknown, scrub.State == Running, scrub.State == Cancelled, scrub.BytesChecked, scrub.BytesTotal, scrub.Found,
            scrub.Repaired, scrub.Remaining, scrub.FirstRemaining, scrub.Skipped, scrub.SkipReason);
    }
}
