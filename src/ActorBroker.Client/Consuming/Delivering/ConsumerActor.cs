using ActorBroker.Client.Consuming;
using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>
/// A consumer as an actor: sends each record to a target as <see cref="Delivered{TKey, TValue}"/> and expects an <see cref="Ack"/> for it.
/// At most <see cref="ConsumerActorOptions{TKey, TValue}.MaxUnacked"/> records are unacknowledged. An offset is committed only when all
/// records before it are acknowledged. Unacknowledged records are redelivered in order when the target sends <see cref="Ready"/>, when a
/// new actor replaces the target, and after a timeout.
/// </summary>
/// <remarks>One second after a fatal <see cref="BrokerException"/>, the actor throws it to its supervisor; after a restart it resumes at
/// the committed offsets. When it stops, it commits the acknowledged records and leaves its group.</remarks>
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

        // Validate here, because an exception in the actor's constructor would only be logged.
        foreach (var topic in options.Topics)
        {
            TopicNameRule.Require(topic);
        }

        _ = ConsumerSettings.Read(client.System.Settings.Config, client.Settings.ClientId, options.Consumer);
        _ = (options.Consumer.KeyDeserializer ?? Deserializers.Default<TKey>(), options.Consumer.ValueDeserializer
            ?? Deserializers.Default<TValue>());
        var ids = new DeliveryIds();
        return Akka.Actor.Props.Create(() => new DeliveryActor<TKey, TValue>(client, options, ids));
    }
}
