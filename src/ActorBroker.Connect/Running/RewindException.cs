using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Thrown by a sink whose target has lost its last writes, to get a partition's records again from an earlier offset.</summary>
/// <param name="note">An entry of the sink's state that is set to the offset too.</param>
internal sealed class RewindException(TopicPartition partition, long offset, StateEntry<long?> note)
    : Exception($"the target lacks the records of {partition} from offset {offset} on")
{
    public TopicPartition Partition => partition;

    public long Offset => offset;

    public StateEntry<long?> Note => note;
}
