using ActorBroker.Client.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Processing;

/// <summary>
/// Which record is processed next: those of a key one after the other, those of different keys beside each other, the oldest first. Pure.
/// Memory is bounded, and no key can take all of it: what a key has beyond its share, and all that it has while it waits for another attempt,
/// is left in the log and read again when its turn comes.
/// </summary>
/// <param name="concurrency">Records that are processed at a time, at most.</param>
/// <param name="countMax">Records in memory, and keys with records that are not done: at either, reading pauses.</param>
/// <param name="bytesMax">The same for the bytes of the records in memory.</param>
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

    /// <summary>For records that were left in the log. What is in memory never waits for time, so room always comes.</summary>
    public bool HasRoom => Held < countMax && _heldBytes < bytesMax;

    /// <summary>There is room for a new record, and it might be begun soon.</summary>
    public bool WantsMore => HasRoom && _lanes < countMax && _ready.Count < concurrency;

    /// <summary>When <see cref="Wake"/> has something to do; null: no key waits.</summary>
    public long? NextDueMs => _waiting.TryPeek(out _, out var dueMs) ? dueMs : null;

    public PartitionLanes? Find(TopicPartition partition) => _partitions.GetValueOrDefault(partition);

    /// <summary>Takes a partition over where its last owner was. New records come from <see cref="ProgressNote.End"/> on.</summary>
    /// <param name="dueMsMax">No key waits beyond it, whatever the clock of the last owner has said.</param>
    public PartitionLanes Open(TopicPartition partition, ProgressNote note, long dueMsMax)
    {
        var opened = new PartitionLanes(partition, note.End);
        _partitions.Add(partition, opened);
        foreach (var key in note.Keys)
        {
            var lane = NewLane(opened, key.Key);
            (lane.LeftFrom, lane.LeftEnd, lane.FailedAt, lane.Failures) = (key.First, note.End, key.First, key.Failures);
            WaitUntil(lane, Math.Min(key.DueMs, dueMsMax));
        }

        return opened;
    }

    /// <summary>Forgets a partition. Its records that are being processed count as such until their outcome is told.</summary>
    public void Close(PartitionLanes partition)
    {
        (partition.IsHalted, partition.IsClosed) = (true, true);
        _partitions.Remove(partition.Partition);
        foreach (var lane in partition.Lanes.Values) Release(lane);
        _lanes -= partition.Lanes.Count;
        partition.Lanes.Clear();
        partition.Hungry.Clear();
        var others = _waiting.UnorderedItems.Where(each => each.Element.Partition != partition).ToArray();
        _waiting.Clear();
        _waiting.EnqueueRange(others);
    }

    /// <summary>The next record of a partition.</summary>
    public void Add(PartitionLanes partition, RawRecord record)
    {
        Check.That(record.Offset >= partition.ReadEnd);
        partition.ReadEnd = record.Offset + 1;
        var key = KeyLane.KeyOf(record);
        var lane = partition.Lanes.GetValueOrDefault(key) ?? NewLane(partition, key);
        if (!lane.HasLeft && MayHoldMore(lane))
        {
            Hold(lane, record);
            return;
        }

        lane.LeftFrom = lane.HasLeft ? lane.LeftFrom : record.Offset;
        lane.LeftEnd = record.Offset + 1;
    }

    /// <summary>A stretch of a partition that was read again: keys take from it what they had left there.</summary>
    /// <param name="records">All that there are from <paramref name="from"/> to before <paramref name="end"/>.</param>
    public void Refill(PartitionLanes partition, Offset from, Offset end, IEnumerable<RawRecord> records)
    {
        var takers = partition.Lanes.Values.Where(lane => lane is { HasLeft: true, DueMs: null } && lane.LeftFrom >= from && lane.LeftFrom < end)
            .ToDictionary(lane => lane.Key);
        foreach (var record in records)
        {
            if (!takers.TryGetValue(KeyLane.KeyOf(record), out var lane) || record.Offset < lane.LeftFrom || record.Offset >= lane.LeftEnd) continue;
            if (MayHoldMore(lane))
            {
                Hold(lane, record);
            }
            else
            {
                lane.LeftFrom = record.Offset;
                takers.Remove(lane.Key);
            }
        }

        foreach (var lane in takers.Values)
        {
            lane.LeftFrom = Offset.Min(end, lane.LeftEnd);
            if (lane.Held.Count == 0) OnEmpty(lane);
        }
    }

    /// <summary>The key whose first record is to be processed now, to be followed by <see cref="Done"/>, <see cref="Failed"/> or <see cref="Interrupted"/>.</summary>
    /// <returns>Null: none, for now.</returns>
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

    /// <summary>Its first record need not come again.</summary>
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

    /// <summary>Its first record is to be tried again at that time, and its others wait behind it.</summary>
    public void Failed(KeyLane lane, long dueMs)
    {
        if (!End(lane)) return;
        lane.LeftEnd = lane.HasLeft ? lane.LeftEnd : lane.Held.Last().Record.Offset + 1;
        lane.LeftFrom = lane.FailedAt = lane.First;
        lane.Failures++;
        Release(lane);
        WaitUntil(lane, dueMs);
    }

    /// <summary>Its first record is not done, and is for the partition's next owner.</summary>
    public void Interrupted(KeyLane lane) => End(lane);

    /// <summary>Keys whose time has come go on.</summary>
    public void Wake(long nowMs)
    {
        while (NextDueMs <= nowMs)
        {
            var lane = _waiting.Dequeue();
            lane.DueMs = null;
            lane.Partition.Hungry.Add(lane);
        }
    }

    private static long BytesOf(RawRecord record)
    {
        long bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
        for (var i = 0; i < record.Headers.Count; i++) bytes += record.Headers[i].Key.Length + (record.Headers[i].Value?.Length ?? 0);
        return bytes;
    }

    /// <summary>Half of the memory is for who comes first. Of the other half a key has its share, so that it is not full while a key could be begun.</summary>
    private bool MayHoldMore(KeyLane lane) => lane.Held.Count == 0 || (
        (Held < countMax / 2 || lane.Held.Count < countMax / 2 / concurrency) && (_heldBytes < bytesMax / 2 || lane.HeldBytes < bytesMax / 2 / concurrency));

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
            lane.Partition.Hungry.Remove(lane);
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
        if (lane.HasLeft)
        {
            lane.Partition.Hungry.Add(lane);
            return;
        }

        lane.Partition.Hungry.Remove(lane);
        lane.Partition.Lanes.Remove(lane.Key);
        _lanes--;
    }

    /// <returns>False: its partition is given up.</returns>
    private bool End(KeyLane lane)
    {
        lane.Partition.Running--;
        _running--;
        return !lane.Partition.IsClosed;
    }
}
