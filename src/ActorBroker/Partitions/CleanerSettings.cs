using ActorBroker.Messages.Configuration;

namespace ActorBroker.Partitions;

/// <summary>broker.storage.compaction-* – documented in reference.conf, where the defaults are.</summary>
/// <param name="BytesPerSecond">The limit of compaction's read rate.</param>
/// <param name="KeysMax">The capacity of compaction's key map.</param>
internal sealed record CleanerSettings(long BytesPerSecond, int KeysMax)
{
    private const int BytesPerKey = 32;

    public static CleanerSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return new CleanerSettings(
            BytesPerSecond: at.Bytes("compaction-rate", min: 64 * ByteSizes.KiB, max: 100L * ByteSizes.GiB),
            KeysMax: (int)(at.Bytes("compaction-memory", min: 64 * ByteSizes.KiB, max: 16L * ByteSizes.GiB) / BytesPerKey));
    }
}
