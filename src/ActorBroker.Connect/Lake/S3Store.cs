using System.Security.Cryptography;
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
    private readonly string? _kmsKey;

    public S3Store(string to, ConnectorSettings settings)
    {
        var parts = $"{to[Scheme.Length..].TrimEnd('/')}/".Split('/', 2);
        (_bucket, _prefix) = (parts[0], parts[1]);
        var (endpoint, region) = (settings.OptionalText("endpoint"), settings.OptionalText("region") ?? "us-east-1");

        // The worker's own role is shown to nobody but Amazon.
        var keys = endpoint is null && settings.OptionalText("access-key") is null ? null : KeysOf(settings);
        _kmsKey = settings.OptionalText("kms-key");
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

    public Task OpenAsync(CancellationToken ct) =>
        AwaitAsync(_client.Value.ListObjectsV2Async(new() { BucketName = _bucket, Prefix = $"{_prefix}.", MaxKeys = 1 }, ct), "list", "");

    public async Task PutAsync(string name, Stream content, CancellationToken ct)
    {
        var request = new PutObjectRequest { BucketName = _bucket, Key = _prefix + name, InputStream = content, UseChunkEncoding = false };
#pragma warning disable CA5351 // A transfer checksum, which Object Lock requires and every compatible server understands.
        request.MD5Digest = Convert.ToBase64String(await MD5.HashDataAsync(content, ct));
#pragma warning restore CA5351
        content.Position = 0;
        if (_kmsKey is not null)
        {
            request.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS;
            request.ServerSideEncryptionKeyManagementServiceKeyId = _kmsKey;
        }

        await AwaitAsync(_client.Value.PutObjectAsync(request, ct), "write", name);
    }

    public void Dispose()
    {
        if (_client.IsValueCreated) _client.Value.Dispose();
        _http.Dispose();
    }

    private static AWSCredentials KeysOf(ConnectorSettings settings)
    {
        var id = settings.Text("access-key", "the access key ID");
        var secret = settings.Conceal(settings.Text("secret-key", "the secret of the access key, like {env:CONNECT_S3_SECRET}"));
        return settings.OptionalText("session-token") is { } token
            ? new SessionAWSCredentials(id, secret, settings.Conceal(token))
            : new BasicAWSCredentials(id, secret);
    }

    private async Task AwaitAsync(Task request, string action, string name)
    {
        try
        {
            await request;
        }
        catch (Exception cause) when (cause is AmazonServiceException or AmazonClientException or HttpRequestException or TimeoutException)
        {
            var reason = cause is AmazonServiceException { StatusCode: > 0 } error
                ? $"the server answers {(int)error.StatusCode} {error.ErrorCode}: {error.Message}"
                : cause.GetBaseException().Message;
            throw new ConnectorException($"cannot {action} {Scheme}{_bucket}/{_prefix}{name}: {reason}", cause);
        }
    }
}
