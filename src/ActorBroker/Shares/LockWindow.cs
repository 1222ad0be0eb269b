using System.Numerics;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Observability;

namespace ActorBroker.Shares;

/// <summary>
/// The delivery state of a partition's offsets, from the first unfinished one on. No I/O; times are monotonic milliseconds.
/// </summary>
/// <remarks><code>Start ≤ Scanned ≤ End ≤ Start + LocksMax</code>
/// An offset can be acquired once it is scanned, that is, found in the log. Only a window that was restored from stored state has slots at
/// or beyond <c>Scanned</c>.</remarks>
internal sealed class LockWindow
{
    private const long NoOffset = -1;

    private readonly Dictionary<uint, long> _lastOfKey = [];
    private readonly HashSet<string> _membersWithBackoff = [];
    private Slot[] _slots = new Slot[16];
    private long _deliveredEnd;

    /// <param name="wallOffset">Time since 1970 minus monotonic time.</param>
    public LockWindow(ShareState state, ShareGroupConfig config, ShareCounters counters, long wallOffset)
    {
        (Config, Counters) = (config, counters);
        Start = Scanned = End = state.Start;
        foreach (var run in state.Runs)
        {
            var first = End;
            Extend(End + run.Count);
            for (var offset = first; offset < End; offset++)
            {
                var due = run.NotBefore == 0 ? 0 : run.NotBefore - wallOffset;
                At(offset) = new Slot { State = run.State, Deliveries = run.Deliveries, Due = due };
            }
        }

        _deliveredEnd = End;
        HasDeadLetters = true;
        Advance();
    }

    public ShareGroupConfig Config { get; set; }

    public ShareCounters Counters { get; }

    public long Start { get; private set; }

    public long Scanned { get; private set; }

    public long End { get; private set; }

    /// <summary>A lower bound of the time at which the next lock or back-off ends.</summary>
    public long NextDue { get; private set; }

    /// <summary>The state differs from the last <see cref="Snapshot"/>.</summary>
    public bool IsChanged { get; private set; }

    public bool CanScan => Scanned - Start < Config.LocksMax;

    private bool HasDeadLetters { get; set; }

    public int DeliveriesOf(long offset) => At(offset).Deliveries;

    /// <summary>The size of the fetch that contained this record before repeated redeliveries began to shrink its fetches; 0 after a leader
    /// change.</summary>
    public int FetchSizeOf(long offset) => At(offset).FetchSize;

    public void SetFetchSize(AcquiredRange range, int records)
    {
        for (var offset = range.First; offset <= range.Last; offset++)
        {
            At(offset).FetchSize = (ushort)records;
        }
    }

    /// <summary>Counts the available records from offset <c>first</c> on that have the same delivery count as the record at
    /// <c>first</c>.</summary>
    public int CountWithSameDeliveries(long first)
    {
        var count = 0;
        for (var offset = first; offset < End; offset++)
        {
            count += At(offset).State == RecordState.Available && At(offset).Deliveries == At(first).Deliveries ? 1 : 0;
        }

        return count;
    }

    public RecordState StateOf(long offset) => offset < Start ? RecordState.Finished : At(offset).State;

    /// <summary>The log has a record at <see cref="Scanned"/>.</summary>
    /// <param name="key">A hash, 0 for no key. A collision only makes two keys wait for each other.</param>
    public void ScanRecord(uint key)
    {
        var offset = Scanned++;
        Extend(Scanned);
        ref var slot = ref At(offset);
        (slot.Key, slot.Previous) = (key, NoOffset);
        if (key != 0)
        {
            slot.Previous = _lastOfKey.GetValueOrDefault(key, NoOffset);
            _lastOfKey[key] = offset;
        }
    }

    /// <summary>The log has no deliverable record from <see cref="Scanned"/> up to <paramref name="end"/>.</summary>
    public void ScanGap(long end)
    {
        while (Scanned < end && CanScan)
        {
            if (Start == End)
            {
                Start = Scanned = End = end;
                IsChanged = true;
                return;
            }

            ScanRecord(0);
            MarkRemoved(Scanned - 1);
        }
    }

    /// <summary>Retention or compaction removed the record. A member that holds it can still acknowledge it.</summary>
    public void MarkRemoved(long offset)
    {
        if (StateOf(offset) == RecordState.Available)
        {
            Finish(offset);
        }
    }

    public void FollowLogStart(long logStart)
    {
        for (var offset = Start; offset < Math.Min(logStart, Scanned); offset++)
        {
            MarkRemoved(offset);
        }

        ScanGap(logStart);
    }

    /// <returns>The first offset in the range that can be acquired, or −1.</returns>
    public long NextAvailable(long from, long end = long.MaxValue)
    {
        end = Math.Min(end, Math.Min(Scanned, Start + Config.LocksMax));
        for (var offset = Math.Max(from, Start); offset < end; offset++)
        {
            ref var slot = ref At(offset);
            if (slot is { State: RecordState.Available, Due: 0 } && !(Config.OrdersByKey && WaitsForKey(ref slot)))
            {
                return offset;
            }
        }

        return NoOffset;
    }

    /// <summary>Until <see cref="ReleaseAll"/>, the records that this member releases or loses get the default back-off.</summary>
    public void BackOffFor(string member) => _membersWithBackoff.Add(member);

    public void Acquire(long offset, string member, long now)
    {
        ref var slot = ref At(offset);
        Check.That(slot.State == RecordState.Available);
        (slot.State, slot.Member) = (RecordState.Acquired, member);
        slot.Deliveries++;
        SetDue(ref slot, now + Config.LockMs);
        _deliveredEnd = Math.Max(_deliveredEnd, offset + 1);
        Counters.Acquired++;
    }

    /// <summary>Applies all of the ranges, which are ascending, or none.</summary>
    public ShareError? Acknowledge(string member, ReadOnlySpan<AcknowledgedRange> ranges, long now)
    {
        foreach (var range in ranges)
        {
            if (Validate(member, range) is { } error)
            {
                return error;
            }
        }

        foreach (var range in ranges)
        {
            for (var offset = Math.Max(range.First, Start); offset <= range.Last; offset++)
            {
                if (range.IsUnread && range.TypeAt(offset) == AcknowledgeType.Release)
                {
                    At(offset).Deliveries--;
                    Unlock(ref At(offset), RecordState.Available);
                }
                else
                {
                    Apply(ref At(offset), range.TypeAt(offset), now);
                }
            }
        }

        Advance();
        return null;
    }

    public void ReleaseAll(string member, long now)
    {
        for (var offset = Start; offset < Scanned; offset++)
        {
            if (At(offset).Member == member)
            {
                Apply(ref At(offset), AcknowledgeType.Release, now);
            }
        }

        _membersWithBackoff.Remove(member);
        Advance();
    }

    /// <summary>Ends the locks and back-offs that are due.</summary>
    /// <returns>A member that lost a lock, or null.</returns>
    public string? Expire(long now)
    {
        if (now < NextDue)
        {
            return null;
        }

        string? late = null;
        NextDue = long.MaxValue;
        for (var offset = Start; offset < End; offset++)
        {
            ref var slot = ref At(offset);
            if (slot.State == RecordState.Acquired && slot.Due <= now)
            {
                late = slot.Member;
                Counters.Expired++;
                Release(ref slot, slot.Due);
            }

            SetDue(ref slot, slot.Due > now ? slot.Due : 0);
        }

        Advance();
        return late;
    }

    /// <summary>The first offsets whose records still have to be written to the dead-letter topic.</summary>
    public IReadOnlyList<long> DeadLetters(int countMax)
    {
        List<long>? offsets = null;
        for (var offset = Start; HasDeadLetters && offset < End && offsets?.Count != countMax; offset++)
        {
            if (At(offset).State is RecordState.Rejected or RecordState.Exhausted)
            {
                (offsets ??= []).Add(offset);
            }
        }

        HasDeadLetters = offsets is not null;
        return offsets ?? (IReadOnlyList<long>)[];
    }

    public void Finish(long offset)
    {
        ref var slot = ref At(offset);
        (slot.State, slot.Due, IsChanged) = (RecordState.Finished, 0, true);
        Advance();
    }

    /// <param name="wallOffset">Time since 1970 minus monotonic time.</param>
    public ShareState Snapshot(long wallOffset)
    {
        List<StateRun> runs = [];
        var (run, count) = (default(StateRun), 0);
        for (var offset = Start; offset < End; offset++, count++)
        {
            ref var slot = ref At(offset);
            var (state, deliveries, due) = slot.State switch
            {
                RecordState.Acquired => (RecordState.Available, slot.Deliveries - 1, 0),
                RecordState.Finished => (RecordState.Finished, 0, 0),
                _ => (slot.State, (int)slot.Deliveries, slot.Due == 0 ? 0 : slot.Due + wallOffset),
            };
            if (state != run.State || deliveries != run.Deliveries || due != run.NotBefore)
            {
                if (count > 0)
                {
                    runs.Add(run with { Count = count });
                }

                (run, count) = (new StateRun(0, state, (byte)deliveries, due), 0);
            }
        }

        if (run != default)
        {
            runs.Add(run with { Count = count });
        }

        IsChanged = false;
        return new ShareState(Start, runs);
    }

    private ShareError? Validate(string member, AcknowledgedRange range)
    {
        if (range.Last >= Math.Max(Start, _deliveredEnd))
        {
            return new ShareError(ErrorCode.InvalidRequest, $"offset {range.Last} was not delivered by this leader");
        }

        for (var offset = Math.Max(range.First, Start); offset <= range.Last; offset++)
        {
            if (At(offset).Member != member)
            {
                return new ShareError(ErrorCode.InvalidRecordState, $"this member does not hold the lock of offset {offset}");
            }

            if (!Config.MayRenew && range.TypeAt(offset) == AcknowledgeType.Renew)
            {
                return new ShareError(ErrorCode.InvalidRecordState, "the group has share.renew.acknowledge.enable=false");
            }
        }

        return null;
    }

    private void Apply(ref Slot slot, AcknowledgeType type, long now)
    {
        switch (type)
        {
            case AcknowledgeType.Renew:
                SetDue(ref slot, now + Config.LockMs);
                break;
            case AcknowledgeType.Release:
                Counters.Released++;
                Release(ref slot, now);
                break;
            case AcknowledgeType.Reject:
                Counters.Rejected++;
                Archive(ref slot, RecordState.Rejected);
                break;
            default:
                Counters.Accepted++;
                Unlock(ref slot, RecordState.Finished);
                break;
        }
    }

    private void Release(ref Slot slot, long now)
    {
        if (slot.Deliveries >= Config.DeliveryLimit)
        {
            Counters.Exhausted++;
            Archive(ref slot, RecordState.Exhausted);
        }
        else
        {
            var wait = Config.BackoffAfter(slot.Deliveries, _membersWithBackoff.Contains(slot.Member!));
            Unlock(ref slot, RecordState.Available);
            SetDue(ref slot, wait == 0 ? 0 : now + wait);
        }
    }

    private void Archive(ref Slot slot, RecordState cause)
    {
        HasDeadLetters = true;
        Unlock(ref slot, cause);
    }

    private void Unlock(ref Slot slot, RecordState state)
    {
        (slot.State, slot.Member, slot.Due, IsChanged) = (state, null, 0, true);
        Counters.Acquired--;
    }

    private void SetDue(ref Slot slot, long due) => (slot.Due, NextDue) = (due, due == 0 ? NextDue : Math.Min(NextDue, due));

    private bool WaitsForKey(ref Slot slot)
    {
        // Compaction can finish a record ahead of an earlier one with its key.
        while (slot.Previous >= Start && At(slot.Previous).State == RecordState.Finished)
        {
            slot.Previous = At(slot.Previous).Previous;
        }

        return slot.Previous >= Start;
    }

    private void Advance()
    {
        for (; Start < End && At(Start).State == RecordState.Finished; Start++)
        {
            if (At(Start).Key is not 0 and var key && _lastOfKey[key] == Start)
            {
                _lastOfKey.Remove(key);
            }

            At(Start) = default;
        }

        Scanned = Math.Max(Scanned, Start);
    }

    private void Extend(long end)
    {
        Check.AtMost(end - Start, ShareState.WindowMax);
        if (end - Start > _slots.Length)
        {
            var larger = new Slot[BitOperations.RoundUpToPowerOf2((uint)(end - Start))];
            for (var offset = Start; offset < End; offset++)
            {
                larger[offset & (larger.Length - 1)] = At(offset);
            }

            _slots = larger;
        }

        End = Math.Max(End, end);
    }

    private ref Slot At(long offset) => ref _slots[offset & (_slots.Length - 1)];

    private struct Slot
    {
        public RecordState State;
        public byte Deliveries;
        public ushort FetchSize;
        public uint Key;

        /// <summary>The offset of the preceding record with the same key.</summary>
        public long Previous;

        /// <summary>The end of the lock or back-off; 0 for none.</summary>
        public long Due;
        public string? Member;
    }
}
