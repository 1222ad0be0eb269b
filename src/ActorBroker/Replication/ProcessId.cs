namespace ActorBroker.Replication;

/// <summary>A random number, never 0, that identifies one start of a node. The node registers with it, and it is the upper half of each
/// number that the node draws for a <see cref="PeerSession"/>. A leader thus knows which start of a follower has responded to it.</summary>
internal static class ProcessId
{
    public static int From(Guid random) => random.GetHashCode() is var id and not 0 ? id : 1;

    /// <param name="count">Different for each session of the process.</param>
    public static long SessionNumber(int process, uint count) => ((long)process << 32) | count;

    public static int Of(long sessionNumber) => (int)(sessionNumber >> 32);
}
