using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Connect.Lake;

/// <summary>A bucket of S3, or of a server that speaks like it.</summary>
internal sealed class S3Store : ILakeStore, IDisposable
{
    public const string Scheme = "s3://";
    private readonly BufferingHttpClientFactory _http = new(TimeSpan.FromMinutes(5));
    private readonly Lazy<AmazonS3Client> _client;
    private readonly string _bucket;
    private readonly string _prefix;

    public S3Store(string to, ConnectorSettings settings)
    {
        var parts = $"{to[Scheme.Length..].TrimEnd('/')}/".Split('/', 2);
        (_bucket, _prefix) = (parts[0], parts[1]);
        var (endpoint, region) = (settings.OptionalText("endpoint"), settings.OptionalText("region") ?? "us-east-1");

        // The worker's own role is shown to nobody but Amazon.
        var keys = endpoint is null && settings.OptionalText("access-key") is null ? null : new BasicAWSCredentials(
            settings.Text("access-key", "the access key ID"), settings.Conceal(settings.Text("secret-key", "the secret of the access key, like {env:CONNECT_S3_SECRET}")));
        _client = new(() =>
        {
            var config = endpoint is null ? new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(region) } : new AmazonS3Config
            {
                ServiceURL = endpoint,
                AuthenticationRegion = region,
                ForcePathStyle = true,
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            };
            (config.HttpClientFactory, config.MaxErrorRetry) = (_http, 1);
            return keys is null ? new AmazonS3Client(config) : new AmazonS3Client(keys, config);
        });
    }

    public Task OpenAsync(CancellationToken ct) => _client.Value.ListObjectsV2Async(new() { BucketName = _bucket, Prefix = $"{_prefix}.", MaxKeys = 1 }, ct);

    public Task PutAsync(string name, Stream content, CancellationToken ct) =>
        _client.Value.PutObjectAsync(new PutObjectRequest { BucketName = _bucket, Key = _prefix + name, InputStream = content, UseChunkEncoding = false }, ct);

    public void Dispose()
    {
        if (_client.IsValueCreated) _client.Value.Dispose();
        _http.Dispose();
    }
}
