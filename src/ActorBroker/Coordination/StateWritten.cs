using ActorBroker.Log;
using ActorBroker.Partitions;

namespace ActorBroker.Coordination;

/// <summary>What became of a write to a coordinator's partition.</summary>
/// <param name="At">Offset of its first record; <see cref="Offset.None"/>: nobody may be told that it is stored, though it may be.</param>
/// <param name="Error">Why not; null: the term is over, or it is stored.</param>
internal readonly record struct StateWritten(Offset At, AppendError? Error = null)
{
    public bool IsStored => At != Offset.None;

    /// <summary>The log already had this transaction marker or a later one, and did not append it.</summary>
    public bool IsDuplicate { get; init; }
}
