using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Ingest;

/// <summary>Keeps samples of a topic's rejected events in <c>TOPIC-rejected</c>. That is no dead-letter topic, because a sample cannot be
/// replayed, and any visitor could otherwise raise an alarm.</summary>
/// <remarks>Thread-safe. The producer is closed with the client.</remarks>
internal sealed class SampleWriter
{
    private const int WritesMax = 100;

    /// <summary>Any client can send invalid events, so the topic is small.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["retention.bytes"] = $"{64 * ByteSizes.MiB}",
        ["segment.bytes"] = $"{16 * ByteSizes.MiB}",
    };

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly string _topic;
    private readonly Producer<byte[], byte[]> _producer;
    private readonly SharedAttempt _creation;
    private int _writes;

    public SampleWriter(BrokerClient client, string topic, TimeProvider clock)
    {
        _topic = topic;
        _creation = new(() => client.Admin.EnsureTopicAsync(new NewTopic(topic, Partitions: 1, Configs: Settings)), clock);
        _producer = client.CreateProducer<byte[], byte[]>(new()
        {
            MaxBlock = TopicWriter.DeliveryTimeout,
            DeliveryTimeout = TopicWriter.DeliveryTimeout,
            IsTraced = false,
            CreatesTopics = false,
        });
    }

    /// <summary>Drops the samples if many are being written already.</summary>
    /// <exception cref="BrokerException">Some may not be stored.</exception>
    public async Task WriteAsync(IReadOnlyList<(string Reason, byte[] Start)> samples, bool createsTopic)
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

        Task SendAsync((string Reason, byte[] Start) sample)
        {
            var value = new { reason = sample.Reason, text = Encoding.UTF8.GetString(sample.Start) };
            return _producer.SendAsync(new(_topic, null, JsonSerializer.SerializeToUtf8Bytes(value, Readable)));
        }
    }
}
