using System.IO.Compression;
using System.Text;
using System.Text.Json;
using ActorBroker.Fuzz.Running;
using ActorBroker.Ingest;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Ingest.Tracking;
using Avro.Generic;
using Avro.IO;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Bodies for the ingest port. Each is refused, or gives records that other readers can decode, and returns its memory.</summary>
internal sealed class IngestTarget : FuzzTarget
{
    private const int BodyBytesMax = 64 * 1024;

    private const string Event = """
        {"type":"track","event":"e\u00e4","userId":7,"anonymousId":"a\"","timestamp":"2027-01-05T12:00:00+01:00","sentAt":1799150400000,
         "properties":{"a":[1,{"b":"\ud83d\ude00"}]},"traits":null,"context":{"app":1},"writeKey":"k"}
        """;

    private const string Attributes = """
        "attributes":[{"key":"service.name","value":{"stringValue":"s"}},{"key":"l","value":{"arrayValue":{"values":[{"intValue":"-1"},
          {"doubleValue":"NaN"},{"bytesValue":"AP8="},{"kvlistValue":{"values":[{"key":"b","value":{"boolValue":true}}]}}]}}}]
        """;

    private const string Ids = "\"traceId\":\"5b8efff798038103d269b633813fc60c\",\"spanId\":\"eee19b7ec3c1b174\"";
    private const string Origin = $$"""{"resource":{ {{Attributes}} },"scopeKIND":[{"scope":{"name":"n",{{Attributes}} },""";

    private static readonly Dictionary<string, string> Exports = new()
    {
        ["logs"] = Export("Logs", $$"""
            "logRecords":[{"timeUnixNano":"1","severityNumber":9,"body":{"stringValue":"b"},{{Ids}},{{Attributes}} }]
            """),
        ["spans"] = Export("Spans", $$"""
            "spans":[{ {{Ids}},"kind":2,"endTimeUnixNano":9,"status":{"code":2},"events":[{ {{Attributes}} }],"links":[{ {{Ids}} }]}]
            """),
        ["metrics"] = Export("Metrics", $$"""
            "metrics":[{"name":"s","sum":{"isMonotonic":true,"dataPoints":[{"asInt":"1","exemplars":[{ {{Ids}} }],{{Attributes}} }]} },
              {"histogram":{"aggregationTemporality":1,"dataPoints":[{"count":"3","bucketCounts":[1,2],"explicitBounds":[5]}]} },
              {"exponentialHistogram":{"dataPoints":[{"scale":-2,"positive":{"offset":-1,"bucketCounts":[1,2]} }]} },
              {"summary":{"dataPoints":[{"sum":3,"quantileValues":[{"quantile":0.5,"value":1}]}]} }]
            """),
    };

    private static readonly Dictionary<string, GenericDatumReader<GenericRecord>> Readers = (
        from signal in OtlpSignal.All
        let schema = Avro.Schema.Parse(signal.Schema.Text)
        select (signal.Name, new GenericDatumReader<GenericRecord>(schema, schema))).ToDictionary();

    private readonly MemoryBudget _budget = new(16 * 1024 * 1024);

    public override string Name => "ingest";

    public override int Weight => 20;

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
    [
        new("event", Encoding.UTF8.GetBytes(Event)),
        new("batch", Encoding.UTF8.GetBytes($$"""{"batch":[{{Event}},{"type":"page"}],"context":{"app":2,"os":[]},"sentAt":1}""")),
        new("event gzip", Gzip(Event)),
        .. Exports.Select(export => new FuzzSeed($"{export.Key} json", Encoding.UTF8.GetBytes(export.Value))),
        .. OtlpSignal.All.Select(signal => new FuzzSeed($"{signal.Name} protobuf", ToProtobuf(signal))),
    ];

    public override IReadOnlyList<byte[]> Words => JsonWords.All;

    /// <summary>With the readers that check the records.</summary>
    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => (300L * inputBytes) + (16 * BodyBytesMax);

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var kind = seed.Name.Split(' ');
        var signal = OtlpSignal.All.FirstOrDefault(signal => signal.Name == kind[0]);
        using var memory = new RequestMemory(_budget);
        var records = new RecordSet(memory);
        try
        {
            var body = RequestBody.Decompress(input.ToArray(), BodyBytesMax, memory);
            if (signal is not null)
            {
                OtlpRequest.Encode(signal, body, kind[1] == "json", DateTimeOffset.UnixEpoch, memory, records);
            }
            else
            {
                var request = new EventRequest(body, kind[0] == "event" ? "track" : null);
                request.Encode(records, new("k", "::1", DateTime.UnixEpoch), Guid.NewGuid);
            }
        }
        catch (HttpRefusal refusal) when (refusal.Status is 400 or 413)
        {
            if (input.AsSpan().SequenceEqual(seed.Bytes)) throw new FuzzFailure($"a valid body is refused: {refusal.Message}");
            return;
        }

        foreach (var (_, value) in records.All()) Decode(signal, value);
    }

    public override void Inspect()
    {
        if (_budget.Taken != 0) throw new FuzzFailure($"memory: {_budget.Taken} bytes are not returned");
    }

    private static string Export(string kind, string items) =>
        $"{{\"resource{kind}\":[{Origin.Replace("KIND", kind, StringComparison.Ordinal)}{items}}}]}}]}}";

    private static byte[] ToProtobuf(OtlpSignal signal)
    {
        using var memory = new RequestMemory(new(16 * 1024 * 1024));
        return [.. OtlpJson.ToProtobuf(signal.Request, Encoding.UTF8.GetBytes(Exports[signal.Name]), memory, new(memory))];
    }

    private static byte[] Gzip(string text)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal)) gzip.Write(Encoding.UTF8.GetBytes(text));
        return packed.ToArray();
    }

    private static void Decode(OtlpSignal? signal, ReadOnlyMemory<byte> value)
    {
        if (signal is null)
        {
            ReadJson(value.Span);
            return;
        }

        using var bytes = new MemoryStream(value.ToArray());
        var record = Readers[signal.Name].Read(null!, new BinaryDecoder(bytes));
        if (bytes.Position != bytes.Length) throw new FuzzFailure("a record has bytes after its last field");
        ReadJson(Encoding.UTF8.GetBytes((string)record["attributes"]));
    }

    /// <summary>Only reading a string finds invalid UTF-8 and half a surrogate pair.</summary>
    private static void ReadJson(ReadOnlySpan<byte> json)
    {
        for (var reader = new Utf8JsonReader(json); reader.Read();)
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName) reader.GetString();
        }
    }
}
