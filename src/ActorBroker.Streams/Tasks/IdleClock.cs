namespace ActorBroker.Streams.Tasks;

/// <summary>Lets an idle task's stream time catch up with its newest event. With <see cref="Topology.IdleAfter"/>, time then goes on at
/// wall-clock speed, so that the last window closes, even when old events are replayed.</summary>
internal sealed class IdleClock
{
    private long _eventMs = long.MinValue;
    private long _activeAtMs;

    /// <summary>Call when the task starts, and after it has processed records.</summary>
    /// <param name="nowMs">The current time in milliseconds, from any fixed origin.</param>
    public void MarkActive(StreamTask task, long nowMs) => (_eventMs, _activeAtMs) = (task.NewestMs, nowMs);

    /// <summary>Call while the task has no input.</summary>
    /// <param name="idleAfterMs">Applies if the topology sets none.</param>
    public void Idle(StreamTask task, long nowMs, long idleAfterMs = long.MaxValue)
    {
        if (task.CatchUpWithTables())
        {
            MarkActive(task, nowMs);
        }

        if (_eventMs != long.MinValue)
        {
            // Even without the wall clock, stream time follows the upstream tasks that have caught up since the last record.
            var idleMs = nowMs - _activeAtMs;
            task.AdvanceTime(_eventMs + (idleMs >= (task.IdleAfterMs ?? idleAfterMs) ? idleMs : 0));
        }
    }
}
