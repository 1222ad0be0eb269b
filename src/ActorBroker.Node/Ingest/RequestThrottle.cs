using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Slows down requests that no write key or quota pays for, such as refused ones, once they exceed a rate. A flood of them thus
/// takes little CPU time from the node's other clients. Only senders above an equal part of the rate pause.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RequestThrottle(int requestsPerSecond, TimeProvider clock)
{
    /// <summary>A body of this size takes about as much CPU time as a request.</summary>
    private const double BytesPerRequest = 8 * ByteSizes.KiB;

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);

    private readonly FairBudget _budget = new(requestsPerSecond, clock);

    /// <summary>Counts the requests with a large body instead. Any client can declare one without sending it, so such a request must not
    /// use up a budget that legitimate clients share.</summary>
    public RequestThrottle? LargeBodies { get; init; }

    /// <summary>The response leaves at once, and its connection then pauses. A proxy would give that connection to another client, so its
    /// request pauses instead.</summary>
    /// <param name="decompressedBytes">The size of the body, if it was read.</param>
    public void Count(HttpContext http, long decompressedBytes = 0)
    {
        if (LargeBodies is not null && http.Request.ContentLength > BytesPerRequest)
        {
            LargeBodies.Count(http, decompressedBytes);
            return;
        }

        var bodyBytes = Math.Min(Math.Max(decompressedBytes, http.Request.ContentLength ?? 0), 4 * ByteSizes.MiB);
        var (sender, cost) = (Sender.Of(http), 1 + (bodyBytes / BytesPerRequest));
        var pause = TimeSpan.FromTicks(Math.Min(_budget.WaitOf(sender, cost).Ticks, PauseMax.Ticks));
        if (pause < PauseMax) _budget.Spend(sender, cost);
        if (pause == TimeSpan.Zero) return;

        var aborted = http.Features.Get<LingeringInput>()?.Closed ?? http.RequestAborted;
        if (HttpServer.IsForwarded(http.Request))
        {
            http.Response.OnStarting(PauseAsync);
        }
        else
        {
            http.Response.OnCompleted(PauseAsync);
        }

        async Task PauseAsync() => await Task.Delay(pause, clock, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
