using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Groups;

public sealed class GroupsOverKafkaTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task Coordinators_are_found_in_every_version(short version)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);

        var response = await client.AskAsync<FindCoordinatorResponse>(
            new FindCoordinatorRequest { Key = "g", CoordinatorKeys = ["g", "h"] }, version);

        if (version < 4)
        {
            Assert.Equal((0, node.NodeId, node.KafkaPort), (response.ErrorCode, response.NodeId, response.Port));
            return;
        }

        Assert.Equal(["g", "h"], response.Coordinators.Select(coordinator => coordinator.Key));
        Assert.All(response.Coordinators, coordinator => Assert.Equal((0, node.KafkaPort), (coordinator.ErrorCode, coordinator.Port)));
    }

    [Theory]
    [InlineData(2, 1, 1, 1)]
    [InlineData(4, 2, 2, 1)]
    [InlineData(5, 3, 3, 3)]
    [InlineData(7, 4, 5, 4)]
    [InlineData(9, 4, 5, 5)]
    public async Task Member_joins_syncs_heartbeats_and_leaves_in_every_version(short join, short heartbeat, short sync, short leave)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();

        var joined = await client.JoinAsync("g", join);
        Assert.Equal((1, joined.MemberId), (joined.GenerationId, joined.Leader));
        Assert.Equal([5], Assert.Single(joined.Members).Metadata.ToArray());
        Assert.Equal(join >= 7 ? "consumer" : null, joined.ProtocolType);
        var synced = await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), sync);
        Assert.Equal((ErrorCode.None, 6), ((ErrorCode)synced.ErrorCode, Assert.Single(synced.Assignment.ToArray())));
        Assert.Equal(0, (await client.AskAsync<HeartbeatResponse>(GroupRequests.Heartbeat("g", joined), heartbeat)).ErrorCode);

        var left = await client.AskAsync<LeaveGroupResponse>(
            leave < 3
                ? new LeaveGroupRequest { GroupId = "g", MemberId = joined.MemberId }
                : new LeaveGroupRequest { GroupId = "g", Members = [new() { MemberId = joined.MemberId }, new() { MemberId = "ghost" }] },
            leave);
        Assert.Equal(0, left.ErrorCode);
        Assert.Equal(leave < 3 ? [] : [0, (short)ErrorCode.UnknownMemberId], left.Members.Select(member => member.ErrorCode));
        Assert.Equal(
            ErrorCode.UnknownMemberId,
            (ErrorCode)(await client.AskAsync<HeartbeatResponse>(GroupRequests.Heartbeat("g", joined), heartbeat)).ErrorCode);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(5, 2)]
    [InlineData(7, 7)]
    [InlineData(8, 8)]
    [InlineData(9, 9)]
    public async Task Offsets_are_committed_and_fetched_in_every_version(short commit, short fetch)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t", partitions: 2);

        var committed = await client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("g", "t", (0, 11), (1, 22), (2, 33)), commit);
        Assert.Equal(
            [0, 0, (short)ErrorCode.UnknownTopicOrPartition], committed.Topics[0].Partitions.Select(partition => partition.ErrorCode));

        var offsets = await client.FetchOffsetsAsync("g", fetch, "t", 1, 0, 7);
        Assert.Equal([(1, 22L), (0, 11L), (7, -1L)], offsets);
        if (fetch >= 2)
        {
            Assert.Equal([(0, 11L), (1, 22L)], (await client.FetchOffsetsAsync("g", fetch, null)).Order());
        }
    }

    [Fact]
    public async Task Offsets_use_topic_ids_from_version_10()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t");
        var (id, gone) = (node.Metadata.Current.Topic("t")!.Id, Guid.NewGuid());
        var commit = GroupRequests.Commit("g", "", (0, 11));
        commit.Topics[0].TopicId = id;
        commit.Topics.Add(new() { TopicId = gone, Partitions = [new()] });

        var committed = await client.AskAsync<OffsetCommitResponse>(commit, 10);

        Assert.Equal(
            [(id, ErrorCode.None), (gone, ErrorCode.UnknownTopicId)],
            committed.Topics.Select(topic => (topic.TopicId, (ErrorCode)topic.Partitions[0].ErrorCode)));
        var some = new OffsetFetchRequest.OffsetFetchRequestGroup
        {
            GroupId = "g",
            Topics = [new() { TopicId = gone, PartitionIndexes = [0] }, new() { TopicId = id, PartitionIndexes = [0] }],
        };
        var fetched = await client.AskAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { Groups = [some, new() { GroupId = "g", Topics = null }] }, 10);
        Assert.Equal(
            [(id, 11, ErrorCode.None), (gone, -1, ErrorCode.UnknownTopicId)],
            fetched.Groups[0].Topics.Select(
                topic => (topic.TopicId, topic.Partitions[0].CommittedOffset, (ErrorCode)topic.Partitions[0].ErrorCode)));
        Assert.Equal((id, 11), (fetched.Groups[1].Topics.Single().TopicId, fetched.Groups[1].Topics[0].Partitions[0].CommittedOffset));
    }

    [Fact]
    public async Task Offsets_of_several_groups_are_fetched_in_one_request()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t");
        await client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("g1", "t", (0, 1)), 8);
        await client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("g2", "t", (0, 2)), 8);

        var response = await client.AskAsync<OffsetFetchResponse>(
            new OffsetFetchRequest
            {
                Groups =
                [
                    new() { GroupId = "g2", Topics = null },
                    new() { GroupId = "none", Topics = null },
                    new() { GroupId = "g1", Topics = [new() { Name = "t", PartitionIndexes = [0] }] },
                ],
            },
            8);

        Assert.Equal(["g2", "none", "g1"], response.Groups.Select(group => group.GroupId));
        Assert.Equal(2, response.Groups[0].Topics[0].Partitions[0].CommittedOffset);
        Assert.Empty(response.Groups[1].Topics);
        Assert.Equal(1, response.Groups[2].Topics[0].Partitions[0].CommittedOffset);
    }

    [Fact]
    public async Task A_commit_of_an_old_generation_or_with_too_much_metadata_is_refused()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t");
        var joined = await client.JoinAsync("g", 5);
        await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), 3);

        var old = GroupRequests.Commit("g", "t", (0, 1));
        (old.GenerationIdOrMemberEpoch, old.MemberId) = (joined.GenerationId + 1, joined.MemberId);
        Assert.Equal(ErrorCode.IllegalGeneration, await CommitErrorAsync(client, old));
        var oversized = GroupRequests.Commit("g", "t", (0, 1));
        (oversized.GenerationIdOrMemberEpoch, oversized.MemberId) = (joined.GenerationId, joined.MemberId);
        oversized.Topics[0].Partitions[0].CommittedMetadata = new string('x', 5000);
        Assert.Equal(ErrorCode.OffsetMetadataTooLarge, await CommitErrorAsync(client, oversized));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitErrorAsync(client, GroupRequests.Commit("g", "t", (0, 1))));
    }

    [Fact]
    public async Task Groups_are_listed_described_and_deleted()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t");
        await client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("plain", "t", (0, 1)), 8);
        var joined = await client.JoinAsync("busy", 7);
        await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("busy", joined), 5);

        var all = await client.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 0);
        Assert.Equal([("busy", "consumer"), ("plain", "")], all.Groups.Select(group => (group.GroupId, group.ProtocolType)));
        var stable = await client.AskAsync<ListGroupsResponse>(new ListGroupsRequest { StatesFilter = ["Stable"] }, 5);
        Assert.Equal(
            ("busy", "Stable", "classic"), stable.Groups.Select(group => (group.GroupId, group.GroupState, group.GroupType)).Single());

        var described = await client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["busy", "plain", "none"] }, 5);
        Assert.Equal(["Stable", "Empty", "Dead"], described.Groups.Select(group => group.GroupState));
        var member = Assert.Single(described.Groups[0].Members);
        Assert.Equal((joined.MemberId, "test", 6), (member.MemberId, member.ClientId, member.MemberAssignment.Span[0]));

        var deleted = await client.AskAsync<DeleteGroupsResponse>(new DeleteGroupsRequest { GroupsNames = ["busy", "plain", "none"] }, 2);
        Assert.Equal(
            [ErrorCode.NonEmptyGroup, ErrorCode.None, ErrorCode.GroupIdNotFound],
            deleted.Results.Select(result => (ErrorCode)result.ErrorCode));
        Assert.Equal([(0, -1L)], await client.FetchOffsetsAsync("plain", 7, "t", 0));
    }

    [Fact]
    public async Task Single_offsets_are_deleted_from_an_empty_group()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t", partitions: 2);
        await client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("g", "t", (0, 1), (1, 2)), 8);

        var request =
            new OffsetDeleteRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0 }] }] };
        var deleted = await client.AskAsync<OffsetDeleteResponse>(request, 0);
        Assert.Equal((0, 0), (deleted.ErrorCode, deleted.Topics[0].Partitions[0].ErrorCode));
        Assert.Equal([(1, 2L)], await client.FetchOffsetsAsync("g", 7, null));

        request.GroupId = "none";
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await client.AskAsync<OffsetDeleteResponse>(request, 0)).ErrorCode);
    }

    [Fact]
    public async Task Offsets_of_topics_that_an_active_group_does_not_subscribe_to_are_deleted()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("read");
        await client.CreateTopicAsync("left");
        Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, GroupRequests.Commit("g", "read", (0, 1))));
        Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, GroupRequests.Commit("g", "left", (0, 2))));
        var joined = await client.AskAsync<JoinGroupResponse>(
            new JoinGroupRequest
            {
                GroupId = "g",
                SessionTimeoutMs = 30_000,
                RebalanceTimeoutMs = 30_000,
                ProtocolType = "consumer",
                Protocols = [new() { Name = "range", Metadata = GroupStaticMemberTests.Subscription(-1, "read") }],
            },
            2);
        await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), 1);

        var request = new OffsetDeleteRequest
        {
            GroupId = "g",
            Topics = [new() { Name = "read", Partitions = [new() { PartitionIndex = 0 }] },
                new() { Name = "left", Partitions = [new() { PartitionIndex = 0 }] }],
        };
        var deleted = await client.AskAsync<OffsetDeleteResponse>(request, 0);
        Assert.Equal(
            [ErrorCode.GroupSubscribedToTopic, ErrorCode.None], deleted.Topics.Select(topic => (ErrorCode)topic.Partitions[0].ErrorCode));
        Assert.Equal([(0, 1L)], await client.FetchOffsetsAsync("g", 7, null));
    }

    /// <summary>A tool that copies offsets from a Kafka cluster also copies their leader epochs. Kafka's topics start in epoch 0 and this
    /// broker's never do, so a consumer that checked such an epoch would conclude that the records before the offset are lost.</summary>
    [Fact]
    public async Task A_commit_without_membership_keeps_the_current_leader_epoch_and_drops_a_foreign_one()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        await client.CreateTopicAsync("t");
        var joined = await client.JoinAsync("member", 5);
        await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("member", joined), 3);
        var (member, copied) = (GroupRequests.Commit("member", "t", (0, 50)), GroupRequests.Commit("copied", "t", (0, 50)));
        (member.GenerationIdOrMemberEpoch, member.MemberId) = (joined.GenerationId, joined.MemberId);
        foreach (var (commit, sent, kept) in new[] { (member, 9, 9), (copied, 1, 1), (copied, 0, -1), (copied, 9, -1) })
        {
            commit.Topics[0].Partitions[0].CommittedLeaderEpoch = sent;
            Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, commit));

            var fetched = await client.AskAsync<OffsetFetchResponse>(new OffsetFetchRequest { GroupId = commit.GroupId, Topics = null }, 7);

            Assert.Equal(
                (50, kept), (fetched.Topics[0].Partitions[0].CommittedOffset, fetched.Topics[0].Partitions[0].CommittedLeaderEpoch));
        }
    }

    [Fact]
    public async Task Offsets_and_members_survive_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        JoinGroupResponse joined;
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.FindCoordinatorAsync();
            await client.CreateTopicAsync("t");
            joined = await client.JoinAsync("g", 5);
            await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), 3);
            var commit = GroupRequests.Commit("g", "t", (0, 42));
            (commit.GenerationIdOrMemberEpoch, commit.MemberId) = (joined.GenerationId, joined.MemberId);
            Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, commit));
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        await back.FindCoordinatorAsync();
        Assert.Equal([(0, 42L)], await back.FetchOffsetsAsync("g", 7, null));
        Assert.Equal(0, (await back.AskAsync<HeartbeatResponse>(GroupRequests.Heartbeat("g", joined), 3)).ErrorCode);
        var synced = await back.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", joined), 3);
        Assert.Equal([6], synced.Assignment.ToArray());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Recreated_topic_is_consumed_from_its_beginning(bool isCoordinatorAway)
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.FindCoordinatorAsync();
            await client.CreateTopicAsync("t", partitions: 2);
            await client.CreateTopicAsync("kept");
            Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, GroupRequests.Commit("g", "t", (0, 11), (1, 22))));
            Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, GroupRequests.Commit("g", "kept", (0, 33))));
            if (!isCoordinatorAway)
            {
                await RecreateAsync(client);
            }
        }

        // The coordinator starts with the first group request, so everything before that happens without one.
        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        if (isCoordinatorAway)
        {
            await RecreateAsync(back);
        }

        Assert.Equal([(0, 33L)], await back.FetchOffsetsAsync("g", 7, null));
        Assert.Equal([(0, -1L), (1, -1L)], await back.FetchOffsetsAsync("g", 8, "t", 0, 1));
        Assert.Equal(ErrorCode.None, await CommitErrorAsync(back, GroupRequests.Commit("g", "t", (0, 1))));
        Assert.Equal([(0, 1L)], await back.FetchOffsetsAsync("g", 8, "t", 0));

        static async Task RecreateAsync(KafkaClient client)
        {
            var deleted = await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"] }, 5);
            Assert.Equal(0, deleted.Responses[0].ErrorCode);
            await client.CreateTopicAsync("t");
        }
    }

    [Fact]
    public async Task Returning_static_leader_is_instructed_to_skip_assignment()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.FindCoordinatorAsync();
        var request = new JoinGroupRequest
        {
            GroupId = "g",
            GroupInstanceId = "i",
            SessionTimeoutMs = 30_000,
            RebalanceTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = new byte[] { 5 } }],
        };
        var first = await client.AskAsync<JoinGroupResponse>(request, 9);
        Assert.False(first.SkipAssignment);
        await client.AskAsync<SyncGroupResponse>(GroupRequests.Sync("g", first), 5);

        var back = await client.AskAsync<JoinGroupResponse>(request, 9);
        Assert.Equal((0, true, first.GenerationId, back.MemberId), (back.ErrorCode, back.SkipAssignment, back.GenerationId, back.Leader));
        Assert.Equal((back.MemberId, "i"), (Assert.Single(back.Members).MemberId, back.Members[0].GroupInstanceId));

        var older = await client.AskAsync<JoinGroupResponse>(request, 8);
        Assert.Equal((0, back.MemberId), (older.ErrorCode, older.Leader));
        Assert.Empty(older.Members);
        var fenced = GroupRequests.Heartbeat("g", back);
        fenced.GroupInstanceId = "i";
        Assert.Equal(ErrorCode.FencedInstanceId, (ErrorCode)(await client.AskAsync<HeartbeatResponse>(fenced, 4)).ErrorCode);
    }

    [Fact]
    public async Task Unused_offsets_are_removed_by_the_next_expiry_check()
    {
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Set = ["broker.groups.offsets-retention=1s", "broker.groups.offsets-retention-check-interval=50ms"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await client.FindCoordinatorAsync();

        Assert.Equal(ErrorCode.None, await CommitErrorAsync(client, GroupRequests.Commit("g", "t", (0, 11))));

        await Eventually.TrueAsync(async () => (await client.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 4)).Groups.Count == 0);
    }

    private static async Task<ErrorCode> CommitErrorAsync(KafkaClient client, OffsetCommitRequest request) =>
        (ErrorCode)(await client.AskAsync<OffsetCommitResponse>(request, 8)).Topics[0].Partitions[0].ErrorCode;
}
