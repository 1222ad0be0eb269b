namespace ActorBroker.Log.Delayed;

/// <summary>The pending delayed records: a deterministic state machine over the committed batches of a log.</summary>
/// <remarks>A held batch is a control batch that stores delayed records, and a release marker records their delivery. Replay can start at
/// any offset below which nothing is pending, because releases of earlier records have no effect.</remarks>
internal sealed class DelayedRecordIndex(IndexFolder folder, long seed) : IDisposable
{
    private readonly DueQueue[] _queues = [new(folder), new(folder)];

    /// <summary>Per destination, the records that the leader has dequeued and whose release is not yet committed.</summary>
    private readonly List<DelayedIndexEntry>[] _dequeued = [[], []];

    /// <summary>Offsets of the held batches of each producer's open transaction.</summary>
    private readonly Dictionary<long, Queue<long>> _uncommitted = [];
    private readonly DelayedRecordCounts _counts = new();

    public CancelledKeys Cancelled { get; } = new(folder, seed);

    public long Count => _counts.Total;

    public bool HasOpenTransactions => _uncommitted.Count > 0;

    /// <summary>The offset of the oldest batch that is still needed, or <see cref="Offset.None"/>.</summary>
    public Offset Oldest => _uncommitted.Values.Select(batches => new Offset(batches.Peek())).Append(_counts.Oldest)
        .Where(offset => offset != Offset.None).DefaultIfEmpty(Offset.None).MinBy(offset => offset.Value);

    public DueQueue QueueOf(Destination destination) => _queues[(int)destination];

    public List<DelayedIndexEntry> DequeuedOf(Destination destination) => _dequeued[(int)destination];

    /// <summary>Schedules the records of a held batch.</summary>
    /// <param name="position">The batch's position in its segment.</param>
    /// <param name="since">Offset of the batch, or of the marker that commits it.</param>
    /// <param name="sinceMs">The timestamp of that batch or marker.</param>
    public void Schedule(BatchView batch, DelayControlBatch held, int position, Offset since, long sinceMs)
    {
        var count = 0;
        Check.That(batch.Bytes.Overlaps(held.Entries, out var at));
        for (var rest = held.Entries; !rest.IsEmpty;)
        {
            var entry = new DelayedRecordView(rest);
            var (hold, length) = (entry.Hold, entry.Bytes.Length);
            if (hold.Cancels) Cancelled.Add(entry.At(0).Key.Span, batch.BaseOffset.Value, at);
            if (hold.IsDeliverable)
            {
                QueueOf(hold.Destination).Add(
                    new DelayedIndexEntry(
                        hold.DueMs(sinceMs), batch.BaseOffset.Value, since.Value, at, length, position, Crc32C.Of(entry.Bytes)));
                count++;
            }

            rest = rest[length..];
            at += length;
        }

        if (count > 0) _counts.Add(batch.BaseOffset.Value, count);
    }

    /// <summary>A held batch waits for the end of its transaction.</summary>
    public void AwaitTransaction(long producerId, Offset batch)
    {
        if (!_uncommitted.TryGetValue(producerId, out var batches)) _uncommitted.Add(producerId, batches = new Queue<long>());
        batches.Enqueue(batch.Value);
    }

    /// <summary>Takes the first held batch of a producer's transaction, which is over.</summary>
    public bool TryTakeTransactionBatch(long producerId, out Offset batch)
    {
        batch = _uncommitted.TryGetValue(producerId, out var batches) ? new Offset(batches.Dequeue()) : Offset.None;
        if (batches is { Count: 0 }) _uncommitted.Remove(producerId);
        return batches is not null;
    }

    public void Abort(long producerId) => _uncommitted.Remove(producerId);

    /// <returns>The number of released records.</returns>
    public int Release(in ReleaseMarker marker)
    {
        var (queue, taken, before) = (QueueOf(marker.Destination), DequeuedOf(marker.Destination), Count);
        while (queue.TryPeek(out var first) && first.CompareTo(marker.Last) <= 0)
        {
            queue.RemoveFirst();
            taken.Add(first);
        }

        foreach (var record in taken)
        {
            if (record.CompareTo(marker.Last) <= 0 && record.Since < marker.ReadEnd.Value) _counts.Remove(record.Batch);
            else queue.Add(record);
        }

        taken.Clear();
        return (int)(before - Count);
    }

    /// <summary>Requeues the dequeued records.</summary>
    public void Requeue(Destination destination)
    {
        foreach (var record in DequeuedOf(destination)) QueueOf(destination).Add(record);
        DequeuedOf(destination).Clear();
    }

    /// <summary>Frees excess capacity.</summary>
    public void Shrink()
    {
        Array.ForEach(_queues, queue => queue.Shrink());
        Array.ForEach(_dequeued, taken => taken.TrimExcess());
    }

    public void Save(BinaryWriter to)
    {
        for (var i = 0; i < _queues.Length; i++) _queues[i].Save(to, _dequeued[i]);
        _counts.Save(to);
        Cancelled.Save(to);
        to.Write(_uncommitted.Values.Sum(batches => batches.Count));
        foreach (var (producerId, batches) in _uncommitted)
        {
            foreach (var batch in batches)
            {
                to.Write(producerId);
                to.Write(batch);
            }
        }
    }

    /// <exception cref="InvalidDataException">A file is not as it was saved.</exception>
    public void Load(BinaryReader saved)
    {
        Array.ForEach(_queues, queue => queue.Load(saved));
        _counts.Load(saved);
        Cancelled.Load(saved);
        for (var left = saved.ReadInt32(); left > 0; left--) AwaitTransaction(saved.ReadInt64(), new Offset(saved.ReadInt64()));
    }

    public void Dispose() => Cancelled.Dispose();
}
