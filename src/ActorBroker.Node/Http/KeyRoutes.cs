using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary><c>/topics/orders/keys/17</c>: a key of an indexed topic as an HTTP resource, whose entity tag is its version.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KeyRoutes(BrokerNode node, InternalClient client, StoredKeys stored)
{
    private const int HistoryDefault = 100, HistoryMax = 1000;

    public static bool IsConditional(HttpRequest request) => request.Headers.IfMatch.Count + request.Headers.IfNoneMatch.Count > 0;

    /// <summary>Plain writes share batches with those of other callers, which a failed condition would fail too.</summary>
    public static void RefuseConditionHeader(ProducerRecord<byte[], byte[]> record)
    {
        if (record.Headers?.Any(header => header.Key == "expected-version") == true)
        {
            throw HttpRefusal.BadRequest("By HTTP, a record has no header expected-version. Send one record with If-Match: \"VERSION\".");
        }
    }

    public async Task ReadLatestAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var (keys, key, response) = (Readable(context, caller), KeyPath.KeyOf(context, fromEnd: 1), context.Response);
        if (context.Request.Query.Keys.Any(name => name != KeyPath.Hex))
        {
            throw HttpRefusal.BadRequest("A key's latest value takes only hex. For earlier ones, use /history?from=VERSION.");
        }

        var (version, records, _) = await stored.ReadAsync(context, keys, key, bytes => keys.GetLatestAsync(bytes, ct), ct);
        (response.Headers.ETag, response.Headers.CacheControl) = (TagOf(version), "private, no-cache");
        if (records is not [{ Value: { } value }])
        {
            throw HttpRefusal.NotFound(version == 0 ? "The key has no records." : $"The key has no value at its version {version}.");
        }

        if (context.Request.Headers.GetCommaSeparatedValues("If-None-Match").Any(tag => tag == "*" || VersionOf(tag) == version))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        // Never a type that a browser would run: the console has the same origin.
        (response.ContentType, response.ContentLength, response.Headers.XContentTypeOptions) =
            ("application/octet-stream", value.Length, "nosniff");
        await response.Body.WriteAsync(value, context.RequestAborted);
    }

    public async Task ReadHistoryAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var (keys, query) = (Readable(context, caller), context.Request.Query);
        PostedRecords.RefuseOthers(query, "from", "limit", KeyPath.Hex);
        var (from, limit) = (NumberOf(query, "from", long.MaxValue) ?? 1, (int)(NumberOf(query, "limit", HistoryMax) ?? HistoryDefault));
        var page = await stored.ReadAsync(
            context, keys, KeyPath.KeyOf(context, fromEnd: 2), bytes => keys.ReadAsync(bytes, from, limit, ct), ct);
        var records = page.Records.Select(record => new
        {
            record.Version,
            record.Partition,
            record.Offset,
            Timestamp = record.Timestamp.ToUnixTimeMilliseconds(),
            Value = TextOf(record.Value),
            ValueIsBase64 = IsBase64(record.Value),
            Headers = record.Headers.Select(
                header => new { Key = header.Name, Value = TextOf(header.Value), ValueIsBase64 = IsBase64(header.Value) }),
        });
        await context.Response.WriteAsJsonAsync(
            new { page.Version, Records = records, Next = page.NextVersion }, HttpApi.Json, context.RequestAborted);
    }

    /// <summary>PUT appends the body, and DELETE a tombstone.</summary>
    public Task WriteAsync(HttpContext context, HttpCaller caller, byte[] body, CancellationToken ct)
    {
        var (topic, request) = (context.Parameter("topic"), context.Request);
        TopicsRoute.DemandWrite(node.Services, caller, topic);
        PostedRecords.RefuseOthers(request.Query, "header", KeyPath.Hex);
        var (headers, key) = (PostedRecords.HeadersOf(request), KeyPath.KeyOf(context, fromEnd: 1));
        return AppendAsync(context, caller, new(topic, key, HttpMethods.IsPut(request.Method) ? body : null) { Headers = headers }, ct);
    }

    /// <summary><c>POST /topics/orders?key=17</c> with a condition.</summary>
    public Task PostAsync(HttpContext context, HttpCaller caller, byte[] body, CancellationToken ct)
    {
        var (topic, query) = (context.Parameter("topic"), context.Request.Query);
        TopicsRoute.DemandWrite(node.Services, caller, topic);
        return query.ContainsKey("key") && !query.ContainsKey("batch") && !query.ContainsKey("partition")
            ? AppendAsync(context, caller, PostedRecords.ParseSingle(topic, context.Request, body), ct)
            : throw HttpRefusal.BadRequest("If-Match and If-None-Match need one record with a key, without batch and partition.");
    }

    private static string TagOf(long version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    private static long? VersionOf(string tag) =>
        long.TryParse(tag.Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    private static long ExpectedVersionOf(IHeaderDictionary headers) => (headers.IfMatch.ToArray(), headers.IfNoneMatch.ToArray()) switch
    {
        ([], []) => KeyStore.AnyVersion,
        ([], ["*"]) => 0,
        ([{ } tag], []) when VersionOf(tag) is { } version => version,
        _ => throw HttpRefusal.BadRequest(
            "The condition is not supported. Send If-Match with one version, such as \"3\", or If-None-Match: * for an absent key."),
    };

    private static long? NumberOf(IQueryCollection query, string name, long max) => (string?)query[name] is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max ? number
        : throw HttpRefusal.BadRequest($"{name}={text} is not a number from 1 to {max}.");

    private static bool? IsBase64(ReadOnlyMemory<byte>? bytes) => bytes is { } some && !Utf8.IsValid(some.Span) ? true : null;

    private static string? TextOf(ReadOnlyMemory<byte>? bytes) => bytes is not { } some ? null
        : Utf8.IsValid(some.Span) ? Encoding.UTF8.GetString(some.Span)
        : Convert.ToBase64String(some.Span);

    private static ReadOnlyMemory<byte>? MemoryOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private KeyStore Readable(HttpContext context, HttpCaller caller)
    {
        var topic = context.Parameter("topic");
        caller.Demand("ReadKey", new RequiredPermission(AccessOperation.Read, ResourceKind.Topic, topic));
        return KeysOf(topic);
    }

    private KeyStore KeysOf(string topic) => node.Metadata.Current.Topic(topic) is null
        ? throw HttpRefusal.NotFound($"There is no topic {topic}. Create it: actorbroker topics create {topic} --config key.index=true")
        : client.Client.Keys(topic);

    private async Task AppendAsync(HttpContext context, HttpCaller caller, ProducerRecord<byte[], byte[]> record, CancellationToken ct)
    {
        RefuseConditionHeader(record);
        var (keys, expected, response) = (KeysOf(record.Topic), ExpectedVersionOf(context.Request.Headers), context.Response);
        var (key, bytes) = (record.Key!, record.Key!.Length + (record.Value?.Length ?? 0));
        caller.Produce(node.Services, bytes);
        if (context.Request.Headers.IfNoneMatch.Count > 0 && await keys.GetLatestAsync(key, ct) is { Records: not [{ Value: { } }] } absent)
        {
            expected = absent.Version;    // a deleted key does not exist either
        }

        try
        {
            KeyHeader[] headers = [.. record.Headers!.Select(header => new KeyHeader(header.Key, MemoryOf(header.Value)))];
            var result = await keys.AppendAsync(key, expected, [new KeyValue(MemoryOf(record.Value), headers)], ct);
            caller.CountProduced(record.Topic, 1, bytes);
            long? version = expected == KeyStore.AnyVersion ? null : result.Version;
            if (version is { } known) response.Headers.ETag = TagOf(known);
            await response.WriteAsJsonAsync(new { result.Partition, result.Offset, version }, HttpApi.Json, context.RequestAborted);
        }
        catch (VersionConflictException conflict)
        {
            (response.StatusCode, response.Headers.ETag) = (StatusCodes.Status412PreconditionFailed, TagOf(conflict.CurrentVersion));
            var message = $"The key is at version {conflict.CurrentVersion}, not {expected}, so nothing is stored. Read it again.";
            await response.WriteAsJsonAsync(
                new { error_code = response.StatusCode, message, version = conflict.CurrentVersion }, HttpApi.Json, context.RequestAborted);
        }
    }
}
