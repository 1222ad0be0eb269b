using Amazon.Runtime;

namespace ActorBroker.Connect.Lake;

/// <summary>Gives the AWS SDK only complete responses. It parses XML with blocking reads, so a slow body would otherwise hold a thread
/// of the pool that the node's actors run on.</summary>
internal sealed class BufferingHttpClientFactory(TimeSpan timeout) : HttpClientFactory, IDisposable
{
    /// <summary>The lake downloads no objects: responses are errors and listings of one key.</summary>
    private const int ResponseBytesMax = ByteSizes.MiB;

    private readonly HttpClient _client = new(new BufferingHandler()) { Timeout = timeout };

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _client;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose() => _client.Dispose();

    /// <summary>Leaves redirects to the SDK, which has to sign them.</summary>
    private sealed class BufferingHandler() : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            try
            {
                await response.Content.LoadIntoBufferAsync(ResponseBytesMax, cancellationToken);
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
