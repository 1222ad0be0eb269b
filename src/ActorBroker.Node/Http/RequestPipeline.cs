using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Limits;
using Akka.Configuration;
using Akka.Event;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>Handles an authenticated request. It checks the ACLs itself, and throws <see cref="HttpRefusal"/> to fail.</summary>
/// <param name="ct">Cancelled at the request's timeout or the node's stop, but not when the client disconnects.</param>
internal delegate Task ApiHandler(HttpContext context, HttpCaller caller, CancellationToken ct);

/// <summary>What every API request passes after routing: authentication, the limits, the timeout and the mapping of errors.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RequestPipeline(BrokerNode node) : IAsyncDisposable
{
    private const int RequestsMax = 64, UserRequestsMax = 16, UploadsPerAddressMax = 48;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Each API has its own limiter, so that producers that wait for a leader cannot lock the operator out of the
    /// console.</summary>
    private readonly ConcurrentDictionary<string, ConcurrencyLimiter> _requests = [];

    /// <summary>Requests to each API's public routes, by address. Verifying a password takes milliseconds.</summary>
    private readonly ConcurrentDictionary<string, ConcurrencyLimiter> _authentications = [];

    /// <summary>Bodies being received, by address: an unsecured node has no users to limit.</summary>
    private readonly ConcurrencyLimiter _uploads = new("uploads", RequestsMax, UploadsPerAddressMax);
    private bool _isEnding;

    private bool IsIdle => _requests.Values.All(limiter => limiter.IsIdle);

    public async Task ServeAsync(HttpContext context, HttpApi api, ApiHandler handle)
    {
        (context.Response.Headers.XContentTypeOptions, context.Response.Headers.CacheControl) = ("nosniff", "no-store");
        AllowBody(context, api);
        try
        {
            var caller = await HttpAuthentication.AuthenticateAsync(node, api, context);

            // The limit protects the node from too much work, so a request still counts after its client disconnects, until the
            // handler returns.
            using var permit = Admit(api, caller);
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            timeout.CancelAfter(Timeout);
            await handle(context, caller, timeout.Token);
        }
        catch (Exception cause) when (!context.RequestAborted.IsCancellationRequested)
        {
            await api.RefuseAsync(context, RefusalOf(cause, api));
        }
        finally
        {
            if (Volatile.Read(ref _isEnding) && IsIdle) _drained.TrySetResult();
        }
    }

    /// <summary>Sets the request's body size limit to the API's. Call this even for a request that will be refused: Kestrel discards an
    /// unread body, but closes the connection if the body exceeds the limit.</summary>
    public static void AllowBody(HttpContext context, HttpApi api) =>
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = api.BodyBytesMax;

    public async Task<byte[]> ReadBodyAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        if (context.Request.Headers.ContentEncoding is [not "identity" and var encoding, ..])
        {
            throw new HttpRefusal(
                Status415UnsupportedMediaType, $"A body in {encoding} is not supported. Send it without Content-Encoding.");
        }

        using var upload = _uploads.TryTake(caller.Address) ?? throw new HttpRefusal(
            Status429TooManyRequests, $"This address is sending {UploadsPerAddressMax} request bodies, the limit. Finish those first.");
        using var body = new MemoryStream();
        try
        {
            await context.Request.Body.CopyToAsync(body, ct);
            return body.ToArray();
        }
        catch (Exception cause) when (cause is OperationCanceledException or IOException and not BadHttpRequestException)
        {
            throw new HttpRefusal(
                Status408RequestTimeout, $"The body did not come within {Timeout.TotalSeconds} s, or the node is stopping. Send it again.");
        }
    }

    /// <summary>Lets requests in progress finish for a moment, and then cancels them.</summary>
    public async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _isEnding, true);
        if (!IsIdle) await _drained.Task.WaitAsync(DrainTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _end.CancelAsync();
        _end.Dispose();
    }

    private IDisposable Admit(HttpApi api, HttpCaller caller)
    {
        var (limiter, key) = api.Anonymous == AnonymousAccess.Public
            ? (_authentications.GetOrAdd(api.Name, _ => new ConcurrencyLimiter("logins", max: 16, userMax: 8)), caller.Address)
            : (_requests.GetOrAdd(api.Name, _ => new ConcurrencyLimiter("requests", RequestsMax, UserRequestsMax)), caller.RateLimitedUser);
        return limiter.TryTake(key) ?? throw new HttpRefusal(Status429TooManyRequests, limiter.Refusal);
    }

    private HttpRefusal RefusalOf(Exception cause, HttpApi api)
    {
        switch (cause)
        {
            case HttpRefusal refusal:
                return refusal;
            case BadHttpRequestException { StatusCode: Status413PayloadTooLarge }:
                return new(Status413PayloadTooLarge, $"The body has more than {api.BodyBytesMax} bytes. Send less at a time.");
            case BadHttpRequestException wrong:
                return new(wrong.StatusCode, wrong.Message);
            case ObjectDisposedException or ClientClosedException:
                return new(Status503ServiceUnavailable, "The node is stopping. Try again, or use another node.");
            case OperationCanceledException:
                return new(
                    Status503ServiceUnavailable,
                    $"No answer within {Timeout.TotalSeconds} s, or the node is stopping. A change may have been made.");
            case BrokerException refused:
                return RefusalOf(refused);
            case ConfigurationException:
                return new(Status500InternalServerError, $"The node's own client cannot be created: {cause.Message}");
            default:
                node.System.Log.Error(cause, "An HTTP request ({0}) failed", api.Name);
                return new(Status500InternalServerError, "Internal error. The node's log has the details.");
        }
    }

    private static HttpRefusal RefusalOf(BrokerException refused)
    {
        // Without the name of the error code, if the broker sent a sentence after it.
        var text = refused.Reason.Split(": ", 2) is [var code, var sentence] && code.All(char.IsAsciiLetter)
            ? refused.Message.Replace(refused.Reason, sentence, StringComparison.Ordinal)
            : refused.Message;
        return refused.Error switch
        {
            SessionError.UnknownTopicOrPartition or SessionError.GroupNotFound => HttpRefusal.NotFound(text),
            SessionError.TopicExists or SessionError.NonEmptyGroup or SessionError.UnknownMember => new(Status409Conflict, text),
            SessionError.InvalidBatch when refused.Reason.StartsWith(nameof(Kafka.ErrorCode.CorruptMessage), StringComparison.Ordinal) =>
                new(Status500InternalServerError, text),
            SessionError.BatchTooLarge => new(Status413PayloadTooLarge, text),
            SessionError.NotAllowed =>
                new(Status500InternalServerError, $"The node's own client is refused (actorbroker.client.security): {text}"),
            _ when refused.IsRetriable || refused is BrokerTimeoutException or BrokerUnavailableException =>
                new(Status503ServiceUnavailable, text),
            _ => HttpRefusal.BadRequest(text),
        };
    }
}
