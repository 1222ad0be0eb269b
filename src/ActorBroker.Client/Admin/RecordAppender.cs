using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A minimal idempotent producer for the admin client, which has no actor system and so cannot use
/// <see cref="Producer{TKey, TValue}"/>.</summary>
/// <remarks>Not thread-safe, and unusable after an exception.</remarks>
internal sealed class RecordAppender(BrokerAdmin admin, ProducerIdentity producer)
{
    /// <summary>Kafka's default batch size, which is within any topic's limit.</summary>
    private const int BatchBytes = 16 * ByteSizes.KiB;
    private const int RecordOverheadBytes = 32;

    /// <summary>A record near a topic's default limit may have fitted only because its producer compressed it.</summary>
    private const int CompressedFromBytes = 1_000_000;

    private readonly Dictionary<TopicPartition, PendingBatches> _pending = [];

    /// <summary>Buffers a record until <see cref="FlushAsync"/>.</summary>
    public void Add(TopicPartition partition, long timestampMs, byte[]? key, byte[]? value, IReadOnlyList<RecordHeader> headers)
    {
        if (!_pending.TryGetValue(partition, out var pending))
        {
            _pending[partition] = pending = new PendingBatches(new PartitionBatches(admin, partition), producer);
        }

        var bytes = RecordOverheadBytes + (key?.Length ?? 0) + (value?.Length ?? 0)
            + headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
        if (pending.Open.SizeInBytes + bytes > BatchBytes) pending.Seal();
        pending.Open.Add(timestampMs, key, value, headers);
    }

    /// <summary>Completes when all in-sync replicas have the buffered records.</summary>
    public Task FlushAsync(CancellationToken ct) => Task.WhenAll(_pending.Values.Select(pending => pending.FlushAsync(ct)));

    /// <summary>The unsent batches of one partition: the full ones, and the open one that is being filled.</summary>
    private sealed class PendingBatches(PartitionBatches batches, ProducerIdentity producer)
    {
        private readonly List<ReadOnlyMemory<byte>> _sealed = [];

        public BatchWriter Open { get; } = new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0 };

        public void Seal()
        {
            if (Open.Count == 0) return;
            var plain = Open.ToArray();
            Open.Codec = CompressionCodec.Zstd;
            var packed = plain.Length >= CompressedFromBytes ? Open.ToArray() : plain;
            _sealed.Add(packed.Length < plain.Length ? packed : plain);
            Open.Codec = CompressionCodec.None;
            Open.BaseSequence = (Open.BaseSequence + Open.Count) & int.MaxValue;
            Open.Clear();
        }

        public async Task FlushAsync(CancellationToken ct)
        {
            Seal();
            foreach (var some in _sealed.Chunk(PartitionBatches.BatchesMax)) await batches.AppendAsync(some, ct: ct).ConfigureAwait(false);
            _sealed.Clear();
        }
    }
}
