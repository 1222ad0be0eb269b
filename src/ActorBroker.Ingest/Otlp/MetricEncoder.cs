using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using ActorBroker.Ingest.Otlp.Messages;
using ActorBroker.Registry.Codecs;
using static ActorBroker.Ingest.Otlp.AvroFields;

namespace ActorBroker.Ingest.Otlp;

/// <summary>The records of a metric's data points. The key is a hash of the series, so that its points stay in order.</summary>
internal static class MetricEncoder
{
    public const string KindNames = "gauge, sum, histogram, exponentialHistogram and summary";

    private const string Number = AvroFields.Double;
    private const int MetadataField = 12;

    public static readonly RecordSchema Schema = SchemaOf(
        "DataPoint", Field("name", Text), Field("kind", Text), Optional("unit", Text), Optional("description", Text),
        Optional("temporality", Text), Field("is_monotonic", AvroFields.Boolean), Optional("start_time", Time), Optional("value", Number),
        Optional("int_value", Long), Optional("count", Long), Optional("sum", Number), Optional("min", Number), Optional("max", Number),
        Optional("bucket_bounds", ArrayOf(Number)), Optional("bucket_counts", ArrayOf(Long)), Optional("scale", Int),
        Optional("zero_count", Long), Optional("zero_threshold", Number), Optional("positive_offset", Int),
        Optional("positive_counts", ArrayOf(Long)), Optional("negative_offset", Int), Optional("negative_counts", ArrayOf(Long)),
        Optional("quantiles", Json), Optional("exemplars", Json));

    /// <summary>By the number of the metric's field that has the points.</summary>
    private static readonly Dictionary<int, (string Name, Func<ArraySegment<byte>, DataPoint> Parse)> Kinds = new()
    {
        [Metric.GaugeFieldNumber] = ("gauge", DataPoint.OfNumber),
        [Metric.SumFieldNumber] = ("sum", DataPoint.OfNumber),
        [Metric.HistogramFieldNumber] = ("histogram", DataPoint.OfHistogram),
        [Metric.ExponentialHistogramFieldNumber] = ("exponential_histogram", DataPoint.OfExponential),
        [Metric.SummaryFieldNumber] = ("summary", DataPoint.OfSummary),
    };

    /// <summary>The points are parsed one at a time, because a metric may have thousands.</summary>
    public static void Encode(ArraySegment<byte> metric, OtlpRow row)
    {
        var points = WireField.Of(metric).LastOrDefault(field => Kinds.ContainsKey(field.Number));
        if (!Kinds.TryGetValue(points.Number, out var kind))
        {
            if (WireField.Of(metric).Any(IsUnknownKind)) throw new FormatException($"its kind is none of {KindNames}");
            return;
        }

        var shared = SharedFields(metric, kind.Name, points.Bytes);
        var metricHash = (long)XxHash3.HashToUInt64(WireField.Find(metric, Metric.NameFieldNumber).Bytes, row.OriginHash);
        foreach (var point in WireField.All(points.Bytes, NumberPoints.DataPointsFieldNumber)) row.TryEncode(EncodePoint, point);

        void EncodePoint(ArraySegment<byte> bytes, OtlpRow _)
        {
            var point = kind.Parse(bytes);
            var to = row.Begin(point.Time);
            to.Bytes(shared.Written);
            WriteValues(point, to, row);
            row.End(point.Attributes, point.Flags);
            Span<byte> series = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(series, XxHash3.HashToUInt64(row.Attributes, metricHash));
            row.Add(series);
        }
    }

    private static bool IsUnknownKind(WireField field) =>
        field is { Number: > Metric.UnitFieldNumber and not MetadataField, Bytes.Count: > 0 };

    private static WireOutput SharedFields(ArraySegment<byte> metric, string kind, ArraySegment<byte> points)
    {
        var to = new WireOutput();
        to.String(TextOf(Metric.NameFieldNumber));
        to.String(kind);
        to.OptionalString(TextOf(Metric.UnitFieldNumber));
        to.OptionalString(TextOf(Metric.DescriptionFieldNumber));
        var temporality = WireField.Find(points, NumberPoints.AggregationTemporalityFieldNumber).Varint;
        to.OptionalString(temporality switch { 1 => "delta", 2 => "cumulative", _ => null });
        to.Varint(WireField.Find(points, NumberPoints.IsMonotonicFieldNumber).Varint == 0 ? 0u : 1u);
        return to;

        string TextOf(int number) => Encoding.UTF8.GetString(OtlpRow.Bounded(WireField.Find(metric, number).Bytes));
    }

    private static void WriteValues(in DataPoint point, WireOutput to, OtlpRow row)
    {
        to.OptionalTime(point.StartTime);
        to.OptionalDouble(point.Value);
        to.OptionalLong(point.IntValue);
        to.OptionalLong((long?)point.Count);
        to.OptionalDouble(point.Sum);
        to.OptionalDouble(point.Min);
        to.OptionalDouble(point.Max);
        to.OptionalArray(point.Histogram?.ExplicitBounds, AvroOutput.Double);
        to.OptionalArray(point.Histogram?.BucketCounts, WriteCount);
        to.OptionalLong(point.Exponential?.Scale);
        to.OptionalLong((long?)point.Exponential?.ZeroCount);
        to.OptionalDouble(point.Exponential?.ZeroThreshold);
        WriteBuckets(to, point.Exponential?.Positive);
        WriteBuckets(to, point.Exponential?.Negative);
        if (to.Optional(point.Quantiles is not null))
        {
            to.String(row.JsonOf(point.Quantiles!, static (json, all) => json.WriteList(all, WriteQuantile)));
        }

        if (to.Optional(point.Exemplars is [_, ..]))
        {
            to.String(row.JsonOf(point.Exemplars!, static (json, all) => json.WriteList(all, WriteExemplar)));
        }
    }

    private static void WriteCount(WireOutput to, ulong count) => to.ZigZag((long)count);

    /// <summary>Exporters omit a side without buckets, or send it empty. Both are null.</summary>
    private static void WriteBuckets(WireOutput to, Buckets? buckets)
    {
        buckets = buckets?.BucketCounts is [_, ..] ? buckets : null;
        to.OptionalLong(buckets?.Offset);
        to.OptionalArray(buckets?.BucketCounts, WriteCount);
    }

    private static void WriteQuantile(Utf8JsonWriter json, QuantileValue quantile)
    {
        json.WriteStartObject();
        json.WriteDouble("quantile", quantile.Quantile);
        json.WriteDouble("value", quantile.Value);
        json.WriteEndObject();
    }

    private static void WriteExemplar(Utf8JsonWriter json, Exemplar exemplar)
    {
        json.WriteStartObject();
        json.WriteTime(exemplar.TimeUnixNano);
        json.WriteDouble("value", exemplar.HasAsInt ? exemplar.AsInt : exemplar.AsDouble);
        json.WriteIds(exemplar.TraceId, exemplar.SpanId);
        json.WriteMap("attributes", exemplar.FilteredAttributes);
        json.WriteEndObject();
    }
}
