using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages.Configuration;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Configuration;

/// <summary>How the flush settings of a node, the cluster and a topic combine.</summary>
public sealed class FlushSettingTests
{
    [Theory]
    [InlineData("", "", "", "before-ack", false)]
    [InlineData("", "", "flush.ms=1000", "before-ack", true)]
    [InlineData("", "", "flush.messages=10000", "before-ack", false)]
    [InlineData("", "", "flush.ms=9223372036854775807 flush.messages=9223372036854775807", "before-ack", false)]
    [InlineData("", "", "flush.policy=os", "os", false)]
    [InlineData("", "", "flush.policy=interval", "interval", true)]
    [InlineData("", "", "flush.policy=os flush.ms=1000", "os", true)]
    [InlineData("os", "", "", "os", false)]
    [InlineData("os", "", "flush.ms=1000", "interval", true)]
    [InlineData("os", "", "flush.messages=1", "before-ack", false)]
    [InlineData("", "flush.policy=os", "", "os", false)]
    [InlineData("", "flush.policy=os", "flush.ms=1000", "os", true)]
    [InlineData("", "flush.policy=os", "flush.ms=0", "before-ack", false)]
    [InlineData("", "flush.policy=os", "flush.messages=1", "before-ack", false)]
    public void Kafkas_settings_only_add_flushes(string node, string cluster, string topic, string policy, bool flushesOnTimer)
    {
        var image = ClusterImage.Empty with { TopicDefaults = Parse(cluster) };
        var created = new TopicCreated(Guid.AllBitsSet, "orders", false, [[1]], Parse(topic).ToDictionary());

        var settings = DefaultsOf(node).With(image.ConfigsOf(MetadataState.ImageOf(created)));

        Assert.Equal((policy, flushesOnTimer), (Choices.Name(settings.FlushPolicy), settings.FlushesOnTimer));
    }

    /// <summary>Tools that know only Kafka's names copy these two, defaults included.</summary>
    [Theory]
    [InlineData("", "os")]
    [InlineData("os", "")]
    [InlineData("", "")]
    public void Copying_the_described_defaults_changes_nothing(string from, string to)
    {
        var copied = ((string[])["flush.ms", "flush.messages"])
            .ToImmutableDictionary(name => name, name => TopicSetting.All[name].Show(DefaultsOf(from)));
        var target = DefaultsOf(to);

        Assert.Equal(target, target.With(copied));
    }

    private static TopicSettings DefaultsOf(string policy) =>
        BrokerSettings.Read(NodeConfig.Build(new() { Set = policy == "" ? [] : [$"broker.log.flush-policy={policy}"] })).TopicDefaults;

    private static ImmutableDictionary<string, string> Parse(string settings) =>
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(each => each.Split('='))
            .ToImmutableDictionary(parts => parts[0], parts => parts[1]);
}
