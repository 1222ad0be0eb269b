using ActorBroker.Log;
using ActorBroker.Partitions;

namespace ActorBroker.Coordination;

/// <summary>The result of a write to a coordinator's partition.</summary>
/// <param name="At">The offset of its first record. With <see cref="Offset.None"/> the write must not be acknowledged, although it may
/// still commit.</param>
/// <param name="Error">The append error; null on success, or if the write was abandoned.</param>
internal readonly record struct StateWritten(Offset At, AppendError? Error = null)
{
    public bool IsStored => At != Offset.None;

    /// <summary>The log already had this transaction marker or a later one, and did not append it.</summary>
    public bool IsDuplicate { get; init; }
}
