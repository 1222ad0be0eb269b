using ActorBroker.Ingest.Otlp.Messages;
using static ActorBroker.Ingest.Otlp.AvroFields;

namespace ActorBroker.Ingest.Otlp;

/// <summary>A log entry's record, which has no key.</summary>
internal static class LogEncoder
{
    public static readonly RecordSchema Schema = SchemaOf(
        "Log", Optional("severity", Text), Field("severity_number", Int), Optional("severity_text", Text), Optional("body", Text),
        Optional("event_name", Text), Optional("trace_id", Text), Optional("span_id", Text), Optional("observed_time", Time));

    /// <summary>Each has four numbers, from 1 on. Libraries spell their own texts differently.</summary>
    public static readonly string[] Severities = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

    public static void Encode(ArraySegment<byte> item, OtlpRow row)
    {
        var log = OtlpRow.Parse(LogRecord.Parser, item);
        var to = row.Begin(OtlpRow.IsTime(log.TimeUnixNano) ? log.TimeUnixNano : log.ObservedTimeUnixNano);
        to.OptionalString(log.SeverityNumber is >= 1 and <= 24 ? Severities[(log.SeverityNumber - 1) / 4] : null);
        to.ZigZag(log.SeverityNumber);
        to.OptionalString(log.SeverityText);
        if (log.Body?.KindCase is null or AnyValue.KindOneofCase.None or AnyValue.KindOneofCase.StringValue)
        {
            to.OptionalString(log.Body?.StringValue);
        }
        else
        {
            to.Optional(isPresent: true);
            to.String(row.JsonOf(log.Body, ValueJson.WriteAny));
        }

        to.OptionalString(log.EventName);
        to.OptionalId(log.TraceId, OtlpRow.TraceIdBytes);
        to.OptionalId(log.SpanId, OtlpRow.SpanIdBytes);
        to.OptionalTime(log.ObservedTimeUnixNano);
        row.End(log.Attributes, log.Flags);
        row.Add(id: []);
    }
}
