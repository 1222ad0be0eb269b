using ActorBroker.Client.Sharing;
using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>A record that this consumer has acquired. The first call of Accept, Release or Reject counts.</summary>
/// <remarks>Thread-safe. Acknowledgements are sent in the background, within about 200 ms;
/// <see cref="ShareConsumer{TKey, TValue}.CommitAsync"/> sends them at once and waits for them.</remarks>
public sealed class ShareRecord<TKey, TValue> : INoSerializationVerificationNeeded
{
    internal ShareRecord(ConsumeResult<TKey, TValue> record, int deliveryCount, RecordLock held) =>
        (Record, DeliveryCount, Lock) = (record, deliveryCount, held);

    /// <summary>The record, with its topic, partition, offset, timestamp and headers.</summary>
    public ConsumeResult<TKey, TValue> Record { get; }

    /// <summary><c>default</c> where the record has no key.</summary>
    public TKey Key => Record.Key;

    /// <summary><c>default</c> where the record has no value.</summary>
    public TValue Value => Record.Value;

    /// <summary>1 on the first delivery.</summary>
    public int DeliveryCount { get; }

    /// <summary>The lock is known to have expired, or ended with its leader or connection. The record may be delivered again.</summary>
    public bool IsLockLost => Lock.IsLost;

    internal RecordLock Lock { get; }

    /// <summary>The bytes of a record that is not deserialized yet, because its deserializer may have to wait.</summary>
    internal RawRecord? Raw { get; init; }

    /// <summary>The record is processed, and is not delivered again.</summary>
    public void Accept() => Lock.Acknowledge(AcknowledgeType.Accept);

    /// <summary>The record is delivered again after the group's back-off, or dead-lettered at the delivery limit.</summary>
    public void Release() => Lock.Acknowledge(AcknowledgeType.Release);

    /// <summary>The record cannot be processed. It goes to the group's dead-letter topic.</summary>
    public void Reject() => Lock.Acknowledge(AcknowledgeType.Reject);

    /// <summary>Releases a record that the application has not seen, so that this delivery does not count as a failed attempt.</summary>
    internal void ReleaseUnread() => Lock.Acknowledge(AcknowledgeType.Unread);
}
