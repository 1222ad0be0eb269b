using System.Diagnostics.Metrics;
using System.Text;

namespace ActorBroker.Node.Tests;

/// <summary>Instruments as Prometheus reads them.</summary>
public sealed class MetricsPageTests : IDisposable
{
    private readonly Meter _meter = new($"test-{Guid.NewGuid():N}");
    private readonly MetricsPage _page;

    public MetricsPageTests() => _page = new MetricsPage(_meter.Name);

    public void Dispose()
    {
        _page.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void An_observed_value_is_exported_only_while_it_is_reported()
    {
        Measurement<long>[] observed = [Of(5, "orders"), Of(7, "a\"b\\c\nd")];
        _meter.CreateObservableGauge("topic.size", () => observed, "By", "Size of a topic.");

        Assert.Equal(
            """
            # HELP topic_size_bytes Size of a topic.
            # TYPE topic_size_bytes gauge
            topic_size_bytes{topic="orders",part_no="3"} 5
            topic_size_bytes{topic="a\"b\\c\nd",part_no="3"} 7

            """, Read());

        observed = [Of(6, "orders")];
        Assert.Contains("\"orders\",part_no=\"3\"} 6\n", Read(), StringComparison.Ordinal);
        Assert.DoesNotContain("\\c", Read(), StringComparison.Ordinal);

        static Measurement<long> Of(long value, string topic) => new(value, new("topic", topic), new("part.no", 3));
    }

    [Fact]
    public void A_histogram_has_its_own_bounds_and_counts_up_to_each()
    {
        var times = _meter.CreateHistogram(
            "request.duration", "s", "Times.", tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 1] });
        foreach (var time in new[] { 0.05, 0.1, 0.5, 3 })
        {
            times.Record(time, new KeyValuePair<string, object?>("request", "Fetch"));
        }

        Assert.Equal(
            """
            # HELP request_duration_seconds Times.
            # TYPE request_duration_seconds histogram
            request_duration_seconds_bucket{request="Fetch",le="0.1"} 2
            request_duration_seconds_bucket{request="Fetch",le="1"} 3
            request_duration_seconds_bucket{request="Fetch",le="+Inf"} 4
            request_duration_seconds_sum{request="Fetch"} 3.65
            request_duration_seconds_count{request="Fetch"} 4

            """, Read());
    }

    [Theory]
    [InlineData("process.cpu.time", "s", "process_cpu_time_seconds_total")]
    [InlineData("produce.records", "{record}", "produce_records_total")]
    [InlineData("heap.bytes", "By", "heap_bytes_total")]
    public void A_counter_is_named_as_OpenTelemetry_says(string name, string unit, string expected)
    {
        _meter.CreateCounter<long>(name, unit).Add(2);

        Assert.Contains($"\n{expected} 2\n", Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_failing_instrument_does_not_affect_the_others()
    {
        _meter.CreateObservableGauge("broken", new Func<long>(() => throw new InvalidOperationException("broken")));
        _meter.CreateObservableGauge("whole", () => 1L);

        Assert.Contains("\nwhole 1\n", Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void Recording_a_duration_allocates_nothing()
    {
        var times = _meter.CreateHistogram<double>("request.duration");
        var kind = new KeyValuePair<string, object?>("request", "Fetch");
        times.Record(1, kind);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++)
        {
            times.Record(i, kind);
        }

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private string Read()
    {
        using var page = _page.Write();
        return Encoding.UTF8.GetString(page.Bytes.Span);
    }
}
