using System.IO.Compression;
using System.Text;
using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;

namespace ActorBroker.Ingest.Tests.Support;

/// <summary>Bodies of requests.</summary>
internal static class Bodies
{
    public const string Click = """{"event":"Clicked","anonymousId":"a"}""";
    public const string JsonLog = """{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"hello"}}]}]}]}""";

    public static readonly (string, string) Protobuf = ("Content-Type", "application/x-protobuf");

    public static string Batch(params IEnumerable<string> events) => $$"""{"batch":[{{string.Join(',', events)}}]}""";

    /// <summary>An event of about this size.</summary>
    public static string Event(int bytes) => $$$"""{"type":"page","properties":{"text":"{{{new string('x', bytes)}}}"}}""";

    public static byte[] Logs(params IEnumerable<string> bodies) => Logs(new Resource(), bodies);

    public static byte[] Logs(Resource resource, IEnumerable<string> bodies)
    {
        var scope = new ScopeLogs { LogRecords = { bodies.Select(body => new LogRecord { Body = new() { StringValue = body } }) } };
        return new LogsRequest { ResourceLogs = { new ResourceLogs { Resource = resource, ScopeLogs = { scope } } } }.ToByteArray();
    }

    public static byte[] Gzip(string text) => Gzip(Encoding.UTF8.GetBytes(text));

    public static byte[] Gzip(byte[] plain)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(plain);
        return packed.ToArray();
    }
}
