using ActorBroker.Cluster;
using ActorBroker.Holds;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Holds;

public sealed class ConnectorTopicsTests
{
    private static readonly TopicImage Descriptions = new(Guid.AllBitsSet, "__connect.main.descriptions", false, [], []);

    [Theory]
    [InlineData(3, false, false)]
    [InlineData(3, true, true)]
    [InlineData(1, false, true)]
    public void Nodes_ask_each_other_for_the_sinks_only_after_the_finalization(int nodes, bool isFinalized, bool readsSinks)
    {
        var image = ImageOf(nodes, isFinalized ? BrokerRelease.Current : BrokerRelease.Previous);

        Assert.Equal((readsSinks, readsSinks), (ConnectorTopics.IdsIn(image).Any(), ConnectorTopics.DescriptionsIn(image).Any()));
    }

    [Fact]
    public void Until_a_node_has_read_the_sinks_all_topics_wait_except_the_cluster_s_own()
    {
        var published = new PublishedImage();
        var holds = ConnectorTopics.BeforeFirstReading(published);
        Assert.False(Waits("orders"));

        published.Publish(ImageOf(3, BrokerRelease.Current));

        Assert.Equal((true, false, false), (Waits("orders"), Waits(TopicNames.ConsumerOffsets), Waits(Descriptions.Name)));

        bool Waits(string topic) => holds.FirstUnread(new(topic, 0), Guid.Empty).Value == 0;
    }

    private static ClusterImage ImageOf(int nodes, BrokerRelease release) => ClusterImage.Empty with
    {
        Version = 1,
        ClusterVersion = release.Version,
        Nodes = [.. Enumerable.Range(1, nodes).Select(id => KeyValuePair.Create(new NodeId(id), new NodeImage(new(id), "host", id, null)))],
        Topics = ClusterImage.Empty.Topics.Add(Descriptions.Name, Descriptions),
        TopicsById = ClusterImage.Empty.TopicsById.Add(Descriptions.Id, Descriptions),
    };
}
