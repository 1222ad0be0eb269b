using ActorBroker.Client;

namespace ActorBroker.Ingest;

/// <summary>Keeps samples of a topic's rejected events in <c>TOPIC-dead-letters</c>.</summary>
/// <remarks>Thread-safe. The producer is closed with the client.</remarks>
internal sealed class DeadLetterWriter
{
    private const int WritesMax = 100;

    /// <summary>Any client can send invalid events, so the topic is small.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["retention.bytes"] = $"{64 * ByteSizes.MiB}",
        ["segment.bytes"] = $"{16 * ByteSizes.MiB}",
    };

    private readonly Producer<byte[], byte[]> _producer;
    private readonly SharedAttempt _creation;
    private int _writes;

    public DeadLetterWriter(BrokerClient client, string eventTopic, TimeProvider clock)
    {
        Topic = eventTopic + InternalNames.DeadLettersSuffix;
        _creation = new(() => client.Admin.EnsureTopicAsync(new NewTopic(Topic, Partitions: 1, Configs: Settings)), clock);
        _producer = client.CreateProducer<byte[], byte[]>(new()
        {
            MaxBlock = TopicWriter.DeliveryTimeout,
            DeliveryTimeout = TopicWriter.DeliveryTimeout,
            IsTraced = false,
            CreatesTopics = false,
        });
    }

    public string Topic { get; }

    /// <summary>Drops the samples if many are being written already.</summary>
    /// <exception cref="BrokerException">Some may not be stored.</exception>
    public async Task WriteAsync(IReadOnlyList<(string Reason, byte[] Start)> samples, bool createsTopic, DateTimeOffset now)
    {
        try
        {
            if (Interlocked.Increment(ref _writes) > WritesMax) return;
            if (createsTopic) await _creation.Current(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
            await Task.WhenAll(samples.Select(SendAsync)).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _writes);
        }

        Task SendAsync((string Reason, byte[] Start) sample) =>
            _producer.SendAsync(new(Topic, null, sample.Start) { Headers = DeadLetter.HeadersFor([], sample.Reason, "ingest", now) });
    }
}
