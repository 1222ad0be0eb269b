using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;

namespace ActorBroker;

/// <summary>The instruments of OpenTelemetry's messaging conventions. Without a listener, recording costs one check.</summary>
internal sealed class MessagingMetrics(Meter meter)
{
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };

    private readonly Counter<long> _sent = meter.CreateCounter<long>(
        "messaging.client.sent.messages", "{message}", "Records that producers attempted to send.");

    private readonly Histogram<double> _sendDuration = meter.CreateHistogram(
        "messaging.client.operation.duration", "s", "Time from a send to its outcome.", tags: null, Seconds);

    private readonly Counter<long> _consumed = meter.CreateCounter<long>(
        "messaging.client.consumed.messages", "{message}", "Records that were delivered to the application.");

    private readonly Histogram<double> _processDuration = meter.CreateHistogram(
        "messaging.process.duration", "s", "Time that the application spent on a record.", tags: null, Seconds);

    public bool MeasuresSends => _sent.Enabled || _sendDuration.Enabled;

    public bool MeasuresProcessing => _consumed.Enabled || _processDuration.Enabled;

    /// <param name="partition">Null if the send failed before a partition was chosen.</param>
    public void Sent(string topic, int? partition, double seconds, Exception? error)
    {
        if (MeasuresSends)
        {
            var tags = TagsOf("send", topic, partition, null, error);
            _sent.Add(1, tags);
            _sendDuration.Record(seconds, tags);
        }
    }

    /// <param name="group">Null or empty without a group.</param>
    public void Consumed(string topic, int partition, string? group, long count)
    {
        if (_consumed.Enabled)
        {
            _consumed.Add(count, TagsOf("process", topic, partition, group, null));
        }
    }

    /// <inheritdoc cref="Consumed"/>
    public void Processed(string topic, int partition, string? group, double seconds, Exception? error)
    {
        if (_processDuration.Enabled)
        {
            _processDuration.Record(seconds, TagsOf("process", topic, partition, group, error));
        }
    }

    /// <summary>The attributes that spans and metrics share. An error gives only its type, because its message may contain record
    /// data.</summary>
    public static TagList TagsOf(string operation, string topic, int? partition, string? group, Exception? error)
    {
        var tags = new TagList
        {
            { "messaging.system", "kafka" },
            { "messaging.operation.name", operation },
            { "messaging.operation.type", operation },
            { "messaging.destination.name", topic },
        };
        if (partition is { } number)
        {
            tags.Add("messaging.destination.partition.id", number.ToString(CultureInfo.InvariantCulture));
        }

        if (!string.IsNullOrEmpty(group))
        {
            tags.Add("messaging.consumer.group.name", group);
        }

        if (error is not null)
        {
            tags.Add("error.type", error.GetType().FullName);
        }

        return tags;
    }
}
