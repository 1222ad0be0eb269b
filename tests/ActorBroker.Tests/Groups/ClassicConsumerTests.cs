using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Groups;

/// <summary>What the coordinator does with the subscriptions and assignments of classic consumers.</summary>
public sealed class ClassicConsumerTests(GroupProtocolTests.SharedNode shared) : IClassFixture<GroupProtocolTests.SharedNode>
{
    private KafkaClient Client => shared.Client;

    [Theory]
    [InlineData("before-sync")]
    [InlineData("after-sync")]
    public async Task A_group_rebalances_once_when_its_missing_topic_appears(string name)
    {
        var joined = await JoinAsync(name, topic: name);
        if (name == "before-sync") await Client.CreateTopicAsync(name);
        Assert.Equal(ErrorCode.None, await SyncAsync(name, joined, topic: null));
        if (name == "after-sync")
        {
            Assert.Equal(ErrorCode.None, await HeartbeatAsync(name, joined));
            await Client.CreateTopicAsync(name);
        }

        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatAsync(name, joined));

        // An assignor may leave a topic unassigned on purpose.
        joined = await JoinAsync(name, topic: name, member: joined.MemberId);
        await SyncAsync(name, joined, topic: null);
        Assert.Equal(ErrorCode.None, await HeartbeatAsync(name, joined));
    }

    /// <summary>Kafka Streams does this with its repartition topics.</summary>
    [Fact]
    public async Task A_topic_that_the_leader_creates_and_assigns_causes_no_rebalance()
    {
        var joined = await JoinAsync("creator", topic: "created");
        await Client.CreateTopicAsync("created");
        await SyncAsync("creator", joined, topic: "created");

        Assert.Equal(ErrorCode.None, await HeartbeatAsync("creator", joined));
    }

    [Theory]
    [InlineData("custom", 1, ErrorCode.GroupIdNotFound)]
    [InlineData("plain", 0, ErrorCode.None)]
    [InlineData("sticky", 1, ErrorCode.None)]
    [InlineData("cooperative-sticky", 1, ErrorCode.None)]
    public async Task User_data_in_an_assignment_prevents_conversion_unless_the_assignor_is_sticky(string name, int bytes, ErrorCode error)
    {
        var joined = await JoinAsync(name, assignor: name);
        await SyncAsync(name, joined, userDataBytes: bytes);

        Assert.Equal(error, await ConsumerHeartbeatAsync(name, epoch: 0));
        Assert.Equal(error == ErrorCode.None ? "consumer" : "classic", await TypeAsync(name));
    }

    [Fact]
    public async Task A_mixed_group_refuses_a_sync_with_another_protocol_name()
    {
        await ConsumerHeartbeatAsync("misnamed", epoch: 0);
        var joined = await JoinAsync("misnamed");
        Assert.Equal(ErrorCode.None, await SyncAsync("misnamed", joined));

        joined.ProtocolName = "other";
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, await SyncAsync("misnamed", joined));
    }

    [Fact]
    public async Task A_mixed_group_is_classic_as_soon_as_its_last_upgraded_member_has_left()
    {
        await ConsumerHeartbeatAsync("downgraded", epoch: 0);
        await JoinAsync("downgraded");

        Assert.Equal(ErrorCode.None, await ConsumerHeartbeatAsync("downgraded", epoch: -1));

        Assert.Equal("classic", await TypeAsync("downgraded"));
    }

    private Task<JoinGroupResponse> JoinAsync(string group, string topic = "t", string assignor = "range", string member = "")
    {
        var request = new JoinGroupRequest { GroupId = group, MemberId = member, SessionTimeoutMs = 60_000, ProtocolType = "consumer" };
        request.Protocols.Add(new() { Name = assignor, Metadata = GroupStaticMemberTests.Subscription(1, topic) });
        return Client.AskAsync<JoinGroupResponse>(request, 3);
    }

    /// <param name="topic">The topic whose partition 0 the member assigns to itself, or null.</param>
    private async Task<ErrorCode> SyncAsync(string group, JoinGroupResponse joined, string? topic = "t", int userDataBytes = 0)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(0);
        new ConsumerProtocolAssignment
        {
            AssignedPartitions = topic is null ? [] : [new() { Topic = topic, Partitions = [0] }],
            UserData = new byte[userDataBytes],
        }.Write(writer, 0);
        var request = GroupRequests.Sync(group, joined);
        (request.ProtocolName, request.Assignments[0].Assignment) = (joined.ProtocolName, writer.ToArray());
        return (ErrorCode)(await Client.AskAsync<SyncGroupResponse>(request, 5)).ErrorCode;
    }

    private async Task<ErrorCode> HeartbeatAsync(string group, JoinGroupResponse joined) =>
        (ErrorCode)(await Client.AskAsync<HeartbeatResponse>(GroupRequests.Heartbeat(group, joined), 3)).ErrorCode;

    private async Task<ErrorCode> ConsumerHeartbeatAsync(string group, int epoch)
    {
        var request = GroupProtocolTests.Join(group);
        request.MemberEpoch = epoch;
        return (ErrorCode)(await Client.AskAsync<ConsumerGroupHeartbeatResponse>(request, 1)).ErrorCode;
    }

    private async Task<string> TypeAsync(string group) =>
        (await Client.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 5)).Groups.Single(each => each.GroupId == group).GroupType;
}
