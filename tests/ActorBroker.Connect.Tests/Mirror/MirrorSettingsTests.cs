using ActorBroker.Connect.Mirror;

namespace ActorBroker.Connect.Tests.Mirror;

public sealed class MirrorSettingsTests
{
    [Theory]
    [InlineData("filter=total > 1"), InlineData("route=by-{field:country}"), InlineData("routes.orders=by-{field:country}")]
    public void Transforms_that_select_records_are_refused(string setting) => Assert.Contains(
        "whole partitions",
        Assert.Throws<ConnectorException>(() => new MirrorSettings(Batches.Context(".", "from=unused:1", setting))).Message,
        StringComparison.Ordinal);
}
