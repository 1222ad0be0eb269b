using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The watermark of one repartition topic in a task. The senders, which are the upstream tasks that write to it, consume at
/// different speeds. A lagging sender has yet to send older events, so the task's stream time waits for it.</summary>
/// <remarks>Not thread-safe. Until the first report from the <c>SenderLagMonitor</c>, all senders count as lagging. Senders put their own
/// stream time into record headers, and commit it (<see cref="TaskTime"/>). The task's time does not pass that of a lagging one.</remarks>
internal sealed class RepartitionWatermark
{
    /// <summary>Bounds the memory of a task that is stuck.</summary>
    private const int CommittedMax = 1000;

    private static readonly Offset Never = new(long.MaxValue);
    private readonly Dictionary<Sender, long> _senderTimes = [];

    /// <summary>The senders that lag or lagged, each with the topic offset before which its delayed events lie.</summary>
    private readonly Dictionary<Sender, Offset> _waitedFor = [];

    /// <summary>The times that senders have committed, each valid once the task has consumed the topic up to that offset.</summary>
    private readonly Queue<(Offset End, IReadOnlyDictionary<Sender, long> Times)> _committed = [];
    private Sender[] _all = [];
    private SafeWatermark _safeTime = new();
    private bool _hasReport;

    /// <summary>The upper limit of the task's stream time, in Unix milliseconds.</summary>
    public long LimitMs { get; private set; } = long.MinValue;

    /// <summary>The time up to and including which all events have arrived. A sender may still send events of its own time, so this can
    /// be a millisecond before <see cref="LimitMs"/>.</summary>
    public long CompleteMs { get; private set; } = long.MinValue;

    public void Observe(Sender sender, long timeMs)
    {
        _senderTimes[sender] = Math.Max(timeMs, _senderTimes.GetValueOrDefault(sender, long.MinValue));
        FindLimit();
    }

    /// <summary>Takes the times that senders had committed when the partition had this end. Call it before <see cref="Update"/>.</summary>
    public void Expect(Offset end, IReadOnlyDictionary<Sender, long> times)
    {
        if (_committed.Count < CommittedMax) _committed.Enqueue((end, times));
    }

    /// <summary>Applies a report on all senders.</summary>
    /// <param name="end">The partition's end offset, read after the senders' lag.</param>
    /// <param name="next">The offset that the task processes next.</param>
    /// <param name="newestMs">The timestamp of the task's newest event.</param>
    public void Update(IReadOnlyCollection<(Sender Sender, bool IsBehind)> senders, Offset end, Offset next, long newestMs)
    {
        _all = [.. senders.Select(each => each.Sender)];
        _safeTime.Update(end, next, newestMs);
        while (_committed.TryPeek(out var committed) && committed.End <= next)
        {
            foreach (var (sender, timeMs) in _committed.Dequeue().Times)
            {
                _senderTimes[sender] = Math.Max(timeMs, _senderTimes.GetValueOrDefault(sender, long.MinValue));
            }
        }

        foreach (var (sender, isBehind) in senders)
        {
            if (isBehind)
            {
                _waitedFor[sender] = Never;
            }
            else if (!_hasReport || (_waitedFor.TryGetValue(sender, out var until) && until == Never))
            {
                _waitedFor[sender] = end;    // its events are in the topic, but not yet consumed
            }
        }

        foreach (var (sender, until) in _waitedFor)
        {
            if (until <= next)
            {
                _waitedFor.Remove(sender);
            }
        }

        _hasReport = true;
        FindLimit();
    }

    /// <summary>Resets the state when the task starts, possibly after a long pause.</summary>
    public void Reset()
    {
        _senderTimes.Clear();
        _waitedFor.Clear();
        _committed.Clear();
        (_hasReport, LimitMs, CompleteMs, _safeTime) = (false, long.MinValue, long.MinValue, new());
    }

    private void FindLimit()
    {
        if (!_hasReport)
        {
            return;
        }

        (LimitMs, CompleteMs) = (long.MaxValue, long.MaxValue);
        foreach (var sender in _all)
        {
            var senderTime = _senderTimes.GetValueOrDefault(sender, long.MinValue);
            var safeTime = _waitedFor.ContainsKey(sender) ? long.MinValue : _safeTime.TimeMs;
            LimitMs = Math.Min(LimitMs, Math.Max(senderTime, safeTime));
            CompleteMs = Math.Min(CompleteMs, senderTime > safeTime ? senderTime - 1 : safeTime);
        }
    }
}
