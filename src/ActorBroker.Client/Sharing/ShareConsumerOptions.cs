using System.Collections.Immutable;

namespace ActorBroker.Client;

/// <summary>Options of a <see cref="ShareConsumer{TKey, TValue}"/>.</summary>
/// <remarks>The start offset, lock duration, ordering and dead letters are settings of the group: see
/// <see cref="ShareGroupAdmin.AlterGroupConfigsAsync"/>. Without any, a new group starts at the earliest record and reads committed
/// records. A failed one is delivered again after 1, 4, 16 and 64 seconds, and then goes to the topic <c>dlq.GROUP</c>.</remarks>
public sealed class ShareConsumerOptions<TKey, TValue>
{
    /// <summary>The share group. It must not be the name of a consumer group.</summary>
    public required string GroupId { get; init; }

    /// <summary>At least one topic. Those that do not exist are consumed once they do.</summary>
    public required ImmutableArray<string> Topics { get; init; }

    /// <summary>Null: the type's default, or JSON if it has none. A record that cannot be deserialized is logged and released, and ends as
    /// a dead letter.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; init; }

    /// <inheritdoc cref="KeyDeserializer"/>
    public IDeserializer<TValue>? ValueDeserializer { get; init; }

    /// <summary>
    /// The number of unacknowledged records, including prefetched ones, at which fetching pauses: at least 1. Each broker is asked for all
    /// the remaining room, so concurrent fetches from several brokers can exceed the limit. Prefetched records that wait for a third of
    /// the lock's duration go back to the group, and the consumer then prefetches fewer.
    /// </summary>
    public int MaxUnacked { get; init; } = 100;

    /// <summary>A record's lock is renewed for this long after it was fetched, and then left to expire. Zero turns renewal off.</summary>
    public TimeSpan RenewFor { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>If false, records create no spans, even while tracing is on.</summary>
    public bool IsTraced { get; init; } = true;

    internal ShareConsumerOptions<TKey, TValue> Copy() => (ShareConsumerOptions<TKey, TValue>)MemberwiseClone();

    internal void Validate()
    {
        ArgumentException.ThrowIfNullOrEmpty(GroupId);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxUnacked, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(RenewFor, TimeSpan.Zero);
        if (Topics.IsDefaultOrEmpty)
        {
            throw new ArgumentException("A share consumer needs at least one topic: set Topics.");
        }

        foreach (var topic in Topics)
        {
            TopicNameRule.Require(topic);
        }
    }
}
