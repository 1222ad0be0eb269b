using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf.Collections;

namespace ActorBroker.Ingest.Otlp;

/// <summary>A data point of any kind of metric. What its kind lacks is null.</summary>
internal readonly record struct DataPoint(ulong StartTime, ulong Time, RepeatedField<KeyValue> Attributes, uint Flags)
{
    public double? Value { get; private init; }

    public long? IntValue { get; private init; }

    public ulong? Count { get; private init; }

    public double? Sum { get; private init; }

    public double? Min { get; private init; }

    public double? Max { get; private init; }

    public HistogramPoint? Histogram { get; private init; }

    public ExponentialPoint? Exponential { get; private init; }

    public RepeatedField<QuantileValue>? Quantiles { get; private init; }

    public RepeatedField<Exemplar>? Exemplars { get; private init; }

    public static DataPoint OfNumber(ArraySegment<byte> bytes)
    {
        var point = OtlpRow.Parse(NumberPoint.Parser, bytes);
        return new(point.StartTimeUnixNano, point.TimeUnixNano, point.Attributes, point.Flags)
        {
            Value = point.HasAsInt ? point.AsInt : point.HasAsDouble ? point.AsDouble : null,
            IntValue = point.HasAsInt ? point.AsInt : null,
            Exemplars = point.Exemplars,
        };
    }

    public static DataPoint OfHistogram(ArraySegment<byte> bytes)
    {
        var point = OtlpRow.Parse(HistogramPoint.Parser, bytes);
        return new(point.StartTimeUnixNano, point.TimeUnixNano, point.Attributes, point.Flags)
        {
            Count = point.Count,
            Sum = point.HasSum ? point.Sum : null,
            Min = point.HasMin ? point.Min : null,
            Max = point.HasMax ? point.Max : null,
            Histogram = point,
            Exemplars = point.Exemplars,
        };
    }

    public static DataPoint OfExponential(ArraySegment<byte> bytes)
    {
        var point = OtlpRow.Parse(ExponentialPoint.Parser, bytes);
        return new(point.StartTimeUnixNano, point.TimeUnixNano, point.Attributes, point.Flags)
        {
            Count = point.Count,
            Sum = point.HasSum ? point.Sum : null,
            Min = point.HasMin ? point.Min : null,
            Max = point.HasMax ? point.Max : null,
            Exponential = point,
            Exemplars = point.Exemplars,
        };
    }

    public static DataPoint OfSummary(ArraySegment<byte> bytes)
    {
        var point = OtlpRow.Parse(SummaryPoint.Parser, bytes);
        return new(point.StartTimeUnixNano, point.TimeUnixNano, point.Attributes, point.Flags)
        {
            Count = point.Count,
            Sum = point.Sum,
            Quantiles = point.QuantileValues,
        };
    }
}
