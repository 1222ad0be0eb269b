using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Groups.Consumers;

/// <summary>Groups of the new consumer protocol, as clients and tools see them.</summary>
public sealed class ConsumerGroupsOverKafkaTests : IAsyncLifetime
{
    private BrokerNode _node = null!;
    private KafkaClient _client = null!;

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync();
        _client = await KafkaClient.ConnectAsync(_node);
        await _client.FindCoordinatorAsync();
        await _client.CreateTopicAsync("t", partitions: 2);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Member_joins_heartbeats_commits_and_leaves_in_every_version(short version)
    {
        var join = Join("g", version == 0 ? "" : "me");
        var joined = await AskAsync(join, version);
        Assert.Equal((ErrorCode.None, 2, 500), ((ErrorCode)joined.ErrorCode, joined.MemberEpoch, joined.HeartbeatIntervalMs));
        Assert.Equal([0, 1], Assert.Single(joined.Assignment!.TopicPartitions).Partitions);

        var beat = await AskAsync(Beat("g", joined.MemberId!, 2), version);
        Assert.Equal((0, 2), (beat.ErrorCode, beat.MemberEpoch));
        Assert.Null(beat.Assignment);
        Assert.Equal(ErrorCode.None, await CommitAsync("g", joined.MemberId!, 2));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("g", joined.MemberId!, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("g", "ghost", 1));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await FetchAsync("g", joined.MemberId!, 3));
        Assert.Equal(ErrorCode.None, await FetchAsync("g", joined.MemberId!, 2));

        Assert.Equal(
            (0, -1), (await AskAsync(Beat("g", joined.MemberId!, -1), version)) is var left ? (left.ErrorCode, left.MemberEpoch) : default);
        Assert.Equal(ErrorCode.UnknownMemberId, (ErrorCode)(await AskAsync(Beat("g", joined.MemberId!, 2), version)).ErrorCode);
    }

    [Fact]
    public async Task Member_that_opts_in_is_removed_soon_after_a_disconnect_unless_it_reconnects()
    {
        using var first = await KafkaClient.ConnectAsync(_node);
        using var second = await KafkaClient.ConnectAsync(_node);
        foreach (var id in (string[])["gone", "back"])
        {
            await first.AskAsync<ConsumerGroupHeartbeatResponse>(Join("g", id, request => request.EndsWithConnection = true), 1);
        }

        await AskAsync(Join("g", "patient"), 1);
        await second.AskAsync<ConsumerGroupHeartbeatResponse>(Join("g", "back", request => request.EndsWithConnection = true), 1);
        first.Dispose();

        string[] members = [];
        await Eventually.TrueAsync(async () => (members = await MembersAsync()).Length < 3, within: TimeSpan.FromSeconds(20));
        Assert.Equal(["back", "patient"], members);

        async Task<string[]> MembersAsync() =>
            [.. (await _client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["g"] }, 5)).Groups[0].Members.Select(
                member => member.MemberId).Order()];
    }

    /// <summary>A new member can take over the instance id long before the session of the disconnected member expires.</summary>
    [Fact]
    public async Task A_static_member_that_lost_its_connection_is_replaced_soon_and_keeps_its_partitions_until_then()
    {
        using var first = await KafkaClient.ConnectAsync(_node);
        await first.AskAsync<ConsumerGroupHeartbeatResponse>(Join("g", "killed", Static), 1);
        Assert.Equal(ErrorCode.UnreleasedInstanceId, (ErrorCode)(await AskAsync(Join("g", "next", Static), 1)).ErrorCode);
        first.Dispose();

        ConsumerGroupHeartbeatResponse joined = null!;
        await Eventually.TrueAsync(
            async () => (joined = await AskAsync(Join("g", "next", Static), 1)).ErrorCode == 0, within: TimeSpan.FromSeconds(20));
        Assert.Equal(2, joined.MemberEpoch);    // no other member had to revoke anything
        Assert.Equal([0, 1], Assert.Single(joined.Assignment!.TopicPartitions).Partitions);

        static void Static(ConsumerGroupHeartbeatRequest request) => (request.InstanceId, request.EndsWithConnection) = ("i", true);
    }

    [Fact]
    public async Task Missing_or_invalid_fields_are_rejected_with_a_message()
    {
        await RefusedAsync(ErrorCode.InvalidRequest, Join("", "me"));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", ""));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", "me", request => request.InstanceId = ""));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", "me", request => request.RackId = ""));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", "me", request => request.RebalanceTimeoutMs = -1));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", "me", request => request.TopicPartitions = null));
        await RefusedAsync(ErrorCode.InvalidRequest, Join("g", "me", request => request.SubscribedTopicNames = null));
        await RefusedAsync(ErrorCode.InvalidRequest, Beat("g", "me", -2));
        await RefusedAsync(ErrorCode.InvalidRequest, Beat("g", "me", -3));
        await RefusedAsync(ErrorCode.UnsupportedAssignor, Join("g", "me", request => request.ServerAssignor = "mine"));
        await RefusedAsync(ErrorCode.InvalidRegularExpression, Join("g", "me", request => request.SubscribedTopicRegex = "a("));
        await RefusedAsync(ErrorCode.InvalidRegularExpression, Join("g", "me", request => request.SubscribedTopicRegex = "a)|(b"));
        await RefusedAsync(ErrorCode.InvalidRegularExpression, Join("g", "me", request => request.SubscribedTopicRegex = @"(a)\1"));
        await RefusedAsync(
            ErrorCode.InvalidRegularExpression, Join("g", "me", request => request.SubscribedTopicRegex = "((a{1000}){1000}){1000}"));
        await RefusedAsync(ErrorCode.GroupIdNotFound, Beat("absent", "me", 5));

        async Task RefusedAsync(ErrorCode error, ConsumerGroupHeartbeatRequest request)
        {
            var response = await AskAsync(request, 1);
            Assert.Equal(error, (ErrorCode)response.ErrorCode);
            Assert.NotEmpty(response.ErrorMessage!);
        }
    }

    [Fact]
    public async Task Pattern_matches_existing_and_later_topics()
    {
        await _client.CreateTopicAsync("other");
        await AskAsync(Join("g", "me", request => (request.SubscribedTopicNames, request.SubscribedTopicRegex) = (null, "t|t-.*|__.*")), 1);
        await AssignedAsync(2);
        await _client.CreateTopicAsync("t-2", partitions: 3);
        await AssignedAsync(5);

        async Task AssignedAsync(int partitions) => await Eventually.TrueAsync(async () =>
            (await DescribeAsync("g")).Members[0].TargetAssignment.TopicPartitions.Sum(topic => topic.Partitions.Count) == partitions);
    }

    [Fact]
    public async Task Tools_see_the_group()
    {
        await AskAsync(Join("g", "me", request => (request.InstanceId, request.RackId) = ("i", "r")), 1);
        await _client.JoinAsync("old", 5);

        var described = await DescribeAsync("g");
        var member = Assert.Single(described.Members);
        Assert.Equal(
            (0, "Stable", 2, 2, "uniform"),
            (described.ErrorCode, described.GroupState, described.GroupEpoch, described.AssignmentEpoch, described.AssignorName));
        Assert.Equal(("me", "i", "r", 2), (member.MemberId, member.InstanceId, member.RackId, member.MemberEpoch));
        Assert.Equal(["t"], member.SubscribedTopicNames);
        Assert.Equal("t", Assert.Single(member.Assignment.TopicPartitions).TopicName);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync("old")).ErrorCode);

        Assert.Equal(["g/consumer/consumer/Stable"], await ListAsync("consumer"));
        Assert.Equal(["old/classic/consumer/CompletingRebalance"], await ListAsync("Classic"));
        Assert.Equal(2, (await ListAsync()).Length);

        var classic = (await _client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["g"] }, 5)).Groups[0];
        Assert.Equal(("Stable", "consumer", "me"), (classic.GroupState, classic.ProtocolType, Assert.Single(classic.Members).MemberId));

        async Task<string[]> ListAsync(params string[] types) =>
            [.. (await _client.AskAsync<ListGroupsResponse>(new ListGroupsRequest { TypesFilter = [.. types] }, 5)).Groups
                .Select(group => $"{group.GroupId}/{group.GroupType}/{group.ProtocolType}/{group.GroupState}")];
    }

    [Fact]
    public async Task Only_empty_groups_and_offsets_of_unsubscribed_topics_can_be_deleted()
    {
        await _client.CreateTopicAsync("unread");
        Assert.Equal(
            0,
            (await _client.AskAsync<OffsetCommitResponse>(
                GroupRequests.Commit("g", "unread", (0, 1)), 8)).Topics[0].Partitions[0].ErrorCode);
        await AskAsync(Join("g", "me"), 1);
        await CommitAsync("g", "me", 2);
        Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteAsync());
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, await DeleteOffsetAsync("t"));
        Assert.Equal(ErrorCode.None, await DeleteOffsetAsync("unread"));

        await AskAsync(Beat("g", "me", -1), 1);
        Assert.Equal(ErrorCode.None, await DeleteAsync());
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync("g")).ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, await DeleteAsync());

        async Task<ErrorCode> DeleteAsync() =>
            (ErrorCode)(await _client.AskAsync<DeleteGroupsResponse>(
                new DeleteGroupsRequest { GroupsNames = ["g"] }, 2)).Results[0].ErrorCode;

        async Task<ErrorCode> DeleteOffsetAsync(string topic) => (ErrorCode)(await _client.AskAsync<OffsetDeleteResponse>(
            new OffsetDeleteRequest { GroupId = "g", Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = 0 }] }] },
            0)).Topics[0].Partitions[0].ErrorCode;
    }

    [Fact]
    public async Task Group_of_non_consumers_is_not_converted()
    {
        var joined = await _client.JoinAsync("g", 5);    // this member's metadata is not a consumer subscription
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await AskAsync(Join("g", "me"), 1)).ErrorCode);
        Assert.Equal(ErrorCode.None, (ErrorCode)(await _client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), 3)).ErrorCode);
    }

    [Fact]
    public async Task Empty_group_takes_the_protocol_of_the_next_member()
    {
        var joined = await _client.JoinAsync("g", 5);
        await _client.AskAsync<LeaveGroupResponse>(new LeaveGroupRequest { GroupId = "g", MemberId = joined.MemberId }, 1);
        Assert.Equal(0, (await AskAsync(Join("g", "me"), 1)).ErrorCode);
        await AskAsync(Beat("g", "me", -1), 1);
        await _client.JoinAsync("g", 5);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync("g")).ErrorCode);
    }

    [Theory]
    [InlineData("librdkafka", ErrorCode.UnknownMemberId)]
    [InlineData("apache-kafka-java", ErrorCode.InvalidRequest)]
    public async Task An_incomplete_join_makes_librdkafka_join_again(string software, ErrorCode error)
    {
        var hello = new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" };
        await _client.AskAsync<ApiVersionsResponse>(hello, 3);

        Assert.Equal(error, (ErrorCode)(await AskAsync(Beat("g", "me", 0), 1)).ErrorCode);
    }

    [Fact]
    public async Task The_revocation_after_a_subscription_change_reaches_librdkafka_late_but_whole()
    {
        var hello = new ApiVersionsRequest { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "1" };
        await _client.AskAsync<ApiVersionsResponse>(hello, 3);
        await AskAsync(Join("g", "me"), 1);
        var change = Beat("g", "me", 2);
        change.SubscribedTopicNames = [];
        var startedAt = TimeProvider.System.GetTimestamp();

        var revoking = await AskAsync(change, 1);

        Assert.True(TimeProvider.System.GetElapsedTime(startedAt) >= TimeSpan.FromMilliseconds(80));
        Assert.Equal((0, 0), (revoking.ErrorCode, revoking.Assignment!.TopicPartitions.Count));
    }

    private static ConsumerGroupHeartbeatRequest Join(string group, string member, Action<ConsumerGroupHeartbeatRequest>? change = null)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = member,
            RebalanceTimeoutMs = 30_000,
            SubscribedTopicNames = ["t"],
            TopicPartitions = [],
        };
        change?.Invoke(request);
        return request;
    }

    private static ConsumerGroupHeartbeatRequest Beat(string group, string member, int epoch) =>
        new() { GroupId = group, MemberId = member, MemberEpoch = epoch };

    private Task<ConsumerGroupHeartbeatResponse> AskAsync(ConsumerGroupHeartbeatRequest request, short version) =>
        _client.AskAsync<ConsumerGroupHeartbeatResponse>(request, version);

    private async Task<ConsumerGroupDescribeResponse.DescribedGroup> DescribeAsync(string group) =>
        (await _client.AskAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = [group] }, 0)).Groups[0];

    private async Task<ErrorCode> CommitAsync(string group, string member, int epoch)
    {
        var request = GroupRequests.Commit(group, "t", (0, 7));
        (request.MemberId, request.GenerationIdOrMemberEpoch) = (member, epoch);
        return (ErrorCode)(await _client.AskAsync<OffsetCommitResponse>(request, 9)).Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<ErrorCode> FetchAsync(string group, string member, int epoch) =>
        (ErrorCode)(await _client.AskAsync<OffsetFetchResponse>(
        new OffsetFetchRequest { Groups = [new() { GroupId = group, MemberId = member, MemberEpoch = epoch, Topics = null }] },
        9)).Groups[0].ErrorCode;
}
