using ActorBroker.Messages.Configuration;

namespace ActorBroker.Storage;

/// <summary>broker.clock, which reference.conf documents.</summary>
internal sealed record ClockSettings(TimeSpan SkewMax, TimeSpan JumpDelay)
{
    public static ClockSettings Read(SettingsReader at) => new(
        at.Duration("skew-max", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
        at.Duration("jump-delay", TimeSpan.Zero, TimeSpan.FromDays(365)));
}
