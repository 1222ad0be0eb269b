using System.Globalization;
using System.Text.Json;
using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace ActorBroker.Ingest.Otlp;

/// <summary>Writes OTLP's values as plain JSON. Bytes become base64, and numbers that JSON lacks, such as NaN, become strings.</summary>
/// <remarks>A value that is nested too deeply causes a <see cref="FormatException"/>.</remarks>
internal static class ValueJson
{
    public static void WriteMap(this Utf8JsonWriter json, RepeatedField<KeyValue> entries)
    {
        RequireRoom(json);
        json.WriteStartObject();
        for (var i = 0; i < entries.Count; i++)
        {
            json.WritePropertyName(entries[i].Key);
            json.WriteAny(entries[i].Value);
        }

        json.WriteEndObject();
    }

    public static void WriteMap(this Utf8JsonWriter json, string name, RepeatedField<KeyValue> entries)
    {
        json.WritePropertyName(name);
        json.WriteMap(entries);
    }

    public static void WriteAny(this Utf8JsonWriter json, AnyValue? value)
    {
        switch (value?.KindCase)
        {
            case AnyValue.KindOneofCase.StringValue:
                json.WriteStringValue(value.StringValue);
                break;
            case AnyValue.KindOneofCase.BoolValue:
                json.WriteBooleanValue(value.BoolValue);
                break;
            case AnyValue.KindOneofCase.IntValue:
                json.WriteNumberValue(value.IntValue);
                break;
            case AnyValue.KindOneofCase.DoubleValue:
                json.WriteDouble(value.DoubleValue);
                break;
            case AnyValue.KindOneofCase.BytesValue:
                json.WriteBase64StringValue(value.BytesValue.Span);
                break;
            case AnyValue.KindOneofCase.KvlistValue:
                json.WriteMap(value.KvlistValue.Values);
                break;
            case AnyValue.KindOneofCase.ArrayValue:
                json.WriteList(value.ArrayValue.Values, WriteAny);
                break;
            default:
                json.WriteNullValue();
                break;
        }
    }

    public static void WriteList<T>(this Utf8JsonWriter json, RepeatedField<T> items, Action<Utf8JsonWriter, T> write)
    {
        RequireRoom(json);
        json.WriteStartArray();
        for (var i = 0; i < items.Count; i++) write(json, items[i]);
        json.WriteEndArray();
    }

    public static void WriteDouble(this Utf8JsonWriter json, double value)
    {
        if (double.IsFinite(value))
        {
            json.WriteNumberValue(value);
        }
        else
        {
            json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
    }

    public static void WriteDouble(this Utf8JsonWriter json, string name, double value)
    {
        json.WritePropertyName(name);
        json.WriteDouble(value);
    }

    public static void WriteTime(this Utf8JsonWriter json, ulong unixNanoseconds)
    {
        var ticks = OtlpRow.IsTime(unixNanoseconds) ? (long)unixNanoseconds / TimeSpan.NanosecondsPerTick : 0;
        json.WriteString("time", DateTime.UnixEpoch.AddTicks(ticks));
    }

    /// <summary>Writes those of the two that are present.</summary>
    public static void WriteIds(this Utf8JsonWriter json, ByteString traceId, ByteString spanId)
    {
        if (!traceId.IsEmpty) json.WriteString("trace_id", Convert.ToHexStringLower(traceId.Span));
        if (!spanId.IsEmpty) json.WriteString("span_id", Convert.ToHexStringLower(spanId.Span));
    }

    private static void RequireRoom(Utf8JsonWriter json)
    {
        if (json.CurrentDepth >= RecordSet.DepthMax) throw OtlpRow.TooDeep();
    }
}
