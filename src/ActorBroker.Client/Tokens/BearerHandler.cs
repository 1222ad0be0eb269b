using System.Net;

namespace ActorBroker.Client.Tokens;

/// <summary>Sends the current token with each HTTP request that has no credentials yet.</summary>
/// <param name="tokenFor">Returns the token callback for a URL, or null to send no token.</param>
internal sealed class BearerHandler(Func<Uri, Func<CancellationToken, Task<string>>?> tokenFor, HttpMessageHandler inner)
    : DelegatingHandler(inner)
{
    public const string Scheme = "Bearer";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var url = request.RequestUri!;
        if (request.Headers.Authorization is not null || tokenFor(url) is not { } callback)
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        for (var isRetry = false; ; isRetry = true)
        {
            var token = await TokenAsync(callback, cancellationToken).ConfigureAwait(false);
            request.Headers.Authorization = new(Scheme, token);
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);

            // A redirect changes the request's URL, and the token is not for that one.
            if (response.StatusCode != HttpStatusCode.Unauthorized || isRetry || request.RequestUri != url
                || TokenProvider.Behind(callback)?.OnRefused(token) != true)
            {
                return response;
            }

            response.Dispose();
        }
    }

    /// <summary>An application's callback may throw anything, which must not be taken for the fault of the record that needed a
    /// schema.</summary>
    private static async Task<string> TokenAsync(Func<CancellationToken, Task<string>> callback, CancellationToken ct)
    {
        try
        {
            return (await callback(ct).WaitAsync(ct).ConfigureAwait(false)).Trim();
        }
        catch (Exception cause) when (cause is not (TokenException or OperationCanceledException))
        {
            throw new TokenException($"no token: {cause.Message}", isPermanent: false);
        }
    }
}
