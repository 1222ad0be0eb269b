using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The watermark of one repartition topic in a task. Its senders consume at different speeds, and a lagging one has yet to send
/// older events, so the task's stream time waits for it.</summary>
/// <remarks>Not thread-safe. Until the first report, all senders count as lagging. A lagging sender that has not yet sent its time stops
/// stream time.</remarks>
internal sealed class SenderTimes
{
    private static readonly Offset Never = new(long.MaxValue);
    private readonly Dictionary<Sender, long> _senderTimes = [];

    /// <summary>The senders that lag or lagged, each with the topic offset before which its delayed events lie.</summary>
    private readonly Dictionary<Sender, Offset> _waitedFor = [];
    private Sender[] _all = [];
    private SafeSenderTime _safeTime = new();
    private bool _isKnown;

    /// <summary>The upper limit of the task's stream time, in Unix milliseconds.</summary>
    public long LimitMs { get; private set; } = long.MinValue;

    public void Observe(Sender sender, long timeMs)
    {
        _senderTimes[sender] = Math.Max(timeMs, _senderTimes.GetValueOrDefault(sender, long.MinValue));
        FindLimit();
    }

    /// <summary>Applies a report on all senders.</summary>
    /// <param name="end">The partition's end offset, read after the senders' lag.</param>
    /// <param name="next">The offset that the task processes next.</param>
    /// <param name="newestMs">The timestamp of the task's newest event.</param>
    public void Update(IReadOnlyCollection<(Sender Sender, bool IsBehind)> senders, Offset end, Offset next, long newestMs)
    {
        _all = [.. senders.Select(each => each.Sender)];
        _safeTime.Update(end, next, newestMs);
        foreach (var (sender, isBehind) in senders)
        {
            if (isBehind)
            {
                _waitedFor[sender] = Never;
            }
            else if (!_isKnown || (_waitedFor.TryGetValue(sender, out var until) && until == Never))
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

        _isKnown = true;
        FindLimit();
    }

    /// <summary>Resets the state when the task starts, possibly after a long pause.</summary>
    public void Reset()
    {
        _senderTimes.Clear();
        _waitedFor.Clear();
        (_isKnown, LimitMs, _safeTime) = (false, long.MinValue, new());
    }

    private void FindLimit()
    {
        if (!_isKnown)
        {
            return;
        }

        LimitMs = long.MaxValue;
        foreach (var sender in _all)
        {
            var senderTime = _senderTimes.GetValueOrDefault(sender, long.MinValue);
            LimitMs = Math.Min(LimitMs, _waitedFor.ContainsKey(sender) ? senderTime : Math.Max(senderTime, _safeTime.TimeMs));
        }
    }
}
