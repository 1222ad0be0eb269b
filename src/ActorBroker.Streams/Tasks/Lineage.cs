using System.Collections.Immutable;

namespace ActorBroker.Streams.Tasks;

/// <summary>The origin of a stream's events, and the delay that upstream operators may add.</summary>
/// <param name="Topics">The topics whose keys determined the events' task.</param>
/// <param name="HeldMs">The total time for which upstream operators may hold back an event: a window until it closes, a join until no match
/// can arrive. The time of downstream operators lags the task's stream time by this much, so that those results are not late.</param>
internal sealed record Lineage(ImmutableSortedSet<string> Topics, long HeldMs)
{
    public static Lineage Of(string topic, long heldMs = 0) => new(ImmutableSortedSet.Create(StringComparer.Ordinal, topic), heldMs);

    public Lineage With(Lineage other) => new(Topics.Union(other.Topics), Math.Max(HeldMs, other.HeldMs));

    /// <summary>The lineage after an operator that emits a result once time is more than this many milliseconds past the result's
    /// timestamp.</summary>
    public Lineage Held(long forMs) => this with { HeldMs = HeldMs + forMs + 1 };
}
