using System.Collections.Immutable;

namespace ActorBroker.Streams.Tasks;

/// <summary>What the events of a stream have been through.</summary>
/// <param name="Topics">By whose keys they have come to their task.</param>
/// <param name="HeldMs">How long operators before may keep an event back, all together: a window until it closes, a join until it knows that nothing fits. The time of operators
/// behind them is so much behind that of their task, or those results would be late there.</param>
internal sealed record Lineage(ImmutableSortedSet<string> Topics, long HeldMs)
{
    public static Lineage Of(string topic, long heldMs = 0) => new(ImmutableSortedSet.Create(StringComparer.Ordinal, topic), heldMs);

    public Lineage With(Lineage other) => new(Topics.Union(other.Topics), Math.Max(HeldMs, other.HeldMs));

    /// <summary>Behind an operator that tells a result when time is more than so many milliseconds past that of the result.</summary>
    public Lineage Held(long forMs) => this with { HeldMs = HeldMs + forMs + 1 };
}
