using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>How far those have come who send a task its events, by one topic. Each reads a partition of its own, at its own speed: one that is behind has old events to send yet, and the task's time waits for it.</summary>
/// <remarks>One thread at a time. As long as it is not known who is behind, all are; of whom nothing was heard, time stands still.</remarks>
internal sealed class SenderTimes
{
    private static readonly Offset Never = new(long.MaxValue);
    private readonly Dictionary<Sender, long> _heard = [];

    /// <summary>Those who are behind, or were, each with the offset in the topic from which on nothing comes of that time.</summary>
    private readonly Dictionary<Sender, Offset> _waitedFor = [];
    private Sender[] _all = [];
    private VouchedTime _vouched = new();
    private bool _isKnown;

    /// <summary>Time goes no further, in milliseconds since 1970.</summary>
    public long LimitMs { get; private set; } = long.MinValue;

    public void Heard(Sender sender, long timeMs)
    {
        _heard[sender] = Math.Max(timeMs, _heard.GetValueOrDefault(sender, long.MinValue));
        FindLimit();
    }

    /// <summary>This is known of all who send.</summary>
    /// <param name="end">Of the topic's partition, later than that.</param>
    /// <param name="next">The record that the task takes next.</param>
    /// <param name="newestMs">Of the task's newest event.</param>
    public void Know(IReadOnlyCollection<(Sender Sender, bool IsBehind)> senders, Offset end, Offset next, long newestMs)
    {
        _all = [.. senders.Select(each => each.Sender)];
        _vouched.Look(end, next, newestMs);
        foreach (var (sender, isBehind) in senders)
        {
            if (isBehind)
            {
                _waitedFor[sender] = Never;
            }
            else if (!_isKnown || (_waitedFor.TryGetValue(sender, out var until) && until == Never))
            {
                _waitedFor[sender] = end;    // what it has sent is there, and not yet read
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

    /// <summary>The task begins, perhaps after a long time.</summary>
    public void Forget()
    {
        _heard.Clear();
        _waitedFor.Clear();
        (_isKnown, LimitMs, _vouched) = (false, long.MinValue, new());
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
            var heard = _heard.GetValueOrDefault(sender, long.MinValue);
            LimitMs = Math.Min(LimitMs, _waitedFor.ContainsKey(sender) ? heard : Math.Max(heard, _vouched.TimeMs));
        }
    }
}
