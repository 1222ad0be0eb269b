using ActorBroker.Messages.Configuration;

namespace ActorBroker.Storage;

/// <summary>broker.storage.free-* – documented in reference.conf, where the defaults are.</summary>
internal sealed record DiskSpaceSettings(long FreeBytesMin, int FreePercentMin, TimeSpan CheckInterval)
{
    /// <summary>False for a temporary data folder, which no node starts on again.</summary>
    internal bool KeepsReserve { get; init; } = true;

    public static DiskSpaceSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return new DiskSpaceSettings(
            at.Bytes("free-bytes-min", 0, long.MaxValue),
            at.Count("free-percent-min", 0, 100),
            at.Duration("free-check-interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)));
    }

    /// <summary>The free bytes below which producers are rejected.</summary>
    /// <param name="total">Size of the disk in bytes.</param>
    public long MarkOf(long total) => Math.Min(FreeBytesMin, (long)(total / 100.0 * FreePercentMin));

    /// <summary>The free bytes below which the trash is evicted.</summary>
    internal long EvictionMarkOf(long total) => Math.Max(2 * MarkOf(total), Math.Min(total / 20, ByteSizes.GiB));

    /// <summary>The size of each <see cref="DiskReserve"/>.</summary>
    internal long ReserveOf(long total) => KeepsReserve ? DiskReserve.SizeFor(MarkOf(total)) : 0;
}
