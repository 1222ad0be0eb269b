namespace ActorBroker.Streams.Tasks;

/// <summary>The time of a task where no record comes: it goes on from that of the newest event, as fast as the clock. So the last window closes as well, also where old events are read again.</summary>
internal sealed class IdleClock
{
    private long _eventMs = long.MinValue;
    private long _heardMs;

    /// <summary>The task has taken a record, or begins.</summary>
    /// <param name="nowMs">By any clock, in milliseconds.</param>
    public void Heard(StreamTask task, long nowMs) => (_eventMs, _heardMs) = (task.NewestMs, nowMs);

    /// <summary>Nothing is there for the task.</summary>
    public void Idle(StreamTask task, long nowMs)
    {
        if (_eventMs != long.MinValue && nowMs - _heardMs >= task.IdleAfterMs)
        {
            task.Move(_eventMs + nowMs - _heardMs);
        }
    }
}
