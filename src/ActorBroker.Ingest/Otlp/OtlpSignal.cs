using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf.Reflection;

namespace ActorBroker.Ingest.Otlp;

/// <summary>What differs between logs, spans and metrics.</summary>
/// <param name="Name">The last part of its topic's name.</param>
/// <param name="Path">Its route over HTTP.</param>
/// <param name="Service">Its service in gRPC.</param>
/// <param name="RejectedName">The member of a JSON response that counts the rejected items.</param>
/// <param name="Encode">Adds the records of one log entry, span or metric.</param>
internal sealed record OtlpSignal(
    string Name, string Path, string Service, string RejectedName, MessageDescriptor Request, RecordSchema Schema,
    Action<ArraySegment<byte>, OtlpRow> Encode)
{
    private const string Services = "opentelemetry.proto.collector";

    public static readonly OtlpSignal Logs = new(
        "logs", "/v1/logs", $"{Services}.logs.v1.LogsService", "rejectedLogRecords", LogsRequest.Descriptor, LogEncoder.Schema,
        LogEncoder.Encode);

    public static readonly OtlpSignal Spans = new(
        "spans", "/v1/traces", $"{Services}.trace.v1.TraceService", "rejectedSpans", SpansRequest.Descriptor, SpanEncoder.Schema,
        SpanEncoder.Encode);

    public static readonly OtlpSignal Metrics = new(
        "metrics", "/v1/metrics", $"{Services}.metrics.v1.MetricsService", "rejectedDataPoints", MetricsRequest.Descriptor,
        MetricEncoder.Schema, MetricEncoder.Encode);

    public static readonly IReadOnlyList<OtlpSignal> All = [Logs, Spans, Metrics];
}
