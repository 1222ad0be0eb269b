using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The time up to which senders that are not found behind have sent everything. It takes two looks to find that one has died; time must not pass its events meanwhile.</summary>
internal sealed class VouchedTime
{
    private long _atLastLookMs = long.MinValue;
    private (Offset End, long TimeMs)? _unread;

    public long TimeMs { get; private set; } = long.MinValue;

    /// <summary>They have committed all that was there at the look before; what came of it lies before <paramref name="end"/>.</summary>
    public void Look(Offset end, Offset next, long newestMs)
    {
        if (end <= next) (TimeMs, _unread) = (_atLastLookMs, null);
        else if (_unread is not { } earlier) _unread = (end, _atLastLookMs);
        else if (earlier.End <= next) (TimeMs, _unread) = (earlier.TimeMs, (end, _atLastLookMs));
        _atLastLookMs = newestMs;
    }
}
