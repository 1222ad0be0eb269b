namespace ActorBroker.Streams.Tasks;

/// <summary>The time of one operator in one task. See <see cref="Lineage.HeldMs"/>.</summary>
internal readonly record struct OperatorClock(TaskContext Scope, long HeldMs)
{
    /// <summary>The time that closes its windows, in Unix milliseconds; <see cref="long.MinValue"/> before the first event.</summary>
    public long TimeMs => Scope.TimeFor(HeldMs) is var time && time < long.MinValue + HeldMs ? long.MinValue : time - HeldMs;

    /// <summary>Registers a callback for when time advances. It runs after the upstream operators have emitted their results.</summary>
    public void OnAdvanced(Action close)
    {
        var held = HeldMs;
        Scope.Clocks.Insert(Scope.Clocks.FindLastIndex(clock => clock.HeldMs <= held) + 1, (held, close));
    }
}
