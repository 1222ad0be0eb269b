using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Log;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Record = ActorBroker.Client.ProducerRecord<byte[], byte[]>;

namespace ActorBroker.Node;

/// <summary>Parses the records of a request. Throws <see cref="HttpRefusal"/> if any of them is invalid.</summary>
internal static class PostedRecords
{
    private const int RecordsMax = 10_000;
    private const string Form = """Send [{"key": …, "value": …, "headers": {…}, "partition": 0}, …], where only value is needed.""";

    /// <summary>Parses one record: the body is its value, and the query has the other fields.</summary>
    public static Record ParseSingle(string topic, HttpRequest request, byte[] body)
    {
        var (query, keys) = (request.Query, BytesOf(request.QueryString, "key"));
        RefuseOthers(query, "key", "header", "partition", "batch");
        if (keys.Count > 1) throw HttpRefusal.BadRequest($"The query has {keys.Count} keys. Give one key, or send a batch.");

        return new(topic, keys.FirstOrDefault(), body)
        {
            Headers = HeadersOf(request),
            Partition = (string?)query["partition"] is not { } text ? null
                : int.TryParse(text, CultureInfo.InvariantCulture, out var partition) ? partition
                : throw HttpRefusal.BadRequest($"partition={text} is not a number. Give one, or leave it out."),
        };
    }

    public static RecordHeader[] HeadersOf(HttpRequest request) => [.. BytesOf(request.QueryString, "header").Select(HeaderOf)];

    /// <summary>Parses a body that is a JSON array of records.</summary>
    public static List<Record> Batch(string topic, IQueryCollection query, byte[] body)
    {
        RefuseOthers(query, "batch");
        var isBase64 = query["batch"].ToString() switch
        {
            "" or "true" => false,
            "base64" => true,
            var other => throw HttpRefusal.BadRequest($"batch={other} is unknown. Use ?batch, or ?batch=base64."),
        };
        List<Record> records = [];
        try
        {
            using var list = JsonDocument.Parse(body);
            if (list.RootElement.GetArrayLength() is > RecordsMax and var count)
            {
                throw new HttpRefusal(
                    StatusCodes.Status413PayloadTooLarge,
                    $"The batch has {count} records, and the limit is {RecordsMax}. Send fewer at a time.");
            }

            foreach (var item in list.RootElement.EnumerateArray()) records.Add(Read(topic, item, isBase64));
            return records;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException or FormatException)
        {
            var subject = records.Count == 0 ? "The batch" : $"Record {records.Count + 1}";
            throw HttpRefusal.BadRequest($"{subject} cannot be read, and nothing is stored: {cause.Message} {Form}");
        }
    }

    public static void RefuseOthers(IQueryCollection query, params string[] known)
    {
        if (query.Keys.Except(known).FirstOrDefault() is { } unknown)
        {
            throw HttpRefusal.BadRequest($"The parameter {unknown} is unknown here. Use: {string.Join(", ", known)}.");
        }
    }

    /// <summary>The values of a parameter. The server's own decoding leaves %ff as it is, because that byte is not UTF-8.</summary>
    private static List<byte[]> BytesOf(QueryString query, string name)
    {
        List<byte[]> values = [];
        foreach (var parameter in new QueryStringEnumerable(query.Value))
        {
            if (!parameter.DecodeName().Span.Equals(name, StringComparison.OrdinalIgnoreCase)) continue;
            var escaped = Encoding.UTF8.GetBytes(parameter.EncodedValue.ToString());
            values.Add(WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length));
        }

        return values;
    }

    private static RecordHeader HeaderOf(byte[] text)
    {
        var colon = text.AsSpan().IndexOf((byte)':');
        if (colon < 0) throw HttpRefusal.BadRequest($"header={Encoding.UTF8.GetString(text)} has no value. Write header=name:value.");

        var name = Encoding.UTF8.GetString(text, 0, colon);
        return Utf8.IsValid(text.AsSpan(0, colon))
            ? new(name, text[(colon + 1)..])
            : throw HttpRefusal.BadRequest($"The header name {name} is not UTF-8. Only its value may have any bytes.");
    }

    private static Record Read(string topic, JsonElement item, bool isBase64)
    {
        if (!item.TryGetProperty("value", out _)) throw new FormatException("A record has no value; null is a tombstone.");
        return item.EnumerateObject().Aggregate(new Record(topic, null, null), (record, member) => member.Name switch
        {
            "key" => record with { Key = BytesOf(member.Value) },
            "value" => record with { Value = BytesOf(member.Value) },
            "headers" or "partition" when member.Value.ValueKind == JsonValueKind.Null => record,
            "headers" =>
                record with
                {
                    Headers = [.. member.Value.EnumerateObject().Select(header => new RecordHeader(header.Name, BytesOf(header.Value)))],
                },
            "partition" => record with { Partition = member.Value.GetInt32() },
            _ => throw new FormatException($"A record has no {member.Name}."),
        });

        byte[]? BytesOf(JsonElement value) => value.ValueKind switch
        {
            JsonValueKind.Null => null,
            JsonValueKind.String => isBase64 ? value.GetBytesFromBase64() : Encoding.UTF8.GetBytes(value.GetString()!),
            _ => JsonMarshal.GetRawUtf8Value(value).ToArray(),
        };
    }
}
