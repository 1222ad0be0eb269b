using System.IO.Hashing;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Reads a target's topics to learn whether it may be empty, as after a cascade that is ahead of its deletes, or a delete from
/// another partition.</summary>
internal sealed class DeletedRows(BrokerClient client, TimeProvider clock)
{
    private const int RecordsMax = 500_000;

    /// <summary>The sink waits meanwhile, possibly in a transaction.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(20);

    /// <param name="written">The offset before which each partition is written. Null if any of its records may be.</param>
    /// <returns>Whether the topics surely delete every written row.</returns>
    public async Task<bool> IncludeAllAsync(Dictionary<TopicPartition, Offset?> written, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(TimeMax, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return written.Count > 0 && await ReadAsync(written, limit.Token);
        }
        catch (Exception failure) when (failure is BrokerException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // Among these is that retention has removed records, whose rows the target must still have.
            return false;
        }
    }

    private async Task<bool> ReadAsync(Dictionary<TopicPartition, Offset?> written, CancellationToken ct)
    {
        var ends = await client.Admin.OffsetsAsync([.. written.Keys], OffsetSpec.CommittedEnd, ct: ct);
        await using var consumer = client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Error });
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.At(Offset.Zero)) { End = end.Value.Offset }));

        // Keys are known by their hashes, and only timestamps order the records of different partitions.
        var (rows, count) = (written.Keys.ToDictionary(each => each, _ => new Dictionary<ulong, long>()), 0);
        Dictionary<ulong, (TopicPartition Partition, long TimeMs)> deletes = [];
        await foreach (var record in consumer.WithCancellation(ct))
        {
            if (++count > RecordsMax) return false;
            var (partition, key) = (record.TopicPartition, XxHash3.HashToUInt64(record.Key));
            if (record is { Key: not null, Value: null })
            {
                rows[partition].Remove(key);
                if (deletes.GetValueOrDefault(key).TimeMs < record.TimestampMs) deletes[key] = (partition, record.TimestampMs);
            }
            else if (record.Key is [(byte)'{', (byte)'}'])
            {
                rows[partition].Clear();
            }
            else if (written[partition] is not { } end || record.Offset < end)
            {
                rows[partition][key] = record.TimestampMs;
            }
        }

        return rows.All(own => own.Value.All(
            row => deletes.TryGetValue(row.Key, out var delete) && delete.Partition != own.Key && delete.TimeMs > row.Value));
    }
}
