using ActorBroker.Messages.Configuration;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>The broker.cluster.balance-* settings of balancing by load, documented in reference.conf.</summary>
internal sealed record LoadSettings(TimeSpan Window, long TrafficMin, long DiskMin)
{
    /// <summary>The number of measurements and reports in a window.</summary>
    public const int Samples = 12;

    public static readonly LoadSettings Default = new(TimeSpan.FromMinutes(2), 2 * ByteSizes.MiB, 10L * ByteSizes.GiB);

    public TimeSpan Interval => Window / Samples;

    /// <summary>A report is stale when three later ones have been missed.</summary>
    public TimeSpan ReportAgeMax => Interval * 3.5;

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static LoadSettings Read(SettingsReader at) => new(
        at.Duration("balance-window", TimeSpan.FromSeconds(6), TimeSpan.FromDays(1)),
        at.Bytes("balance-traffic-min", ByteSizes.KiB, long.MaxValue),
        at.Bytes("balance-disk-min", ByteSizes.KiB, long.MaxValue));
}
