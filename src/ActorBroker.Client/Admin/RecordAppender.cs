using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A minimal idempotent producer for the admin client, which has no actor system and so cannot use
/// <see cref="Producer{TKey, TValue}"/>.</summary>
/// <remarks>Not thread-safe. After an exception, the next flush sends the unacknowledged batches again.</remarks>
internal sealed class RecordAppender(BrokerAdmin admin, ProducerIdentity producer)
{
    /// <summary>Kafka's default batch size, which is within any topic's limit.</summary>
    private const int BatchBytes = 16 * ByteSizes.KiB;
    private const int RecordOverheadBytes = 32;

    /// <summary>A record near a topic's default limit may have fitted only because its producer compressed it.</summary>
    private const int CompressedFromBytes = 1_000_000;

    private readonly Dictionary<TopicPartition, PendingBatches> _pending = [];

    /// <summary>Buffers a record until <see cref="FlushAsync"/>.</summary>
    /// <returns>How many records were added to the partition before it; see <see cref="AcknowledgedIn"/>.</returns>
    public long Add(TopicPartition partition, long timestampMs, byte[]? key, byte[]? value, IReadOnlyList<RecordHeader> headers)
    {
        if (!_pending.TryGetValue(partition, out var pending))
        {
            _pending[partition] = pending = new PendingBatches(new PartitionBatches(admin, partition), producer);
        }

        var bytes = RecordOverheadBytes + (key?.Length ?? 0) + (value?.Length ?? 0)
            + headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
        if (pending.Open.SizeInBytes + bytes > BatchBytes) pending.Seal();
        pending.Open.Add(timestampMs, key, value, headers);
        return pending.Added++;
    }

    public bool HasUnsent => _pending.Values.Any(pending => pending.Acknowledged < pending.Added);

    /// <summary>How many of the records that were added to a partition are known to be written. They are the first ones.</summary>
    public long AcknowledgedIn(TopicPartition partition) => _pending[partition].Acknowledged;

    /// <summary>Sends one batch of each partition. If one is refused, it is therefore known which records were written.</summary>
    public Task SendNextBatchesAsync(CancellationToken ct) =>
        Task.WhenAll(_pending.Values.Select(pending => pending.SendAsync(batchesMax: 1, ct)));

    /// <summary>Completes when all in-sync replicas have the buffered records.</summary>
    public Task FlushAsync(CancellationToken ct) => Task.WhenAll(_pending.Values.Select(pending => pending.FlushAsync(ct)));

    /// <summary>The unsent batches of one partition: the full ones, and the open one that is being filled.</summary>
    private sealed class PendingBatches(PartitionBatches batches, ProducerIdentity producer)
    {
        private readonly List<(ReadOnlyMemory<byte> Bytes, int Count)> _sealed = [];

        public long Added { get; set; }

        public long Acknowledged { get; private set; }

        public BatchWriter Open { get; } = new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0 };

        public void Seal()
        {
            if (Open.Count == 0) return;
            var plain = Open.ToArray();
            Open.Codec = CompressionCodec.Zstd;
            var packed = plain.Length >= CompressedFromBytes ? Open.ToArray() : plain;
            _sealed.Add((packed.Length < plain.Length ? packed : plain, Open.Count));
            Open.Codec = CompressionCodec.None;
            Open.BaseSequence = (Open.BaseSequence + Open.Count) & int.MaxValue;
            Open.Clear();
        }

        public async Task FlushAsync(CancellationToken ct)
        {
            while (Acknowledged < Added) await SendAsync(PartitionBatches.BatchesMax, ct).ConfigureAwait(false);
        }

        public async Task SendAsync(int batchesMax, CancellationToken ct)
        {
            Seal();
            var some = _sealed.GetRange(0, Math.Min(batchesMax, _sealed.Count));
            await batches.AppendAsync([.. some.Select(batch => batch.Bytes)], ct: ct).ConfigureAwait(false);
            _sealed.RemoveRange(0, some.Count);
            Acknowledged += some.Sum(batch => batch.Count);
        }
    }
}
