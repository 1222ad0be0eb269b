using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The time up to which all senders that are not known to lag have sent everything. Detecting a dead sender takes two checks, and stream time must not pass its events in the meantime.</summary>
internal sealed class VouchedTime
{
    private long _atLastLookMs = long.MinValue;
    private (Offset End, long TimeMs)? _unread;

    public long TimeMs { get; private set; } = long.MinValue;

    /// <summary>Applies a check. These senders have committed all input that existed at the previous check, and the resulting output lies before <paramref name="end"/>.</summary>
    public void Look(Offset end, Offset next, long newestMs)
    {
        if (end <= next) (TimeMs, _unread) = (_atLastLookMs, null);
        else if (_unread is not { } earlier) _unread = (end, _atLastLookMs);
        else if (earlier.End <= next) (TimeMs, _unread) = (earlier.TimeMs, (end, _atLastLookMs));
        _atLastLookMs = newestMs;
    }
}
