using ActorBroker.Messages.Configuration;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>broker.partition.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="OpeningMax">The limit of partitions that open or delete their files at once.</param>
/// <param name="IdleTimeout">A partition that is idle for this long is passivated; null disables passivation.</param>
/// <param name="ActiveMax">Above this many active partitions, idle ones are passivated sooner.</param>
internal sealed record PartitionSettings(
    int AppendsPendingMax,
    int WriteBytesMax,
    int ParkedFetchesMax,
    int OpeningMax,
    TimeSpan? IdleTimeout,
    int ActiveMax)
{
    /// <summary>broker.raft.*</summary>
    internal RaftTiming Timing { get; init; } = RaftTiming.Default;

    /// <summary>Concurrent uploads to the object store.</summary>
    internal int UploadsMax { get; init; } = 4;

    /// <summary>A replicated topic with at most this many partitions is activated when it is created.</summary>
    internal int PreparedMax { get; init; }

    internal long KeyIndexBytes { get; init; } = KeyIndexMemory.BytesDefault;

    public static PartitionSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return new PartitionSettings(
            AppendsPendingMax: at.Count("appends-pending-max", min: 1, max: 1_000_000),
            WriteBytesMax: (int)at.Bytes("write-bytes-max", min: 4 * ByteSizes.KiB, max: 256 * ByteSizes.MiB),
            ParkedFetchesMax: at.Count("parked-fetches-max", min: 1, max: 1_000_000),
            OpeningMax: at.Count("opening-max", min: 1, max: 100_000),
            IdleTimeout: at.Text("idle-timeout") is "off" or "false" or "infinite"
                ? null
                : at.Duration("idle-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)),
            ActiveMax: at.Count("active-max", min: 1, max: 1_000_000))
        {
            PreparedMax = at.Count("prepared-max", min: 0, max: 10_000),
            UploadsMax = at.Count("uploads-max", min: 1, max: 256),
            KeyIndexBytes = at.Bytes("key-index-memory", min: KeyIndexMemory.BytesMin, max: long.MaxValue),
        };
    }
}
