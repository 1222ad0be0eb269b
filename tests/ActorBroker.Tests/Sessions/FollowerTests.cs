using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using Akka.TestKit;

namespace ActorBroker.Tests.Sessions;

/// <summary>This node follows t-0, which node 2 leads in epoch 4. Requests for the leader are redirected without reaching the
/// replica.</summary>
public sealed class FollowerTests : KafkaKit
{
    private readonly TestProbe _replica;

    public FollowerTests()
    {
        _replica = Topic("t");
        Change(
            "t", 0,
            partition => partition with { Replicas = [new NodeId(2), new NodeId(1)], Leader = new NodeId(2), Epoch = new LeaderEpoch(4) });
        Reroute("t", route => route with { Role = PartitionRole.Follower, Epoch = new LeaderEpoch(4) });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_producer_is_sent_to_the_leader_whatever_the_followers_disk_does(bool hasDiskFailed)
    {
        if (hasDiskFailed)
        {
            FailPartition("t");
        }

        var response = await AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, KafkaRequests.Batch("a")), 11);

        var partition = response.Responses[0].PartitionResponses[0];
        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, 2, 4),
            (Error(partition.ErrorCode), partition.CurrentLeader!.LeaderId, partition.CurrentLeader.LeaderEpoch));
        Assert.Equal(2, Assert.Single(response.NodeEndpoints).NodeId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consumer_is_sent_to_the_leader_whatever_the_followers_disk_does(bool hasDiskFailed)
    {
        if (hasDiskFailed)
        {
            FailPartition("t");
        }

        var request = KafkaRequests.Fetch("t", 0, 0);
        request.Topics[0].TopicId = Image.Topic("t")!.Id;

        var response = await AskAsync<FetchResponse>(request, 17);

        var partition = response.Responses[0].Partitions[0];
        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, 2, 4),
            (Error(partition.ErrorCode), partition.CurrentLeader!.LeaderId, partition.CurrentLeader.LeaderEpoch));
        Assert.Equal(2, Assert.Single(response.NodeEndpoints).NodeId);
    }

    [Fact]
    public async Task Clients_are_sent_to_a_new_leader_before_the_metadata_knows_it()
    {
        Change("t", 0, partition => partition with { Leader = new NodeId(1) });
        Reroute("t", route => route with { Epoch = new LeaderEpoch(5), Followed = new NodeId(2) });

        var metadata = await AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "t" }] }, 12);
        var response = await AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, KafkaRequests.Batch("a")), 11);

        var partition = metadata.Topics[0].Partitions[0];
        Assert.Equal((2, 5), (partition.LeaderId, partition.LeaderEpoch));
        Assert.Equal(2, response.Responses[0].PartitionResponses[0].CurrentLeader!.LeaderId);
    }

    [Fact]
    public async Task Offset_lookups_and_record_deletion_are_rejected()
    {
        var offsets = await AskAsync<ListOffsetsResponse>(
            new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }] }, 5);
        var epochs = await AskAsync<OffsetForLeaderEpochResponse>(
            new OffsetForLeaderEpochRequest { Topics = [new() { Topic = "t", Partitions = [new()] }] }, 4);
        var deleted = await AskAsync<DeleteRecordsResponse>(
            new DeleteRecordsRequest { Topics = [new() { Name = "t", Partitions = [new()] }] }, 2);

        short[] errors =
        [
            offsets.Topics[0].Partitions[0].ErrorCode, epochs.Topics[0].Partitions[0].ErrorCode, deleted.Topics[0].Partitions[0].ErrorCode,
        ];
        Assert.All(errors, error => Assert.Equal(ErrorCode.NotLeaderOrFollower, Error(error)));
    }

    [Theory]
    [InlineData("here", true, true)]
    [InlineData("there", true, false)]
    [InlineData("here", false, false)]
    public async Task A_consumer_in_its_rack_is_served_while_it_keeps_up(string rack, bool isInSync, bool isServed)
    {
        Image = Image with { Nodes = Image.Nodes.SetItem(new NodeId(1), Image.Nodes[new NodeId(1)] with { Rack = "here" }) };
        Change("t", 0, partition => partition with { OutOfSync = isInSync ? null : [new NodeId(1)] });
        Reroute("t", route => route with { Followed = new NodeId(2) });
        var request = KafkaRequests.Fetch("t", 0, 7);
        request.RackId = rack;

        var response = AskAsync<FetchResponse>(request, 11);
        if (isServed)
        {
            var fetch = _replica.ExpectMsg<Fetch>();

            Assert.Equal(new NodeId(1), fetch.ReadReplica);
            _replica.Reply(new Fetched(fetch.Id, null, new Offset(7), new Offset(7), Offset.Zero));
        }

        Assert.Equal(
            isServed ? ErrorCode.None : ErrorCode.NotLeaderOrFollower, Error((await response).Responses[0].Partitions[0].ErrorCode));
    }

    [Fact]
    public async Task A_consumer_is_sent_to_its_rack_once_and_served_if_it_comes_back()
    {
        Reroute("t", route => route with { Role = PartitionRole.Leader });
        Change("t", 0, partition => partition with { Leader = new NodeId(1) });
        var consumer = Connect();
        var request = KafkaRequests.Fetch("t", 0, 7, maxWaitMs: 30_000);
        request.RackId = "rack-2";

        var first = consumer.AskAsync<FetchResponse>(request, 11);
        var fetch = _replica.ExpectMsg<Fetch>();
        _replica.Reply(new Fetched(fetch.Id, null, new Offset(7), new Offset(9), Offset.Zero) { ReadAt = fetch.ReadReplica });
        var sent = (await first).Responses[0].Partitions[0];
        var second = consumer.AskAsync<FetchResponse>(request, 11);
        var again = _replica.ExpectMsg<Fetch>();
        _replica.Reply(new Fetched(again.Id, null, new Offset(7), new Offset(9), Offset.Zero));

        Assert.Equal((2, 9), (sent.PreferredReadReplica, sent.HighWatermark));
        Assert.Equal(NodeId.None, again.Near);
        Assert.Equal(-1, (await second).Responses[0].Partitions[0].PreferredReadReplica);
    }

    protected override void AfterAll()
    {
        ExpectNothing(_replica);
        base.AfterAll();
    }
}
