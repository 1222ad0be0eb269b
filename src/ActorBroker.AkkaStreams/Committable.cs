using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>A record, with the offset to commit after processing it.</summary>
public sealed record Committable<TKey, TValue>(ConsumeResult<TKey, TValue> Record, CommittableOffset Offset) : ICommittable;

/// <summary>Lets a stage find the offset in an element of any key and value type.</summary>
internal interface ICommittable
{
    CommittableOffset Offset { get; }
}
