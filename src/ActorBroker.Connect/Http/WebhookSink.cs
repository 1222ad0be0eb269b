using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Web;
using ActorBroker.Client;

namespace ActorBroker.Connect.Http;

/// <summary>Sends one POST request per record, sequentially.</summary>
internal sealed class WebhookSink(ConnectorContext context) : SinkConnector
{
    private const int ResponseBytesMax = 64 * 1024;

    /// <summary>Servers refuse long headers.</summary>
    private const int KeyBytesMax = 1024, JsonNullsLengthMax = 2048;
    private readonly RetryingHttpClient _http = new(context, "to");
    private readonly WebhookSigner _signer = new(context.Settings);
    private readonly MediaTypeHeaderValue _type = MediaTypeHeaderValue.TryParse(
        context.Settings.OptionalText("content-type") ?? "application/json", out var type)
        ? type
        : throw context.Settings.Wrong("content-type", "is not a content type, like text/plain");

    /// <summary>Whether the setting <c>decode</c> is on. Without that setting, only records in Confluent's wire format are decoded, and
    /// only if no content type is set, so that the request is sent as application/json.</summary>
    private readonly bool _decodesAll = context.Settings.Flag("decode");

    internal override bool DecodesRecords { get; } = context.Settings.Flag("decode", context.Settings.OptionalText("content-type") is null);

    /// <summary>Batches are small, because a failure repeats the whole batch.</summary>
    public override SinkBatching Batching => new(RecordsMax: 50);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        foreach (var record in batch.Records)
        {
            if (Decode(record, batch) is not { } decoded) continue;
            var response = await _http.SendAsync(() => RequestOf(decoded, batch.TargetOf(record)), ResponseBytesMax, ct);

            // These four statuses blame the record. Any other error status points to wrong settings. It fails the connector, because
            // rejecting would turn every record into a dead letter.
            if (response.Status is 400 or 409 or 413 or 422) batch.Reject(record, _http.Describe(response));
            else if (!response.IsSuccess) throw new ConnectorException(_http.Describe(response));
        }
    }

    protected override ValueTask CloseAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <returns>Null if the record was rejected.</returns>
    private ConsumeResult<byte[], byte[]>? Decode(ConsumeResult<byte[], byte[]> record, SinkBatch batch)
    {
        if (!DecodesRecords || (!_decodesAll && (record.Value ?? record.Key) is not [0, ..])) return record;
        var content = batch.ContentOf(record);
        if (content.Failure is not { } failure)
        {
            var headers = JsonNulls.Replace(record.Headers, content.JsonNullsWith(record.Headers));
            return record with { Key = content.Key!, Value = content.Value!, Headers = headers };
        }

        if (!_decodesAll && failure is FormatException or { InnerException: FormatException }) return record;
        batch.Fail(record, failure);
        return null;
    }

    private HttpRequestMessage RequestOf(ConsumeResult<byte[], byte[]> record, string topic)
    {
        // The lineage is an ID that changes when the connector's offsets are reset, so records that are then sent again get new
        // message IDs.
        var identity = Encoding.UTF8.GetBytes($"{context.Name} {context.OffsetsId} {record.TopicPartition} {record.Offset}");
        var id = $"msg_{Convert.ToHexStringLower(SHA256.HashData(identity), 0, 16)}";
        var (body, seconds) = (record.Value ?? [], context.Clock.GetUtcNow().ToUnixTimeSeconds());
        var request = new HttpRequestMessage(HttpMethod.Post, _http.Address)
        {
            Content = new ByteArrayContent(body) { Headers = { ContentType = _type } },
            Headers =
            {
                { "webhook-id", id }, { "webhook-timestamp", $"{seconds}" }, { "idempotency-key", id },
                { "record-topic", topic }, { "record-partition", $"{record.Partition}" }, { "record-offset", $"{record.Offset}" },
            },
        };
        if (_signer.Sign(id, seconds, body) is [_, ..] signature) request.Headers.Add("webhook-signature", signature);
        if (record.Key is { Length: <= KeyBytesMax })
        {
            request.Headers.Add("record-key", HttpUtility.UrlEncode(record.Key).Replace("+", "%20", StringComparison.Ordinal));
        }

        if (string.Join(',', JsonNulls.Read(record.Headers).Select(Uri.EscapeDataString)) is [_, ..] pointers)
        {
            request.Headers.Add("record-json-nulls", pointers.Length <= JsonNullsLengthMax ? pointers : "too-many");
        }

        if (record.Value is null) request.Headers.Add("record-tombstone", "true");
        return request;
    }
}
