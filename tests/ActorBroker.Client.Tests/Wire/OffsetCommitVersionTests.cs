using ActorBroker.Client.Wire;
using ActorBroker.Kafka;

namespace ActorBroker.Client.Tests.Wire;

public sealed class OffsetCommitVersionTests
{
    /// <summary>Kafka refuses an earlier version from a KIP-848 member, and version 10 needs topic IDs.</summary>
    [Theory]
    [InlineData(8, 8)]
    [InlineData(10, 9)]
    public void Commits_use_version_9_if_the_broker_has_it(short brokerMax, short chosen)
    {
        var versions = BrokerVersions.From(new() { ApiKeys = [new() { ApiKey = (short)ApiKey.OffsetCommit, MaxVersion = brokerMax }] });

        Assert.Equal(chosen, versions.Choose(ApiKey.OffsetCommit));
    }
}
