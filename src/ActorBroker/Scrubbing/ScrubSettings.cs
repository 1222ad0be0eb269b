using ActorBroker.Messages.Configuration;

namespace ActorBroker.Scrubbing;

/// <summary>broker.storage.scrub-* – documented in reference.conf, where the defaults are.</summary>
/// <param name="Interval">From the start of one background pass to the next; null if there are none.</param>
internal sealed record ScrubSettings(TimeSpan? Interval, long BytesPerSecond)
{
    public const long RateMin = 64 * ByteSizes.KiB, RateMax = 100L * ByteSizes.GiB;

    private const long AutomaticRateMin = 16 * ByteSizes.MiB;

    /// <summary>The part of the interval that an automatic rate plans for. The rest is for restarts, and for data that comes meanwhile.
    /// </summary>
    private const double PlannedShare = 0.75;

    /// <summary>Whether <see cref="BytesPerSecond"/> is only the lowest rate.</summary>
    public bool IsRateAutomatic { get; init; }

    public static ScrubSettings Read(SettingsReader at)
    {
        TimeSpan? interval = at.Text("scrub-interval") is "off" or "false" or "infinite"
            ? null
            : at.Duration("scrub-interval", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3650));
        return at.Text("scrub-rate") == "auto"
            ? new(interval, AutomaticRateMin) { IsRateAutomatic = true }
            : new(interval, at.Bytes("scrub-rate", RateMin, RateMax));
    }

    /// <summary>The bytes per second of a background pass over this many bytes.</summary>
    public long RateFor(long bytes) => IsRateAutomatic && Interval is { } interval
        ? Math.Max(BytesPerSecond, (long)(bytes / (interval.TotalSeconds * PlannedShare)))
        : BytesPerSecond;
}
