namespace ActorBroker;

/// <summary>The disk space that a replica takes, for every decision about what fits on a node or would free it.</summary>
internal static class ReplicaSpace
{
    /// <summary>What a replica takes without any record: a block of 4 KiB each for its directory, the file that names its topic, a
    /// checkpoint and the note of its end.</summary>
    public const long OverheadBytes = 16 * ByteSizes.KiB;

    /// <param name="recordBytes">The size of its segments.</param>
    public static long Of(long recordBytes) => recordBytes + OverheadBytes;
}
