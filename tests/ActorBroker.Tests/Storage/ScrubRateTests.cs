using ActorBroker.Messages.Configuration;
using ActorBroker.Scrubbing;

namespace ActorBroker.Tests.Storage;

public sealed class ScrubRateTests
{
    private const long LargeNodeBytes = 50L * 1024 * ByteSizes.GiB;

    [Fact]
    public void The_default_rate_lets_a_large_node_finish_within_the_interval()
    {
        var settings = Read();

        Assert.InRange(LargeNodeBytes / settings.RateFor(LargeNodeBytes), 1, settings.Interval!.Value.TotalSeconds);
        Assert.Equal(16 * ByteSizes.MiB, settings.RateFor(ByteSizes.GiB));
    }

    [Fact]
    public void A_rate_that_is_set_is_kept() => Assert.Equal(ByteSizes.MiB, Read("broker.storage.scrub-rate=1m").RateFor(LargeNodeBytes));

    private static ScrubSettings Read(params string[] settings) =>
        ScrubSettings.Read(new SettingsReader(NodeConfig.Build(new() { Set = settings }), "broker.storage"));
}
