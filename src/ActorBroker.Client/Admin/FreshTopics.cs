using System.Collections.Immutable;

namespace ActorBroker.Client;

/// <summary>Topics that this client has just created or found. A broker that lacks one of them probably has stale metadata.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FreshTopics(TimeProvider clock)
{
    private static readonly TimeSpan KnownToAllWithin = TimeSpan.FromSeconds(10);

    /// <summary>The controller is stale only just after its election. Later, another client has deleted the topic.</summary>
    private static readonly TimeSpan KnownToControllerWithin = TimeSpan.FromSeconds(2);

    private ImmutableDictionary<string, long> _seenAt = ImmutableDictionary<string, long>.Empty;

    public void Add(string topic) => ImmutableInterlocked.Update(
        ref _seenAt,
        all => all.RemoveRange(all.Where(each => !IsFresh(each.Value)).Select(each => each.Key)).SetItem(topic, clock.GetTimestamp()));

    public void Remove(string topic) => ImmutableInterlocked.TryRemove(ref _seenAt, topic, out _);

    public bool MayBeUnknown(string topic, bool toController) => Volatile.Read(ref _seenAt).TryGetValue(topic, out var at)
        && clock.GetElapsedTime(at) < (toController ? KnownToControllerWithin : KnownToAllWithin);

    private bool IsFresh(long seenAt) => clock.GetElapsedTime(seenAt) < KnownToAllWithin;
}
