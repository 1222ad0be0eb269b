using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>A message from one replica of a partition to another.</summary>
/// <param name="LogStart">Where the sender's local log begins; of use with an <see cref="AppendRequest"/>.</param>
/// <param name="Records">Batches of an <see cref="AppendRequest"/>, null with everything else: about a megabyte, or one batch of any size that a topic allows.
/// Whoever has the mail disposes them.</param>
internal sealed record ReplicaMail(Guid TopicId, int Partition, long LogStart, RaftMessage Message, BatchLease? Records)
{
    /// <summary>In which it was sent, as this node sees it. Mail of another one than the present one is dropped.</summary>
    public PeerSession Session { get; init; }

    /// <summary>With an <see cref="AppendRequest"/>, all replicas of the group have compacted their logs up to this offset; with everything else, the sender has. 0 where
    /// nothing is compacted.</summary>
    public long CleanedTo { get; init; }

    /// <summary>With a leader's requests in a tiered partition: the state of the remote tier.</summary>
    public byte[]? RemoteRoot { get; init; }

    /// <summary>With an <see cref="InstallRequest"/> in a tiered partition: the producer state before its start.</summary>
    public byte[]? Producers { get; init; }
}
