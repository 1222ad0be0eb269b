using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>A replica that waits for disk space.</summary>
/// <param name="Node">The node on which it comes closest to fitting.</param>
internal readonly record struct SpaceWait(long Bytes, NodeId Node, long RoomBytes)
{
    /// <summary>It names no topic, because every user who may describe the cluster can read it.</summary>
    /// <returns>Null if nothing waits.</returns>
    public static string? Describe(IReadOnlyCollection<SpaceWait> waits) => waits.Count switch
    {
        0 => null,
        1 => $"1 replica waits for disk space: it {waits.First()}",
        _ => $"{waits.Count} replicas wait for disk space: the smallest {waits.MinBy(wait => wait.Bytes)}",
    };

    public override string ToString() => $"needs {MessageFormat.Size(Bytes)}, and node {Node} has room for {MessageFormat.Size(RoomBytes)}";
}
