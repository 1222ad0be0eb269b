using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>The offsets of a partition that a connector has yet to process.</summary>
internal readonly record struct PendingRange(Guid TopicId, TopicPartition Partition, long Start, long End);

/// <summary>Counts the records in a connector's lag. Offsets overstate it, because transaction markers, aborted records and compacted
/// records have offsets too, and only a read tells them apart.</summary>
/// <remarks>Not thread-safe. It follows a partition in which the connector stands still, and only samples the others, so that a busy
/// connector's records are not all fetched twice. What it has not read is estimated from what it has.</remarks>
internal sealed class PendingRecords(BrokerClient client, TimeProvider clock)
{
    private const int OffsetsReadMax = 1000, PartitionsReadMax = 16, BytesReadMax = 16 * ByteSizes.MiB;
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5), SampleInterval = TimeSpan.FromSeconds(30);
    private Dictionary<(Guid, TopicPartition), Sample> _samples = [];

    /// <summary>The connector is paused or failing, so it stands still for another reason than to collect a batch.</summary>
    public bool IsIdle { get; set; }

    /// <param name="linger">How long the connector deliberately holds records back.</param>
    public async Task<long> CountAsync(IEnumerable<PendingRange> ranges, TimeSpan linger, CancellationToken ct)
    {
        var earlier = _samples;
        _samples = ranges.ToDictionary(KeyOf, range => Continue(earlier.GetValueOrDefault(KeyOf(range)), range));
        var unread = _samples.Values.Where(sample => !sample.IsAbandoned && sample.ReadEnd < sample.Limit && IsDue(sample))
            .OrderBy(sample => sample.ReadEnd - sample.Range.Start).Take(PartitionsReadMax).ToList();
        if (unread.Count > 0) await ReadAsync(unread.ToDictionary(sample => sample.Range.Partition), ct);
        return _samples.Values.Sum(sample => sample.Estimate());

        bool IsDue(Sample sample) => (sample.StandsStill && (IsIdle || linger < ReadTimeout))
            || sample.ReadAt is not { } readAt || clock.GetElapsedTime(readAt) >= SampleInterval;
    }

    private static (Guid, TopicPartition) KeyOf(PendingRange range) => (range.TopicId, range.Partition);

    private static Sample Continue(Sample? last, PendingRange range)
    {
        var standsStill = last?.Range.Start == range.Start && last.ReadEnd <= range.End;
        return new(range)
        {
            ReadEnd = standsStill ? last!.ReadEnd : range.Start,
            Records = standsStill ? last!.Records : 0,
            Density = last?.Density,
            ReadAt = last?.ReadAt,
            IsAbandoned = standsStill && last!.IsAbandoned,
            StandsStill = standsStill,
        };
    }

    private async Task ReadAsync(Dictionary<TopicPartition, Sample> samples, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(ReadTimeout, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        foreach (var sample in samples.Values) sample.ReadAt = clock.GetTimestamp();
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new()
        {
            ClientId = ConnectorCatalog.LagClientId,
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.Error,
            IsTraced = false,
        });
        consumer.Assign(samples.Select(each =>
            new TopicPartitionStart(each.Key, Start.At(new Offset(each.Value.ReadEnd))) { End = new Offset(each.Value.Limit) }));
        try
        {
            var bytes = 0L;
            await foreach (var record in consumer.WithCancellation(limit.Token))
            {
                samples[record.TopicPartition].Add(records: 1, record.Offset.Value + 1);
                if ((bytes += record.Value?.Length ?? 0) > BytesReadMax) return;
            }

            foreach (var sample in samples.Values) sample.Add(records: 0, sample.Limit);
        }
        catch (BrokerException refused)
        {
            // The connector's own read reports deleted or damaged records.
            var partition = (refused as OffsetOutOfRangeException)?.Partition;
            foreach (var each in samples.Where(each => partition is null || each.Key == partition)) each.Value.IsAbandoned = true;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The next measurement continues.
        }
    }

    /// <summary>The beginning of a range, as far as it has been read.</summary>
    private sealed class Sample(PendingRange range)
    {
        public PendingRange Range => range;

        public long Limit => Math.Min(range.End, range.Start + OffsetsReadMax);

        public long ReadEnd { get; set; }

        public long Records { get; set; }

        /// <summary>The records per offset in the partition's last read that found any.</summary>
        public double? Density { get; set; }

        public bool StandsStill { get; init; }

        public bool IsAbandoned { get; set; }

        public long? ReadAt { get; set; }

        public void Add(int records, long readEnd)
        {
            (Records, ReadEnd) = (Records + records, readEnd);
            if (Records > 0) Density = (double)Records / (ReadEnd - range.Start);
        }

        /// <summary>Rounds up, so that a lag of 0 is never an estimate.</summary>
        public long Estimate() => Records + (long)Math.Ceiling(Math.Max(0, range.End - ReadEnd) * (Density ?? 1));
    }
}
