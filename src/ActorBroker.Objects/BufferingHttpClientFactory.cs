using Amazon.Runtime;

namespace ActorBroker.Objects;

/// <summary>Gives the AWS SDK only complete XML responses. It parses them with blocking reads, so a slow body would otherwise hold
/// a thread of the pool that the node's actors run on.</summary>
internal sealed class BufferingHttpClientFactory : HttpClientFactory, IDisposable
{
    /// <summary>For errors, and listings of 1,000 keys.</summary>
    private const int ResponseBytesMax = 8 << 20;

    private readonly HttpClient _client;
    private volatile string? _bucketRegion;

    public BufferingHttpClientFactory() => _client = new(new BufferingHandler(this)) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>The region that the server last named in a refusal. The SDK's exceptions leave that header out.</summary>
    public string? BucketRegion => _bucketRegion;

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _client;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose() => _client.Dispose();

    /// <summary>Leaves redirects to the SDK, which has to sign them.</summary>
    private sealed class BufferingHandler(BufferingHttpClientFactory owner)
        : DelegatingHandler(HttpHandlers.Create(followsRedirects: false))
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);

            // The region is validated because it becomes part of a host name.
            if (!response.IsSuccessStatusCode && response.Headers.TryGetValues("x-amz-bucket-region", out var regions)
                && regions.First() is { Length: > 0 and < 64 } region && region.All(each => char.IsAsciiLetterOrDigit(each) || each == '-'))
            {
                owner._bucketRegion = region;
            }

            var isListing = request.RequestUri!.Query.Contains("list-type=", StringComparison.Ordinal);
            if ((response.IsSuccessStatusCode && request.Method == HttpMethod.Get && !isListing) || request.Method == HttpMethod.Head)
            {
                return response;    // an object's content, which the store reads asynchronously
            }

            try
            {
                await response.Content.LoadIntoBufferAsync(ResponseBytesMax, cancellationToken).ConfigureAwait(false);
                return response;
            }
            catch
            {
                response.Dispose();
                throw;
            }
        }
    }
}
