namespace ActorBroker.Client;

/// <summary>From a <see cref="ConsumerActor"/> to its target: one record, to be answered with <see cref="Ack"/> once it is processed.
/// It may come more than once, under the same number.</summary>
/// <param name="DeliveryId">Rising, unique in the life of the consumer actor, also over its restarts: what it delivers again after one has a new number.</param>
public sealed record Delivered<TKey, TValue>(ConsumeResult<TKey, TValue> Record, long DeliveryId);

/// <summary>To the sender of <see cref="Delivered{TKey, TValue}"/>: that record is processed and need not come again. In any order.</summary>
public sealed record Ack(long DeliveryId);

/// <summary>To the sender of <see cref="Delivered{TKey, TValue}"/>, instead of <see cref="Ack"/>: that record has failed, and is handed back. Where the consumer
/// has no <see cref="ConsumerOptions{TKey, TValue}.Retry"/>, it stays unacknowledged.</summary>
/// <param name="Reason">For the dead letter, as is <paramref name="Exception"/>.</param>
public sealed record Nack(long DeliveryId, string Reason = "", Exception? Exception = null);

/// <summary>To the sender of <see cref="Delivered{TKey, TValue}"/>: the target has begun anew, and wants again what it has not acknowledged.</summary>
public sealed record Ready
{
    public static readonly Ready Instance = new();
}
