using System.Text.Json;
using ActorBroker.Ingest.Otlp.Messages;
using static ActorBroker.Ingest.Otlp.AvroFields;

namespace ActorBroker.Ingest.Otlp;

/// <summary>A span's record. Its key is the trace ID, so a trace's spans share a partition.</summary>
internal static class SpanEncoder
{
    public static readonly RecordSchema Schema = SchemaOf(
        "Span", Field("name", Text), Optional("kind", Text), Field("duration_ms", AvroFields.Double), Field("status", Text),
        Optional("status_message", Text), Optional("trace_id", Text), Optional("span_id", Text), Optional("parent_span_id", Text),
        Optional("trace_state", Text), Field("events", Json), Field("links", Json));

    public static void Encode(ArraySegment<byte> item, OtlpRow row)
    {
        var span = OtlpRow.Parse(TraceSpan.Parser, item);
        if (!OtlpRow.IsValidId(span.TraceId, OtlpRow.TraceIdBytes) || !OtlpRow.IsValidId(span.SpanId, OtlpRow.SpanIdBytes))
        {
            throw new FormatException("a span needs a trace ID of 16 bytes and a span ID of 8, which are not all zero");
        }

        var (start, end) = (span.StartTimeUnixNano, span.EndTimeUnixNano);
        var to = row.Begin(OtlpRow.IsTime(start) ? start : end);
        to.String(span.Name);
        to.OptionalString(span.Kind switch { 1 => "internal", 2 => "server", 3 => "client", 4 => "producer", 5 => "consumer", _ => null });
        to.Double(OtlpRow.IsTime(start) && OtlpRow.IsTime(end) ? ((long)end - (long)start) / 1e6 : 0);
        to.String(span.Status?.Code switch { 1 => "ok", 2 => "error", _ => "unset" });
        to.OptionalString(span.Status?.Message);
        to.OptionalId(span.TraceId, OtlpRow.TraceIdBytes);
        to.OptionalId(span.SpanId, OtlpRow.SpanIdBytes);
        to.OptionalId(span.ParentSpanId, OtlpRow.SpanIdBytes);
        to.OptionalString(span.TraceState);
        to.String(span.Events.Count == 0 ? "[]"u8 : row.JsonOf(span.Events, static (json, all) => json.WriteList(all, WriteEvent)));
        to.String(span.Links.Count == 0 ? "[]"u8 : row.JsonOf(span.Links, static (json, all) => json.WriteList(all, WriteLink)));
        row.End(span.Attributes, span.Flags);
        row.Add(span.TraceId.Span);
    }

    private static void WriteEvent(Utf8JsonWriter json, SpanEvent spanEvent)
    {
        json.WriteStartObject();
        json.WriteTime(spanEvent.TimeUnixNano);
        json.WriteString("name", spanEvent.Name);
        json.WriteMap("attributes", spanEvent.Attributes);
        json.WriteEndObject();
    }

    private static void WriteLink(Utf8JsonWriter json, SpanLink link)
    {
        json.WriteStartObject();
        json.WriteIds(link.TraceId, link.SpanId);
        json.WriteMap("attributes", link.Attributes);
        json.WriteEndObject();
    }
}
