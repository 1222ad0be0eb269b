using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>Tracks unacknowledged deliveries, and the offset up to which each partition is acknowledged without a gap. No I/O.</summary>
internal sealed class UnackedRecords<TKey, TValue>(DeliveryIds ids)
{
    private readonly SortedDictionary<long, Delivery> _open = [];
    private readonly Dictionary<TopicPartition, ProcessedOffsets> _partitions = [];

    /// <summary>Records that wait for their acknowledgement.</summary>
    public int Count => _open.Count;

    /// <summary>When the oldest was last delivered; null if there is none.</summary>
    public TimeSpan? OldestAt => _open.Count == 0 ? null : _open.First().Value.At;

    /// <summary>The partitions whose acknowledged offset is not committed yet, with that offset.</summary>
    public (ProcessedOffsets Partition, Offset Next)[] Uncommitted =>
        [.. _partitions.Values.Where(partition => partition.IsCommitDue).Select(partition => (partition, partition.Committable))];

    public Delivered<TKey, TValue> Add(ConsumeResult<TKey, TValue> record, AssignedPartition of, TimeSpan now)
    {
        if (!_partitions.TryGetValue(of.Partition, out var offsets) || offsets.Of != of)
        {
            _partitions[of.Partition] = offsets = new ProcessedOffsets(of);
        }

        var delivery = new Delivered<TKey, TValue>(record, ids.Next());
        _open.Add(delivery.DeliveryId, new Delivery(delivery, now, offsets, offsets.AddPending(record.Offset)));
        return delivery;
    }

    /// <summary>Returns all unacknowledged deliveries, oldest first, and restarts their timeouts.</summary>
    public IReadOnlyList<Delivered<TKey, TValue>> Redeliver(TimeSpan now)
    {
        Delivered<TKey, TValue>[] all = [.. _open.Values.Select(delivery => delivery.Of)];
        foreach (var delivery in all)
        {
            _open[delivery.DeliveryId] = _open[delivery.DeliveryId] with { At = now };
        }

        return all;
    }

    /// <summary>Null unless the delivery is unacknowledged.</summary>
    public ConsumeResult<TKey, TValue>? Find(long deliveryId) =>
        _open.TryGetValue(deliveryId, out var delivery) ? delivery.Of.Record : null;

    /// <summary>Returns false if it was already acknowledged, or its partition was revoked.</summary>
    public bool Acknowledge(long deliveryId)
    {
        if (!_open.Remove(deliveryId, out var delivery))
        {
            return false;
        }

        delivery.Offsets.Complete(delivery.Pending);
        return true;
    }

    public bool HasAnyOf(IReadOnlyCollection<TopicPartition> partitions) =>
        _open.Values.Any(delivery => partitions.Contains(delivery.Of.Record.TopicPartition));

    /// <summary>Drops the state of revoked partitions. Their next owner receives the unacknowledged records.</summary>
    public void Forget(IReadOnlyCollection<TopicPartition> partitions)
    {
        foreach (var (id, _) in _open.Where(each => partitions.Contains(each.Value.Of.Record.TopicPartition)).ToArray())
        {
            _open.Remove(id);
        }

        foreach (var partition in partitions)
        {
            _partitions.Remove(partition);
        }
    }

    private readonly record struct Delivery(
        Delivered<TKey, TValue> Of, TimeSpan At, ProcessedOffsets Offsets, LinkedListNode<PendingRecord> Pending);
}
