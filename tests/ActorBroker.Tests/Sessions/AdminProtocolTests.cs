using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Sessions;

/// <summary>Fields of the topic and cluster admin requests.</summary>
public sealed class AdminProtocolTests : KafkaKit
{
    [Fact]
    public async Task DescribeQuorum_v2_has_the_voters_endpoints_and_the_replication_times()
    {
        var request = new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] };
        var asked = AskAsync<DescribeQuorumResponse>(request, 2);
        var voter = new QuorumReplica(new NodeId(1), 40) { SinceResponse = TimeSpan.Zero, SinceCaughtUp = TimeSpan.FromSeconds(3) };
        var reply = new QuorumDescribed(Controller.ExpectMsg<DescribeQuorum>().Id, voter.Node, 7, 40, [voter], [new(new NodeId(3), 5)]);
        var link = new ControllerSerializer(null!) { IsForLinks = true };
        Controller.Reply(((CommandResponded)link.FromBinary(link.ToBinary(new CommandResponded(1, 1, reply)), "answered")).Reply);

        var response = await asked;
        var partition = response.Topics[0].Partitions[0];
        Assert.Equal(3000, partition.CurrentVoters[0].LastFetchTimestamp - partition.CurrentVoters[0].LastCaughtUpTimestamp);
        Assert.Equal(-1, partition.Observers[0].LastFetchTimestamp);
        Assert.Equal(Image.Nodes[voter.Node].Port, Assert.Single(response.Nodes).Listeners[0].Port);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(4, 4)]
    public async Task ApiVersions_has_the_features_of_Kafka_4(short version, int supported)
    {
        var request = new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" };
        var response = await AskAsync<ApiVersionsResponse>(request, version);

        Assert.Equal(
            ["transaction.version=2", "group.version=1", "share.version=2", "metadata.version=25"],
            response.FinalizedFeatures.Select(feature => $"{feature.Name}={feature.MaxVersionLevel}"));
        Assert.Equal(supported, response.SupportedFeatures.Count);
    }

    [Fact]
    public async Task Adding_replica_is_described_as_a_replica_outside_the_ISR()
    {
        Topic("t");
        var topic = Image.Topic("t")!;

        Image = Image.With(topic with { Partitions = [topic.Partitions[0] with { Move = new PartitionMove(1, new(1), new(2)) }] });

        var partition = (await AskAsync<DescribeTopicPartitionsResponse>(new DescribeTopicPartitionsRequest(), 0)).Topics[0].Partitions[0];

        Assert.Equal([1, 2], partition.ReplicaNodes);
        Assert.Equal([1], partition.IsrNodes);
    }

    [Fact]
    public async Task DeleteTopics_by_id_sends_one_command_that_carries_the_id()
    {
        Topic("t");
        var id = Image.Topic("t")!.Id;
        var request = new DeleteTopicsRequest { Topics = [new() { Name = null, TopicId = id }, new() { Name = null, TopicId = id }] };
        var asked = AskAsync<DeleteTopicsResponse>(request, 6);
        var command = Controller.ExpectMsg<DeleteTopic>();
        Assert.Equal(id, command.TopicId);
        Controller.Reply(new ControllerRefused(command.Id, ControllerError.UnknownTopic, "deleted meanwhile"));

        Assert.Equal([ErrorCode.UnknownTopicId], (await asked).Responses.Select(each => Error(each.ErrorCode)));
    }

    [Fact]
    public async Task CreatePartitions_refuses_a_topic_that_is_named_twice()
    {
        var request = new CreatePartitionsRequest { Topics = [new() { Name = "t", Count = 2 }, new() { Name = "t", Count = 3 }] };
        var response = await AskAsync<CreatePartitionsResponse>(request, 3);

        Assert.Equal(ErrorCode.InvalidRequest, Error(Assert.Single(response.Results).ErrorCode));
        ExpectNothing(Controller);
    }
}
