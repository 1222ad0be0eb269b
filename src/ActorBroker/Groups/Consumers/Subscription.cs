using System.Collections.Immutable;
using ActorBroker.Security.Access;

namespace ActorBroker.Groups.Consumers;

/// <summary>What a member wants to read: topics by name, and all that fit a pattern.</summary>
/// <param name="Names">In their order, each once.</param>
/// <param name="Pattern">Null: none (see <see cref="Re2Pattern"/>).</param>
internal sealed record Subscription(ImmutableArray<string> Names, string? Pattern)
{
    public static readonly Subscription Nothing = new([], null);

    /// <summary>The pattern means only what this one may read; null: all that fits.</summary>
    public BoundClient? Reader { get; private init; }

    public static Subscription To(IEnumerable<string> names, string? pattern = null, BoundClient? reader = null) =>
        new([.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)], string.IsNullOrEmpty(pattern) ? null : pattern)
        {
            Reader = string.IsNullOrEmpty(pattern) ? null : reader,
        };

    public bool Equals(Subscription? other) =>
        ReferenceEquals(this, other) || (other is not null && Pattern == other.Pattern && Reader == other.Reader && Names.AsSpan().SequenceEqual(other.Names.AsSpan()));

    public override int GetHashCode() => HashCode.Combine(Names.Length, Names.IsEmpty ? "" : Names[0], Names.IsEmpty ? "" : Names[^1], Pattern, Reader);
}

/// <summary>The subscriptions of a group's members, each once: mostly all have the same.</summary>
/// <remarks>Owner: the group.</remarks>
internal sealed class Subscriptions
{
    private readonly Dictionary<Subscription, int> _members = [];
    private Dictionary<Subscription, ImmutableArray<TopicShape>> _shared = [];

    public IEnumerable<string> Patterns => _members.Keys.Select(each => each.Pattern).OfType<string>().Distinct(StringComparer.Ordinal);

    public void Add(Subscription subscription) => _members[subscription] = _members.GetValueOrDefault(subscription) + 1;

    public void Remove(Subscription subscription)
    {
        if (--_members[subscription] == 0)
        {
            _members.Remove(subscription);
        }
    }

    /// <summary>The topics that each of them means now.</summary>
    public Dictionary<Subscription, ImmutableArray<TopicShape>> Resolve(ITopicView topics) => _members.Keys.ToDictionary(each => each, topics.TopicsOf);

    /// <summary>Partitions were shared out by this.</summary>
    public void Shared(Dictionary<Subscription, ImmutableArray<TopicShape>> resolved) => _shared = resolved;

    /// <summary>Whether somebody may read other topics than at that time, or that is not known: all together may read the same as ever.</summary>
    public bool HaveOtherRights(Dictionary<Subscription, ImmutableArray<TopicShape>> resolved) =>
        resolved.Any(each => each.Key.Reader is not null && !(_shared.TryGetValue(each.Key, out var before) && before.SequenceEqual(each.Value)));
}
