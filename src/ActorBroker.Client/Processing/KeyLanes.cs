using ActorBroker.Client.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Processing;

/// <summary>
/// Schedules records: sequentially within a key, concurrently across keys, oldest first. No I/O.
/// Memory is bounded, and no key can take all of it. A key's records beyond its share, and all its records during a retry backoff, are
/// dropped from memory and re-read from the log later.
/// </summary>
/// <param name="concurrency">The maximum number of records in progress.</param>
/// <param name="countMax">Reading pauses at this many buffered records, or unfinished keys.</param>
/// <param name="bytesMax">Reading pauses at this many buffered bytes.</param>
internal sealed class KeyLanes(int concurrency, int countMax, long bytesMax)
{
    private readonly Dictionary<TopicPartition, PartitionLanes> _partitions = [];
    private readonly PriorityQueue<KeyLane, long> _ready = new();
    private readonly PriorityQueue<KeyLane, long> _waiting = new();
    private long _turns;
    private long _heldBytes;
    private int _lanes;
    private int _running;

    public IReadOnlyCollection<PartitionLanes> Partitions => _partitions.Values;

    /// <summary>Records in memory.</summary>
    public int Held { get; private set; }

    /// <summary>Whether records can be re-read from the log. Buffered records never wait for a backoff, so room always becomes
    /// free.</summary>
    public bool HasRoom => Held < countMax && _heldBytes < bytesMax;

    /// <summary>Whether there is room for a new record, and it could start soon.</summary>
    public bool WantsMore => HasRoom && _lanes < countMax && _ready.Count < concurrency;

    /// <summary>When the next backoff ends; null if no key is backing off.</summary>
    public long? NextDueMs => _waiting.TryPeek(out _, out var dueMs) ? dueMs : null;

    public PartitionLanes? Find(TopicPartition partition) => _partitions.GetValueOrDefault(partition);

    /// <summary>Resumes a partition from its previous owner's progress. New records start at <see cref="ProgressNote.End"/>.</summary>
    /// <param name="dueMsMax">Caps the backoffs, in case the previous owner's clock was wrong.</param>
    public PartitionLanes Open(TopicPartition partition, ProgressNote note, long dueMsMax)
    {
        var opened = new PartitionLanes(partition, note.End);
        _partitions.Add(partition, opened);
        foreach (var key in note.Keys)
        {
            var lane = NewLane(opened, key.Key);
            (lane.UnbufferedFrom, lane.UnbufferedEnd, lane.FailedAt, lane.Failures) = (key.First, note.End, key.First, key.Failures);
            WaitUntil(lane, Math.Min(key.DueMs, dueMsMax));
        }

        return opened;
    }

    /// <summary>Drops a partition. Its records in progress still count against the concurrency limit until their outcome is
    /// reported.</summary>
    public void Close(PartitionLanes partition)
    {
        (partition.IsHalted, partition.IsClosed) = (true, true);
        _partitions.Remove(partition.Partition);
        foreach (var lane in partition.Lanes.Values) Release(lane);
        _lanes -= partition.Lanes.Count;
        partition.Lanes.Clear();
        partition.NeedRefill.Clear();
        var others = _waiting.UnorderedItems.Where(each => each.Element.Partition != partition).ToArray();
        _waiting.Clear();
        _waiting.EnqueueRange(others);
    }

    /// <summary>Adds the next record of a partition.</summary>
    public void Add(PartitionLanes partition, RawRecord record)
    {
        Check.That(record.Offset >= partition.ReadEnd);
        partition.ReadEnd = record.Offset + 1;
        var key = KeyLane.KeyOf(record);
        var lane = partition.Lanes.GetValueOrDefault(key) ?? NewLane(partition, key);
        if (!lane.HasUnbuffered && MayHoldMore(lane))
        {
            Hold(lane, record);
            return;
        }

        lane.UnbufferedFrom = lane.HasUnbuffered ? lane.UnbufferedFrom : record.Offset;
        lane.UnbufferedEnd = record.Offset + 1;
    }

    /// <summary>Refills keys from a range that was re-read from the log.</summary>
    /// <param name="records">All records from <paramref name="from"/> up to, but excluding, <paramref name="end"/>.</param>
    public void Refill(PartitionLanes partition, Offset from, Offset end, IEnumerable<RawRecord> records)
    {
        var takers = partition.Lanes.Values.Where(
            lane => lane is { HasUnbuffered: true, DueMs: null } && lane.UnbufferedFrom >= from && lane.UnbufferedFrom < end)
            .ToDictionary(lane => lane.Key);
        foreach (var record in records)
        {
            if (!takers.TryGetValue(KeyLane.KeyOf(record), out var lane) || record.Offset < lane.UnbufferedFrom
                || record.Offset >= lane.UnbufferedEnd)
            {
                continue;
            }

            if (MayHoldMore(lane))
            {
                Hold(lane, record);
            }
            else
            {
                lane.UnbufferedFrom = record.Offset;
                takers.Remove(lane.Key);
            }
        }

        foreach (var lane in takers.Values)
        {
            lane.UnbufferedFrom = Offset.Min(end, lane.UnbufferedEnd);
            if (lane.Held.Count == 0) OnEmpty(lane);
        }
    }

    /// <summary>Returns the key whose first record should start now. Report its outcome with <see cref="Done"/>, <see cref="Failed"/> or
    /// <see cref="Interrupted"/>.</summary>
    /// <returns>Null if none can start.</returns>
    public KeyLane? Begin()
    {
        while (_running < concurrency && _ready.TryDequeue(out var lane, out _))
        {
            if (lane.Partition.IsHalted) continue;
            lane.Failures = lane.First == lane.FailedAt ? lane.Failures : 0;
            lane.Partition.Running++;
            _running++;
            return lane;
        }

        return null;
    }

    /// <summary>Finishes the key's first record.</summary>
    public void Done(KeyLane lane)
    {
        if (!End(lane)) return;
        var bytes = BytesOf(lane.Held.Dequeue().Record);
        lane.HeldBytes -= bytes;
        _heldBytes -= bytes;
        Held--;
        if (lane.Held.TryPeek(out var next)) _ready.Enqueue(lane, next.Turn);
        else OnEmpty(lane);
    }

    /// <summary>Schedules a retry of the key's first record. Its other records wait behind it.</summary>
    public void Failed(KeyLane lane, long dueMs)
    {
        if (!End(lane)) return;
        lane.UnbufferedEnd = lane.HasUnbuffered ? lane.UnbufferedEnd : lane.Held.Last().Record.Offset + 1;
        lane.UnbufferedFrom = lane.FailedAt = lane.First;
        lane.Failures++;
        Release(lane);
        WaitUntil(lane, dueMs);
    }

    /// <summary>Leaves the key's first record unfinished, for the partition's next owner.</summary>
    public void Interrupted(KeyLane lane) => End(lane);

    /// <summary>Resumes the keys whose backoff has ended.</summary>
    public void ResumeDue(long nowMs)
    {
        while (NextDueMs <= nowMs)
        {
            var lane = _waiting.Dequeue();
            lane.DueMs = null;
            lane.Partition.NeedRefill.Add(lane);
        }
    }

    private static long BytesOf(RawRecord record)
    {
        long bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
        for (var i = 0; i < record.Headers.Count; i++) bytes += record.Headers[i].Key.Length + (record.Headers[i].Value?.Length ?? 0);
        return bytes;
    }

    /// <summary>Any key may use the first half of the buffer. In the second half each is limited to its share, so that the buffer never
    /// fills while another key could start.</summary>
    private bool MayHoldMore(KeyLane lane)
    {
        var hasCountLeft = Held < countMax / 2 || lane.Held.Count < countMax / 2 / concurrency;
        var hasBytesLeft = _heldBytes < bytesMax / 2 || lane.HeldBytes < bytesMax / 2 / concurrency;
        return lane.Held.Count == 0 || (hasCountLeft && hasBytesLeft);
    }

    private KeyLane NewLane(PartitionLanes partition, ulong key)
    {
        _lanes++;
        return partition.Lanes[key] = new KeyLane(partition, key);
    }

    private void Hold(KeyLane lane, RawRecord record)
    {
        var bytes = BytesOf(record);
        lane.Held.Enqueue((record, ++_turns));
        lane.HeldBytes += bytes;
        _heldBytes += bytes;
        Held++;
        if (lane.Held.Count == 1)
        {
            lane.Partition.NeedRefill.Remove(lane);
            _ready.Enqueue(lane, _turns);
        }
    }

    private void Release(KeyLane lane)
    {
        Held -= lane.Held.Count;
        _heldBytes -= lane.HeldBytes;
        lane.HeldBytes = 0;
        lane.Held.Clear();
        lane.Held.TrimExcess();
    }

    private void WaitUntil(KeyLane lane, long dueMs)
    {
        lane.DueMs = dueMs;
        _waiting.Enqueue(lane, dueMs);
    }

    private void OnEmpty(KeyLane lane)
    {
        if (lane.HasUnbuffered)
        {
            lane.Partition.NeedRefill.Add(lane);
            return;
        }

        lane.Partition.NeedRefill.Remove(lane);
        lane.Partition.Lanes.Remove(lane.Key);
        _lanes--;
    }

    /// <returns>False if its partition is closed.</returns>
    private bool End(KeyLane lane)
    {
        lane.Partition.Running--;
        _running--;
        return !lane.Partition.IsClosed;
    }
}
