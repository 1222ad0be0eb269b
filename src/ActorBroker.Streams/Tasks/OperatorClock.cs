namespace ActorBroker.Streams.Tasks;

/// <summary>The time of one operator in one task. See <see cref="Lineage.HeldMs"/>.</summary>
internal readonly record struct OperatorClock(TaskScope Scope, long HeldMs)
{
    /// <summary>By which its windows close, in milliseconds since 1970; <see cref="long.MinValue"/>: it has not begun.</summary>
    public long TimeMs => Scope.TimeFor(HeldMs) is var time && time < long.MinValue + HeldMs ? long.MinValue : time - HeldMs;

    /// <summary>Has something called when it has moved, and after those before the operator have told what they had.</summary>
    public void OnMoved(Action close)
    {
        var held = HeldMs;
        Scope.Clocks.Insert(Scope.Clocks.FindLastIndex(clock => clock.HeldMs <= held) + 1, (held, close));
    }
}
