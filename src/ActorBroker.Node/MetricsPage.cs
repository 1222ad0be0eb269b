using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace ActorBroker.Node;

/// <summary>Renders the given meters in Prometheus' text format.</summary>
/// <remarks>Thread-safe. Observable instruments are written straight into the page, so stale series disappear and nothing is kept between
/// scrapes. Other instruments are aggregated in <see cref="AggregatedMetric"/>.</remarks>
internal sealed class MetricsPage : IDisposable
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly MeterListener _listener = new();
    private readonly Lock _lock = new();
    private ImmutableList<AggregatedMetric> _aggregated = [];
    private PageWriter? _page;
    private MetricName? _last;

    /// <param name="meters">Their names.</param>
    public MetricsPage(params IReadOnlyCollection<string> meters)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (meters.Contains(instrument.Meter.Name))
            {
                listener.EnableMeasurementEvents(instrument, instrument.IsObservable ? MetricName.Of(instrument) : Begin(instrument));
            }
        };
        _listener.MeasurementsCompleted = (_, state) =>
            ImmutableInterlocked.Update(ref _aggregated, static (aggregated, ended) => aggregated.RemoveAll(each => each == ended), state);
        _listener.SetMeasurementEventCallback<long>((_, value, tags, state) => Take(value, tags, state));
        _listener.SetMeasurementEventCallback<int>((_, value, tags, state) => Take(value, tags, state));
        _listener.SetMeasurementEventCallback<double>((_, value, tags, state) => Take(value, tags, state));
        _listener.Start();
    }

    /// <returns>The page, which the caller must dispose.</returns>
    public PageWriter Write()
    {
        var page = new PageWriter();
        lock (_lock)
        {
            (_page, _last) = (page, null);
            try
            {
                _listener.RecordObservableInstruments();
            }
            catch (AggregateException)
            {
                // Omit the instruments that failed and keep the rest.
            }

            _page = null;
        }

        foreach (var metric in Volatile.Read(ref _aggregated))
        {
            metric.Write(page);
        }

        return page;
    }

    public void Dispose() => _listener.Dispose();

    private AggregatedMetric Begin(Instrument instrument)
    {
        var metric = new AggregatedMetric(instrument);
        ImmutableInterlocked.Update(ref _aggregated, static (aggregated, added) => aggregated.Add(added), metric);
        return metric;
    }

    private void Take<T>(T value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
        where T : struct, ISpanFormattable, IUtf8SpanFormattable, System.Numerics.INumber<T>
    {
        if (state is AggregatedMetric aggregated)
        {
            aggregated.Add(double.CreateChecked(value), tags);
        }
        else if (state is MetricName name && _page is { } page)
        {
            if (!ReferenceEquals(name, _last))
            {
                page.WriteHead(name);
                _last = name;
            }

            page.WriteSeries(name.Text, tags);
            page.WriteValue(value);
        }
    }
}
