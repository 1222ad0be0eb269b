using ActorBroker.Cluster;

namespace ActorBroker.Tests.Controller;

public sealed class AgreedSettingsTests
{
    [Theory]
    [InlineData("retention.ms", "9000|10000|9000", "retention.ms=10000")]
    [InlineData("retention.bytes", "5|-1", "retention.bytes=-1")]
    [InlineData("cleanup.policy", "delete|compact,delete", "cleanup.policy=delete")]
    [InlineData("cleanup.policy", "delete|compact", "cleanup.policy=")]
    [InlineData("remote.storage.enable", "true|false", "remote.log.delete.on.disable=false")]
    [InlineData("retention.ms", "7|7", "")]
    public void The_value_that_keeps_more_applies_until_the_other_nodes_are_removed(string name, string values, string expected)
    {
        var declared = values.Split('|').Select((value, node) => new NodeSettingsDeclared(node, new() { [name] = value }));
        var bytes = new MetadataSnapshot(0, [], MetadataState.Empty.Apply(declared, 0).ToSnapshot()).ToBytes();
        var state = MetadataState.From(MetadataSnapshot.Read(bytes, "snapshot").State, 0);

        Assert.Equal(expected, string.Concat(state.Image.SharedDefaults.Select(each => $"{each.Key}={each.Value}")));
        Assert.Equal(expected.Length > 0 ? [name] : [], state.Image.Agreed.Descriptions.Keys);
        Assert.Empty(state.Apply(new NodeRemoved(1)).Image.SharedDefaults);
    }
}
