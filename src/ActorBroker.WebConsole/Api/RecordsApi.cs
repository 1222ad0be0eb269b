using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Topics;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Records;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Api;

/// <summary>A line of a search response. Exactly one member is set.</summary>
internal sealed record SearchLine(RecordView? Record = null, SearchProgress? Progress = null, SearchEnd? End = null);

internal sealed record RawRecord([property: Description("In base64.")] byte[]? Key, [property: Description("In base64.")] byte[]? Value);

internal sealed record NewHeader(string Name, BytesInput? Value = null);

internal sealed record NewRecord(
    BytesInput? Key = null,
    [property: Description("Omit for a tombstone.")] BytesInput? Value = null,
    NewHeader[]? Headers = null,
    [property: Description("Omit to partition by key.")] int? Partition = null);

internal sealed record RecordPlace(int Partition, [property: Description("-1 for a delayed record.")] long Offset);

/// <summary>The records of a topic.</summary>
internal static class RecordsApi
{
    private const int ShownMax = 500;
    private const int CopiedMax = 100_000;

    /// <summary>A copy waits for acknowledgements after this many records or bytes.</summary>
    private const int UnacknowledgedMax = 2000, UnacknowledgedBytesMax = 8 * ByteSizes.MiB;

    private const string Decoders = "auto, text, bytes, integer, float, uuid or window";

    public static readonly Parameter[] ReadQuery = [new("keyDecoder", $"{Decoders}."), new("valueDecoder", $"{Decoders}.")];

    public static async IAsyncEnumerable<SearchLine> SearchAsync(ApiCall call, SearchQuery query)
    {
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        var search = await RecordSearch.BeginAsync(call, call.Topic(), query, ShownMax);
        var viewer = new RecordViewer(call, query.IsExport ? RecordViewer.ExportedBytesMax : RecordViewer.ListedBytesMax)
        {
            KeyDecoder = query.KeyDecoder,
            ValueDecoder = query.ValueDecoder,
        };
        yield return new SearchLine(Progress: search.Progress);
        await foreach (var record in search.RunAsync(call.Ct))
        {
            yield return record is null ? new SearchLine(Progress: search.Progress) : new SearchLine(await viewer.ShowAsync(record));
        }

        yield return new SearchLine(End: search.End);
    }

    public static async Task<RecordView> ReadAsync(ApiCall call)
    {
        var viewer =
            new RecordViewer(call, RecordViewer.FullViewBytesMax) { KeyDecoder = Of("keyDecoder"), ValueDecoder = Of("valueDecoder") };
        return await viewer.ShowAsync(await FindAsync(call));

        DecoderChoice Of(string name) =>
            Enum.TryParse<DecoderChoice>(call.Query(name) ?? "auto", ignoreCase: true, out var decoder) && Enum.IsDefined(decoder)
                ? decoder
                : throw Refusal.BadRequest($"{name} is one of {Decoders}.");
    }

    public static async Task<RawRecord> DownloadAsync(ApiCall call)
    {
        var record = await FindAsync(call);
        return new(record.Key, record.Value);
    }

    public static async Task<RecordPlace> ProduceAsync(ApiCall call, NewRecord given)
    {
        var topic = Writable(call, call.Topic());
        if (given.Partition is { } number && topic.Partition(number) is null)
        {
            throw Refusal.BadRequest(
                $"Topic {topic.Name} has no partition {number}. Use 0 to {topic.Partitions.Length - 1}, or name none.");
        }

        var (key, value) = (await BytesInput.EncodeAsync(call, given.Key), await BytesInput.EncodeAsync(call, given.Value));
        var record = new ProducerRecord<byte[], byte[]>(topic.Name, key, value)
        {
            Partition = given.Partition,
            Headers = [.. (given.Headers ?? []).Select(
                header => new RecordHeader(header?.Name ?? throw Refusal.BadRequest("A header is null."), header.Value?.ToBytes()))],
        };
        var stored = await call.Services.Producer.SendAsync(record, call.Ct).WaitAsync(call.Ct);
        call.Caller.CountProduced(topic.Name, 1, (key?.Length ?? 0) + (value?.Length ?? 0));
        call.Details = $"{stored.TopicPartition}@{stored.Offset}";
        return new RecordPlace(stored.TopicPartition.Partition, stored.Offset.Value);
    }

    /// <summary>Repartitions the records by key. Progress is reported only once all earlier records are acknowledged.</summary>
    public static async IAsyncEnumerable<SearchLine> CopyAsync(ApiCall call, SearchQuery query)
    {
        var (source, target) = (call.Topic(), Writable(call, call.Topic("target")));
        if (source.Name == target.Name) throw Refusal.BadRequest("Records are copied to another topic than their own.");
        if (query.IsCount) throw Refusal.BadRequest("A copy cannot only count. Send this query as a search.");
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        var search = await RecordSearch.BeginAsync(call, source, query with { Order = SearchOrder.Oldest }, CopiedMax);
        var (sent, bytes) = (new List<Task>(), 0L);
        await foreach (var record in search.RunAsync(call.Ct))
        {
            if (record is not null)
            {
                sent.Add(call.Services.Producer.SendAsync(record.To(target.Name), call.Ct));
                bytes += (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
                if (sent.Count < UnacknowledgedMax && bytes < UnacknowledgedBytesMax) continue;
            }

            await AwaitSendsAsync();
            if (record is null) yield return new SearchLine(Progress: search.Progress);
        }

        await AwaitSendsAsync();
        yield return new SearchLine(End: search.End);

        async Task AwaitSendsAsync()
        {
            call.Details = MessageFormat.Count(search.Progress.Found, "record");
            await Task.WhenAll(sent).WaitAsync(call.Ct);
            if (sent.Count > 0) call.Caller.CountProduced(target.Name, sent.Count, bytes);
            (sent, bytes) = ([], 0);
        }
    }

    /// <summary>Repeats the checks that the broker makes of a producer beyond the topic's ACL. The console writes through the node's
    /// client, which has every permission, so the broker's own checks would always pass.</summary>
    /// <exception cref="Refusal">The caller may not write to the topic.</exception>
    public static TopicImage Writable(ApiCall call, TopicImage topic)
    {
        if (TopicNames.IsInternal(topic.Name) || ReservedNames.Has(ResourceKind.Topic, topic.Name))
        {
            throw new Refusal(
                StatusCodes.Status409Conflict, $"Topic {topic.Name} is an internal topic, and accepts no records from the console.");
        }

        if (RetryTopicDependency.Of(topic.Name, call.Image) is { } deadLetters)
        {
            call.Demand(new RequiredPermission(AccessOperation.Write, ResourceKind.Topic, deadLetters));
        }

        return topic;
    }

    private static async Task<StoredRecord> FindAsync(ApiCall call)
    {
        var (partition, offset) = (call.Partition(), call.Number<long>("offset"));
        return offset >= 0 && await StoredRecord.ReadAsync(call.Admin, partition, offset, call.Ct) is { } record
            ? record
            : throw Refusal.NotFound($"{partition} has no committed record at offset {offset}, or not any more.");
    }
}
