using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>Command from another node: write a record of its own to a partition that this one leads. It may be lost on its way.</summary>
/// <param name="From">That node.</param>
/// <param name="Correlation">Other than 0: it wants to hear <see cref="WrittenForNode"/>. Nodes of before there was such an answer never ask for it.</param>
internal sealed record WriteForNode(string Topic, int Partition, byte[] Value, int From = -1, long Correlation = 0) : INodeLetter;

/// <summary>Reply: the record of a <see cref="WriteForNode"/> is committed. It may be lost on its way, too.</summary>
internal sealed record WrittenForNode(string Topic, int Partition, long Offset, long Correlation) : INodeLetter;
