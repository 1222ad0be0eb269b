using System.Collections.Frozen;
using System.Diagnostics.Metrics;
using ActorBroker.Kafka;

namespace ActorBroker.Observability;

/// <summary>How long requests of each kind take.</summary>
/// <remarks>Thread-safe. Allocates nothing, and is nearly free while the node's <see cref="Meter"/> has no listener.</remarks>
internal sealed class RequestTimes(Meter meter)
{
    private static readonly FrozenDictionary<ApiKey, KeyValuePair<string, object?>> Kinds =
        Enum.GetValues<ApiKey>().ToFrozenDictionary(key => key, key => new KeyValuePair<string, object?>("request", key.ToString()));

    /// <summary>The buckets span from a local write to a typical maximum fetch wait.</summary>
    private static readonly double[] Bounds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly Histogram<double> _durations = meter.CreateHistogram(
        "actorbroker.request.duration", "s",
        "Time from a request's arrival until its response is ready. Fetches wait for records, joins and syncs for the group's other "
            + "members.",
        tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = Bounds });

    public void Add(ApiKey kind, TimeSpan time) => _durations.Record(time.TotalSeconds, Kinds[kind]);
}
