using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>The time up to which all senders that are not known to lag have sent everything. Detecting a dead sender takes two checks, and
/// stream time must not pass its events in the meantime.</summary>
internal sealed class SafeSenderTime
{
    private long _atLastCheckMs = long.MinValue;
    private (Offset End, long TimeMs)? _unread;

    public long TimeMs { get; private set; } = long.MinValue;

    /// <summary>Applies a check. These senders have committed all input that existed at the previous check, and the resulting output lies
    /// before <paramref name="end"/>.</summary>
    public void Update(Offset end, Offset next, long newestMs)
    {
        if (end <= next) (TimeMs, _unread) = (_atLastCheckMs, null);
        else if (_unread is not { } earlier) _unread = (end, _atLastCheckMs);
        else if (earlier.End <= next) (TimeMs, _unread) = (earlier.TimeMs, (end, _atLastCheckMs));
        _atLastCheckMs = newestMs;
    }
}
