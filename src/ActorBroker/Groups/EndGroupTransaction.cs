using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Groups;

/// <summary>Command: end a producer's transaction in a partition of <c>__consumer_offsets</c>, applying or discarding its offsets. The
/// replies are those of <see cref="EndTransaction"/>.</summary>
/// <param name="Marker">The transaction marker.</param>
internal sealed record EndGroupTransaction(RequestId Id, int Partition, long ProducerId, bool IsCommitted, ReadOnlyMemory<byte> Marker)
{
    public AppendRefused Refusal => new(Id, AppendError.NotLeader, Offset.None);
}
