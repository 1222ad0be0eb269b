using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Objects;

/// <summary>Amazon S3, or a compatible server. An object is one PUT of at most 5 GiB, so a crash leaves no multipart upload.</summary>
internal sealed class S3ObjectStore : CloudObjectStore
{
    private readonly BufferingHttpClientFactory _http = new();
    private readonly Lazy<AmazonS3Client> _client;
    private readonly ObjectStoreOptions _options;

    public S3ObjectStore(ObjectStoreOptions options)
        : base(options) => (_options, _client) = (options, new(CreateClient, LazyThreadSafetyMode.PublicationOnly));

    public override void Dispose()
    {
        if (_client.IsValueCreated)
        {
            _client.Value.Dispose();
        }

        _http.Dispose();
    }

    protected override Task PutObjectAsync(string key, Stream content, CancellationToken ct)
    {
#pragma warning disable CA5351 // A transfer checksum, which Object Lock requires and every compatible server understands.
        var digest = Convert.ToBase64String(MD5.HashData(content));
#pragma warning restore CA5351
        content.Position = 0;
        var request = new PutObjectRequest
        {
            BucketName = Bucket,
            Key = key,
            InputStream = content,
            AutoCloseStream = false,
            UseChunkEncoding = false,
            MD5Digest = digest,
        };
        if (_options.KmsKey is not null)
        {
            request.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS;
            request.ServerSideEncryptionKeyManagementServiceKeyId = _options.KmsKey;
        }

        return _client.Value.PutObjectAsync(request, ct);
    }

    protected override async Task<Body> GetObjectAsync(string key, (long Start, int Length)? range, CancellationToken ct)
    {
        var bytes = range is var (start, length) ? new ByteRange(start, start + length - 1) : null;
        var response = await _client.Value.GetObjectAsync(new() { BucketName = Bucket, Key = key, ByteRange = bytes }, ct)
            .ConfigureAwait(false);
        if (range?.Start > 0 && response.ContentLength > 0 && response.HttpStatusCode != HttpStatusCode.PartialContent)
        {
            response.Dispose();
            throw new IOException("the server ignores the Range header");
        }

        return new(response.ResponseStream, response.ContentLength, response);
    }

    protected override async Task<ObjectInfo> HeadObjectAsync(string key, CancellationToken ct)
    {
        var response = await _client.Value.GetObjectMetadataAsync(Bucket, key, ct).ConfigureAwait(false);
        return new(key, response.ContentLength, TimeOf(response.LastModified));
    }

    protected override async Task<Page> ListPageAsync(string prefix, string? delimiter, string? next, CancellationToken ct)
    {
        var request = new ListObjectsV2Request { BucketName = Bucket, Prefix = prefix, Delimiter = delimiter, ContinuationToken = next };
        var page = await _client.Value.ListObjectsV2Async(request, ct).ConfigureAwait(false);
        return new(
            page.S3Objects?.Select(each => new ObjectInfo(each.Key, each.Size ?? 0, TimeOf(each.LastModified))) ?? [],
            page.CommonPrefixes ?? [],
            page.IsTruncated == true ? page.NextContinuationToken : null);
    }

    protected override Task DeleteObjectAsync(string key, CancellationToken ct) => _client.Value.DeleteObjectAsync(Bucket, key, ct);

    protected override ErrorResponse? ResponseOf(Exception cause) =>
        cause is AmazonServiceException { StatusCode: > 0 } error ? new((int)error.StatusCode, error.ErrorCode, error.Message) : null;

    /// <summary>An object of unknown age must never look old enough to be collected.</summary>
    private static DateTimeOffset TimeOf(DateTime? modified) => modified?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    private AmazonS3Client CreateClient()
    {
        var region = _options.Region ?? "us-east-1";
        var config = _options.Endpoint is null ? new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(region) } : new()
        {
            ServiceURL = _options.Endpoint,
            AuthenticationRegion = region,
            ForcePathStyle = true,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        (config.HttpClientFactory, config.MaxErrorRetry) = (_http, 1);
        return _options.AccessKey is null ? new(config)
            : _options.SessionToken is null ? new(_options.AccessKey, _options.SecretKey, config)
            : new(_options.AccessKey, _options.SecretKey, _options.SessionToken, config);
    }
}
