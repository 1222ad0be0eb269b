using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Tests.Support;

/// <summary>One trace of a producer, and the spans that have ended in it, in this process.</summary>
internal sealed class RecordedSpans : IDisposable
{
    private readonly ConcurrentQueue<Activity> _ended = new();
    private readonly ActivityTraceId _trace = ActivityTraceId.CreateRandom();
    private readonly ActivityListener _listener;

    public RecordedSpans()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("ActorBroker", StringComparison.Ordinal),
            Sample = (ref options) =>
                options.Parent.TraceId == _trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.TraceId == _trace) _ended.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(_listener);
    }

    /// <summary>The producer's span.</summary>
    public ActivitySpanId Producer { get; } = ActivitySpanId.CreateRandom();

    public IReadOnlyCollection<Activity> Ended => _ended;

    public RecordHeader Header(string flags = "01") => new("traceparent", Encoding.ASCII.GetBytes($"00-{_trace}-{Producer}-{flags}"));

    /// <summary>Waits for the first span with this name.</summary>
    public async Task<Activity> NamedAsync(string name) =>
        (await Eventually.GetAsync(() => _ended.ToArray(), spans => spans.Any(span => span.DisplayName == name), wanted: name))
            .First(span => span.DisplayName == name);

    public void Dispose() => _listener.Dispose();
}
