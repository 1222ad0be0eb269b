using System.Text;
using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;

namespace ActorBroker.Benchmarks.Ingest;

/// <summary>Bodies like those of real SDKs, with random IDs, so that they compress no better.</summary>
internal static class IngestBodies
{
    public const int BatchEvents = 100, ExportItems = 512;

    private static readonly Random Random = new(1);

    public static byte[] Event() => Encoding.UTF8.GetBytes(EventText());

    public static byte[] Batch() =>
        Encoding.UTF8.GetBytes($$"""{"batch":[{{string.Join(',', Enumerable.Range(0, BatchEvents).Select(_ => EventText()))}}]}""");

    public static byte[] Spans()
    {
        var scope = new ScopeSpans { Scope = new() { Name = "AspNetCore" }, Spans = { Enumerable.Range(0, ExportItems).Select(Span) } };
        return new SpansRequest { ResourceSpans = { new ResourceSpans { Resource = Resource(), ScopeSpans = { scope } } } }.ToByteArray();
    }

    public static byte[] Logs()
    {
        var scope = new ScopeLogs { Scope = new() { Name = "Shop.Orders" }, LogRecords = { Enumerable.Range(0, ExportItems).Select(Log) } };
        return new LogsRequest { ResourceLogs = { new ResourceLogs { Resource = Resource(), ScopeLogs = { scope } } } }.ToByteArray();
    }

    private static string EventText() => $$$"""
        {"type":"track","event":"Product Added","anonymousId":"{{{Hex(36)}}}","messageId":"ajs-next-{{{Hex(36)}}}",
        "timestamp":"2027-01-05T12:00:00.000Z",
        "integrations":{},"properties":{"product":"{{{Hex(8)}}}","price":12.5,"quantity":2},"context":{"page":{"path":"/pears","referrer":"",
        "title":"Pears","url":"https://shop.example/pears"},"userAgent":"Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0.0.0",
        "locale":"en-US","library":{"name":"analytics.js","version":"npm:next-1.84.3"}},"sentAt":"2027-01-05T12:00:00.050Z"}
        """;

    private static TraceSpan Span(int number) => new()
    {
        TraceId = Id(16),
        SpanId = Id(8),
        ParentSpanId = Id(8),
        Name = "GET /orders/{id}",
        Kind = 2,
        StartTimeUnixNano = Now(number),
        EndTimeUnixNano = Now(number + 3),
        Attributes =
        {
            Text("http.request.method", "GET"), Text("url.path", $"/orders/{Hex(8)}"), Text("http.route", "/orders/{id}"),
            Text("server.address", "shop.example"), Text("url.scheme", "https"), Text("network.protocol.version", "1.1"),
            new KeyValue { Key = "http.response.status_code", Value = new() { IntValue = 200 } },
        },
    };

    private static LogRecord Log(int number) => new()
    {
        TimeUnixNano = Now(number),
        ObservedTimeUnixNano = Now(number),
        SeverityNumber = 9,
        SeverityText = "Information",
        TraceId = Id(16),
        SpanId = Id(8),
        Body = new() { StringValue = $"Order {Hex(8)} of customer {Hex(12)} was paid and will be shipped today" },
        Attributes =
        {
            Text("Order", Hex(8)), Text("Customer", Hex(12)),
            Text("{OriginalFormat}", "Order {Order} of customer {Customer} was paid and will be shipped today"),
        },
    };

    private static Resource Resource() => new()
    {
        Attributes =
        {
            Text("service.name", "shop"), Text("service.instance.id", Hex(36)), Text("telemetry.sdk.name", "opentelemetry"),
            Text("telemetry.sdk.language", "dotnet"), Text("telemetry.sdk.version", "1.21.0"),
        },
    };

    private static ulong Now(int milliseconds) => 1_799_150_400_000_000_000 + (ulong)((milliseconds * 1_000_000L) + Random.Next(1_000_000));

    private static KeyValue Text(string key, string value) => new() { Key = key, Value = new() { StringValue = value } };

    private static string Hex(int length) => Random.GetHexString(length, lowercase: true);

    private static ByteString Id(int bytes) => ByteString.CopyFrom(Convert.FromHexString(Hex(2 * bytes)));
}
