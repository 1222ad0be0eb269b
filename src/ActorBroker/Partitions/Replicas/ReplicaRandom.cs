using ActorBroker.Messages;
using ActorBroker.Storage;

namespace ActorBroker.Partitions.Replicas;

/// <summary>The random source of election timeouts and skipped epochs. Its seed differs between the replicas of a group, and between a
/// node's processes: a restored replica must not skip to the epoch that it has chosen before.</summary>
internal static class ReplicaRandom
{
    public static Random Of(PartitionContext context) =>
#pragma warning disable RS0030 // seeded by the replica's name and its process
        new(BitConverter.ToInt32(context.TopicId.ToByteArray()) ^ (context.Name.Partition * 7919) ^ (context.Node.Value * 104_729)
            ^ ProcessOf(context.Storage));

    /// <summary>For all the passivated replicas of a node.</summary>
    public static Random Of(NodeId node, NodeStorage storage) => new(node.Value ^ ProcessOf(storage));
#pragma warning restore RS0030

    private static int ProcessOf(NodeStorage storage) => storage.Start?.Process ?? 0;
}
