using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Tools request their authorized operations (KIP-430), and some read the field without checking that it is set.</summary>
public sealed class AuthorizedOperationsTests
{
    private const int Unknown = int.MinValue;

    [Fact]
    public async Task Authorized_operations_include_everything_when_requested()
    {
        await using var node = await BrokerNode.StartAsync();
        using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await client.FindCoordinatorAsync();

        var silent = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 8);
        Assert.Equal((Unknown, Unknown), (silent.ClusterAuthorizedOperations, silent.Topics[0].TopicAuthorizedOperations));

        var metadata = await client.AskAsync<MetadataResponse>(
            new MetadataRequest { Topics = null, IncludeClusterAuthorizedOperations = true, IncludeTopicAuthorizedOperations = true }, 8);
        var cluster = await client.AskAsync<DescribeClusterResponse>(
            new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true, EndpointType = 1 }, 1);
        var group = await client.AskAsync<DescribeGroupsResponse>(
            new DescribeGroupsRequest { Groups = ["g"], IncludeAuthorizedOperations = true }, 5);
        var topic = await client.AskAsync<DescribeTopicPartitionsResponse>(
            new DescribeTopicPartitionsRequest { Topics = [new() { Name = "t" }] }, 0);

        Assert.Equal(
            (0x1FA0, 0x0DF8),
            (metadata.ClusterAuthorizedOperations, metadata.Topics.Single(each => each.Name == "t").TopicAuthorizedOperations));
        Assert.Equal(
            (0x1FA0, 0x0D48, 0x0DF8),
            (cluster.ClusterAuthorizedOperations, group.Groups[0].AuthorizedOperations, topic.Topics[0].TopicAuthorizedOperations));
    }
}
