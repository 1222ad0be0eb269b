using ActorBroker.Client.Consuming;
using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>
/// A consumer as an actor: sends each record to a target as <see cref="Delivered{TKey, TValue}"/> and expects an <see cref="Ack"/> for it.
/// At most <see cref="ConsumerActorOptions{TKey, TValue}.MaxUnacked"/> are under way. A record counts as processed when it and all before it
/// in its partition are acknowledged; only that is committed. What is not acknowledged is delivered again, in order: when the target says
/// <see cref="Ready"/>, when it has died and another one has taken its place, and after a timeout.
/// </summary>
/// <remarks>It fails a second after reading has failed for good (<see cref="BrokerException"/>), so that its supervisor decides; a new incarnation goes on
/// at the committed positions. When it stops, it commits what is acknowledged and leaves its group.</remarks>
public static class ConsumerActor
{
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    public static Props Props<TKey, TValue>(BrokerClient client, ConsumerActorOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxUnacked, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.RedeliverAfter, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(options.CommitInterval, TimeSpan.FromMilliseconds(1));
        if (options.Topics.IsEmpty == options.Partitions.IsEmpty)
        {
            throw new ArgumentException("Either Topics or Partitions must be set.", nameof(options));
        }

        if (options.Consumer.Retry is not null && options.Topics.IsEmpty)
        {
            throw new ArgumentException("Retry needs Topics: the group assigns the retry partitions.", nameof(options));
        }

        if (options.Consumer.Delivery != Delivery.AtLeastOnce)
        {
            throw new ArgumentException("A consumer actor delivers at least once.", nameof(options));
        }

        if (!options.Topics.IsEmpty && string.IsNullOrEmpty(options.Consumer.GroupId))
        {
            throw new ArgumentException("Topics are assigned by a group: set GroupId in Consumer, or name Partitions.", nameof(options));
        }

        // What the actor's constructor throws reaches nobody but the log.
        foreach (var topic in options.Topics)
        {
            TopicNameRule.Require(topic);
        }

        _ = ConsumerSettings.Read(client.System.Settings.Config, client.Settings.ClientId, options.Consumer);
        _ = (options.Consumer.KeyDeserializer ?? Deserializers.Default<TKey>(), options.Consumer.ValueDeserializer ?? Deserializers.Default<TValue>());
        var ids = new DeliveryIds();
        return Akka.Actor.Props.Create(() => new DeliveryActor<TKey, TValue>(client, options, ids));
    }
}
