using ActorBroker.Ingest;
using Microsoft.AspNetCore.Http;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>What a request's protocol has to respond.</summary>
/// <param name="Message">Why the request was refused, or why some of its items were rejected. Null if all are stored.</param>
internal readonly record struct IngestOutcome(int Status, string? Message, int Stored = 0, int Rejected = 0);

/// <summary>What every request to an ingest port passes: readiness, memory, the mapping of errors, the metrics and the log.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IngestPipeline : IDisposable
{
    /// <summary>About what a request holds besides its buffers.</summary>
    private const int RequestOverheadBytes = 8 * ByteSizes.KiB;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    private readonly BrokerSettings _settings;
    private readonly TimeProvider _clock;
    private readonly MemoryBudget _memory;
    private readonly IngestMetrics _metrics;
    private IngestServices? _services;
    private int _openRequests;

    public IngestPipeline(BrokerSettings settings, HttpConnections connections, TimeProvider clock)
    {
        (_settings, _clock, _memory) = (settings, clock, new(settings.Ingest.MemoryMax));
        _metrics = new(settings.NodeId, connections, _memory);
        Refusals = new(requestsPerSecond: 1000, clock);
    }

    public RequestThrottle Refusals { get; }

    public void Open(BrokerNode node, InternalClient client, DataRoutes data) =>
        Volatile.Write(ref _services, new IngestServices(node, client, data, _metrics));

    /// <summary>Refuses new requests, and gives the others a moment to commit.</summary>
    public async Task CloseAsync()
    {
        Volatile.Write(ref _services, null);
        var startedAt = _clock.GetTimestamp();
        while (Volatile.Read(ref _openRequests) > 0 && _clock.GetElapsedTime(startedAt) < DrainTimeout)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _clock);
        }
    }

    /// <param name="protocol">Its label in the metrics.</param>
    /// <param name="handle">Reads, encodes and stores the request. It refuses it with <see cref="HttpRefusal"/>.</param>
    public async Task<IngestOutcome> ServeAsync(HttpContext http, string protocol, Func<IngestRequest, Task> handle)
    {
        var services = Volatile.Read(ref _services);
        var memory = new RequestMemory(_memory, HashCode.Combine(Sender.Of(http)));
        IngestRequest? request = null;
        IngestOutcome outcome;
        Interlocked.Increment(ref _openRequests);
        try
        {
            memory.Reserve(RequestOverheadBytes);
            request = new IngestRequest(http, services ?? throw HttpRefusal.NotReady(), memory, _settings.Ingest.RequestBytesMax);
            await handle(request);
            outcome = OutcomeOf(request.Records);
        }
        catch (Exception cause)
        {
            outcome = Refuse(http, cause, services, request?.BodyBytes ?? 0);
        }

        _ = EndAsync(request, memory);
        _metrics.CountRequest(protocol, outcome.Status);
        return outcome;
    }

    public void Dispose() => _metrics.Dispose();

    private static IngestOutcome OutcomeOf(RecordSet records) => new(
        Status200OK,
        records.Rejected switch
        {
            0 => null,
            1 => $"One item is not stored, because {records.FirstReason}.",
            _ => $"{records.Rejected} items are not stored, the first because {records.FirstReason}.",
        },
        records.Count, records.Rejected);

    /// <summary>SDKs send a request again after 429 and 503, and drop it otherwise, so only the client's own fault gets another status.
    /// </summary>
    private IngestOutcome Refuse(HttpContext http, Exception cause, IngestServices? services, long bodyBytes)
    {
        var (status, message) = cause switch
        {
            HttpRefusal refusal => (refusal.Status, refusal.Message),
            OperationCanceledException or IOException =>
                (Status503ServiceUnavailable, $"The body did not arrive whole within {IngestRequest.BodyTimeout.TotalSeconds} s."),
            ObjectDisposedException => (Status503ServiceUnavailable, HttpRefusal.NotReady().Message),
            _ => (Status503ServiceUnavailable, null),
        };
        if (message is null)
        {
            services?.Log.Failed(cause);
        }
        else if (cause is HttpRefusal && status != Status503ServiceUnavailable)
        {
            services?.Log.Refused(http, status, message);
        }

        if (status is Status429TooManyRequests or Status503ServiceUnavailable)
        {
            http.Response.Headers.RetryAfter = $"{(cause as HttpRefusal)?.RetrySeconds ?? 1}";
        }

        Refusals.Count(http, bodyBytes);
        return new(status, message ?? "Internal error. The node's log has the details.");
    }

    /// <summary>A write goes on after its response has timed out, and needs its memory until it ends.</summary>
    private async Task EndAsync(IngestRequest? request, RequestMemory memory)
    {
        await (request?.Writing ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        memory.Dispose();
        Interlocked.Decrement(ref _openRequests);
    }
}
