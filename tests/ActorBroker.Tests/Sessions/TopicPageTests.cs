using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>DescribeTopicPartitions, by which the Java client's tools describe topics, and UpdateFeatures.</summary>
public sealed class TopicPageTests
{
    [Fact]
    public async Task Pages_list_every_partition_exactly_once()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("b", partitions: 5);
        await client.CreateTopicAsync("a", partitions: 2);
        await client.CreateTopicAsync("c");

        for (var limit = 1; limit < 10; limit++)
        {
            var request = new DescribeTopicPartitionsRequest { ResponsePartitionLimit = limit };
            List<string> seen = [];
            do
            {
                var page = await client.AskAsync<DescribeTopicPartitionsResponse>(request, 0);
                var partitions = page.Topics.SelectMany(
                    topic => topic.Partitions.Select(partition => $"{topic.Name}-{partition.PartitionIndex}")).ToArray();
                Assert.InRange(partitions.Length, 1, limit);
                seen.AddRange(partitions);
                request.Cursor = page.NextCursor is { } next
                    ? new() { TopicName = next.TopicName, PartitionIndex = next.PartitionIndex }
                    : null;
            }
            while (request.Cursor is not null);
            Assert.Equal(["a-0", "a-1", "b-0", "b-1", "b-2", "b-3", "b-4", "c-0"], seen);
        }
    }

    [Fact]
    public async Task Page_matches_Metadata_and_reports_unknown_topics()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("orders");

        var request =
            new DescribeTopicPartitionsRequest
            {
                Topics = [new() { Name = "orders" }, new() { Name = "no/topic" }, new() { Name = "missing" }, new() { Name = "orders" }],
            };
        var page = await client.AskAsync<DescribeTopicPartitionsResponse>(request, 0);

        Assert.Equal(
            [("missing", ErrorCode.UnknownTopicOrPartition), ("no/topic", ErrorCode.InvalidTopicException), ("orders", ErrorCode.None)],
            page.Topics.Select(topic => (topic.Name, (ErrorCode)topic.ErrorCode)));
        var partition = Assert.Single(page.Topics[2].Partitions);
        Assert.Equal((node.NodeId, 1, node.NodeId), (partition.LeaderId, partition.LeaderEpoch, Assert.Single(partition.IsrNodes)));
        Assert.Empty(partition.EligibleLeaderReplicas!);
        Assert.Null(page.NextCursor);
    }

    /// <summary>Topics come and go between two pages.</summary>
    [Theory]
    [InlineData("b", 7, "c-0")]
    [InlineData("aa", 3, "b-0 c-0")]
    [InlineData("d", 0, "")]
    public async Task Cursor_at_a_missing_topic_or_partition_continues_after_it(string topic, int partition, string expected)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        foreach (var name in new[] { "a", "b", "c" }) await client.CreateTopicAsync(name);

        var page = await client.AskAsync<DescribeTopicPartitionsResponse>(
            new DescribeTopicPartitionsRequest { Cursor = new() { TopicName = topic, PartitionIndex = partition } }, 0);

        Assert.Equal(
            expected,
            string.Join(' ', page.Topics.SelectMany(each => each.Partitions.Select(found => $"{each.Name}-{found.PartitionIndex}"))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Only_the_announced_feature_levels_are_accepted(short version)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var request = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "group.version", MaxVersionLevel = 1 }] };
        var removed = await client.AskAsync<UpdateFeaturesResponse>(request, version);
        Assert.Equal((0, null), (removed.ErrorCode, removed.ErrorMessage));

        request.FeatureUpdates.Add(new() { Feature = "streams.version", MaxVersionLevel = 1 });
        var refused = await client.AskAsync<UpdateFeaturesResponse>(request, version);

        var (error, message) = version < 2
            ? (refused.Results[1].ErrorCode, refused.Results[1].ErrorMessage)
            : (refused.ErrorCode, refused.ErrorMessage);
        Assert.Equal(ErrorCode.InvalidUpdateVersion, (ErrorCode)error);
        Assert.Equal(error, refused.ErrorCode);
        Assert.Contains("no feature streams.version", message, StringComparison.Ordinal);
    }
}
