using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace ActorBroker.Node;

/// <summary>Aggregates the measurements of a counter or histogram, with one series per combination of tags.</summary>
/// <remarks>Thread-safe. Suits few series, because lookup is linear.</remarks>
internal sealed class AggregatedMetric(Instrument instrument)
{
    private readonly MetricName _name = MetricName.Of(instrument);
    private readonly double[] _bounds = [.. (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries ?? []];
    private ImmutableArray<Series> _series = [];

    public void Add(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) => SeriesOf(tags).Add(value);

    public void Write(PageWriter page)
    {
        var series = _series;
        if (series.IsEmpty)
        {
            return;
        }

        page.WriteHead(_name);
        foreach (var each in series)
        {
            each.Write(page, _name);
        }
    }

    private Series SeriesOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        while (true)
        {
            var known = _series;
            foreach (var series in known)
            {
                if (series.Has(tags))
                {
                    return series;
                }
            }

            var added = new Series(tags.ToArray(), _bounds);
            if (ImmutableInterlocked.InterlockedCompareExchange(ref _series, known.Add(added), known) == known)
            {
                return added;
            }
        }
    }

    private sealed class Series(KeyValuePair<string, object?>[] tags, double[] bounds)
    {
        private readonly long[] _counts = new long[bounds.Length + 1];
        private double _sum;

        public bool Has(ReadOnlySpan<KeyValuePair<string, object?>> others)
        {
            if (others.Length != tags.Length)
            {
                return false;
            }

            for (var i = 0; i < tags.Length; i++)
            {
                if (!Equals(tags[i].Value, others[i].Value) || tags[i].Key != others[i].Key)
                {
                    return false;
                }
            }

            return true;
        }

        public void Add(double value)
        {
            var bucket = 0;
            while (bucket < bounds.Length && value > bounds[bucket])
            {
                bucket++;
            }

            Interlocked.Increment(ref _counts[bucket]);
            var before = Volatile.Read(ref _sum);
            while (Interlocked.CompareExchange(ref _sum, before + value, before) is var found && found != before)
            {
                before = found;
            }
        }

        public void Write(PageWriter page, MetricName name)
        {
            var sum = Volatile.Read(ref _sum);
            if (name.Type != "histogram")
            {
                page.WriteSeries(name.Text, tags);
                page.WriteValue(sum);
                return;
            }

            var count = 0L;
            for (var i = 0; i < _counts.Length; i++)
            {
                count += Interlocked.Read(ref _counts[i]);
                page.WriteSeries(name.Text, tags, "_bucket", i < bounds.Length ? bounds[i] : double.PositiveInfinity);
                page.WriteValue(count);
            }

            page.WriteSeries(name.Text, tags, "_sum");
            page.WriteValue(sum);
            page.WriteSeries(name.Text, tags, "_count");
            page.WriteValue(count);
        }
    }
}
