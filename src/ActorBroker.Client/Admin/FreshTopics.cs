using System.Collections.Immutable;

namespace ActorBroker.Client;

/// <summary>Topics that a client has just made sure of. A node that does not know one of them has not heard of it yet, and there may be no controller to ask instead.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class FreshTopics(TimeProvider clock)
{
    private static readonly TimeSpan KnownToAllWithin = TimeSpan.FromSeconds(10);

    private ImmutableDictionary<string, long> _seenAt = ImmutableDictionary<string, long>.Empty;

    public void Add(string topic) => ImmutableInterlocked.Update(
        ref _seenAt, all => all.RemoveRange(all.Where(each => !IsFresh(each.Value)).Select(each => each.Key)).SetItem(topic, clock.GetTimestamp()));

    public bool Contains(string topic) => Volatile.Read(ref _seenAt).TryGetValue(topic, out var at) && IsFresh(at);

    private bool IsFresh(long seenAt) => clock.GetElapsedTime(seenAt) < KnownToAllWithin;
}
