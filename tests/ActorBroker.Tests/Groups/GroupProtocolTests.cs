using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using ActorBroker.Tests.Transactions;

namespace ActorBroker.Tests.Groups;

/// <summary>Details of the group and transaction requests on which Kafka's clients rely.</summary>
public sealed class GroupProtocolTests(GroupProtocolTests.SharedNode shared, PlainNode withoutOffsetsTopic)
    : IClassFixture<GroupProtocolTests.SharedNode>, IClassFixture<PlainNode>
{
    private KafkaClient Client => shared.Client;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_joins_with_no_topic_and_subscribes_later(bool byNames)
    {
        var request = Join($"no-topic-{byNames}");
        request.SubscribedTopicNames = byNames ? [] : null;
        request.SubscribedTopicRegex = byNames ? null : "";
        var joined = await HeartbeatAsync(request);
        Assert.Equal((0, 2), (joined.ErrorCode, joined.MemberEpoch));

        (request.MemberEpoch, request.SubscribedTopicNames) = (2, ["t"]);
        Assert.Single((await HeartbeatAsync(request)).Assignment!.TopicPartitions);
    }

    [Fact]
    public async Task A_subscription_pattern_has_RE2_syntax()
    {
        var request = Join("re2");
        (request.SubscribedTopicNames, request.SubscribedTopicRegex) = (null, @"(?P<name>[[:alpha:]])\Q\E");
        Assert.Equal(0, (await HeartbeatAsync(request)).ErrorCode);
        await Eventually.TrueAsync(async () => (await HeartbeatAsync(request)).Assignment!.TopicPartitions.Count == 1);
    }

    [Theory]
    [InlineData("librdkafka", 5000, 5000)]
    [InlineData("confluent-kafka-python", 5000, 5000)]
    [InlineData("apache-kafka-java", 500, 100)]
    [InlineData("actorbroker", 500, 100)]
    public async Task A_client_that_may_use_the_heartbeat_interval_as_its_timeout_gets_the_longest(string software, int stable, int busy)
    {
        await using var client = await KafkaClient.ConnectAsync(shared.Node);
        await client.AskAsync<ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" }, 3);

        Assert.Equal(stable, (await client.AskAsync<ConsumerGroupHeartbeatResponse>(Join(software), 1)).HeartbeatIntervalMs);
        Assert.Equal(busy, (await client.AskAsync<ConsumerGroupHeartbeatResponse>(Join(software, "second"), 1)).HeartbeatIntervalMs);
    }

    [Fact]
    public async Task A_transaction_commits_offsets_between_JoinGroup_and_SyncGroup()
    {
        var producer = new TransactionalClient(Client, "rebalancing");
        await producer.BeginAsync();
        var joined = await Client.JoinAsync("rebalancing", 5);
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = "rebalancing",
            GroupId = "rebalancing",
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.Epoch,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = 3 }] }],
        };

        Assert.Equal(0, (await Client.AskAsync<TxnOffsetCommitResponse>(request, 5)).Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task A_group_outlives_its_last_offset()
    {
        await Client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("tidy", "t", (0, 1)), 8);
        Assert.Equal(0, (await DeleteOffsetAsync("tidy", "t")).ErrorCode);
        Assert.Equal(0, (await DeleteOffsetAsync("tidy", "t")).ErrorCode);
        var deleted = await Client.AskAsync<DeleteGroupsResponse>(new DeleteGroupsRequest { GroupsNames = ["tidy"] }, 2);
        Assert.Equal(0, deleted.Results[0].ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DeleteOffsetAsync("tidy", "t")).ErrorCode);
    }

    [Fact]
    public async Task OffsetDelete_reports_an_unknown_partition()
    {
        await Client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("typo", "t", (0, 1)), 8);
        var response = await DeleteOffsetAsync("typo", "missing");
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (ErrorCode)response.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task The_empty_group_id_stores_offsets()
    {
        await Client.AskAsync<OffsetCommitResponse>(GroupRequests.Commit("", "t", (0, 4)), 8);
        Assert.Equal([(0, 4L)], await Client.FetchOffsetsAsync("", 7, "t", 0));
    }

    [Fact]
    public async Task A_members_host_is_its_address_after_a_slash()
    {
        await HeartbeatAsync(Join("host"));
        var classic = await Client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["host"] }, 5);
        var consumer = await Client.AskAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = ["host"] }, 0);
        Assert.Equal(("/127.0.0.1", "/127.0.0.1"), (classic.Groups[0].Members[0].ClientHost, consumer.Groups[0].Members[0].ClientHost));
    }

    [Theory]
    [InlineData(5, ErrorCode.None)]
    [InlineData(6, ErrorCode.GroupIdNotFound)]
    public async Task An_unknown_group_is_an_error_from_DescribeGroups_6_on(short version, ErrorCode error)
    {
        var group = (await Client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["unknown"] }, version)).Groups[0];
        Assert.Equal((error, "Dead"), ((ErrorCode)group.ErrorCode, group.GroupState));
    }

    [Fact]
    public async Task ConsumerGroupDescribe_shows_which_members_are_upgraded()
    {
        await HeartbeatAsync(Join("mixed"));
        var classic = new JoinGroupRequest
        {
            GroupId = "mixed",
            SessionTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = GroupStaticMemberTests.Subscription(1, "t") }],
        };
        await Client.AskAsync<JoinGroupResponse>(classic, 3);

        var response = await Client.AskAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = ["mixed"] }, 1);
        Assert.Equal([1, 0], response.Groups[0].Members.Select(member => (int)member.MemberType));
    }

    [Fact]
    public async Task A_refused_join_creates_no_group()
    {
        await Client.AskAsync<JoinGroupResponse>(new JoinGroupRequest { GroupId = "refused", SessionTimeoutMs = 1 }, 5);
        var listed = await Client.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 4);
        Assert.DoesNotContain(listed.Groups, group => group.GroupId == "refused");
    }

    [Fact]
    public async Task ListTransactions_knows_the_names_of_Kafkas_states_only()
    {
        var request = new ListTransactionsRequest { StateFilters = ["Ongoing", "Dead", "PrepareEpochFence", "1", "Empty,Ongoing"] };
        Assert.Equal(["1", "Empty,Ongoing"], (await Client.AskAsync<ListTransactionsResponse>(request, 1)).UnknownStateFilters);
    }

    [Theory]
    [InlineData(7, -1)]
    [InlineData(-1, 0)]
    public async Task InitProducerId_needs_both_the_id_and_the_epoch_or_neither(long id, short epoch)
    {
        var request = new InitProducerIdRequest { TransactionalId = null, ProducerId = id, ProducerEpoch = epoch };
        Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)(await Client.AskAsync<InitProducerIdResponse>(request, 4)).ErrorCode);
    }

    [Fact]
    public async Task A_member_is_described_with_the_partitions_that_it_has_yet_to_revoke()
    {
        var first = await HeartbeatAsync(Join("revoking"));
        await HeartbeatAsync(Join("revoking", "second"));
        var told = await HeartbeatAsync(new() { GroupId = "revoking", MemberId = "first", MemberEpoch = first.MemberEpoch });
        Assert.Single(told.Assignment!.TopicPartitions[0].Partitions);

        var request = new ConsumerGroupDescribeRequest { GroupIds = ["revoking"] };
        var member = (await Client.AskAsync<ConsumerGroupDescribeResponse>(request, 1)).Groups[0].Members[0];
        Assert.Equal([0, 1], member.Assignment.TopicPartitions[0].Partitions);
        Assert.Equal("", member.SubscribedTopicRegex);
        var classic = await Client.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["revoking"] }, 5);
        Assert.Equal(2, ConsumerSubscription.PartitionsOf("consumer", classic.Groups[0].Members[0].MemberAssignment.ToArray()).Length);
    }

    [Theory]
    [InlineData(8, ErrorCode.IllegalGeneration)]
    [InlineData(9, ErrorCode.GroupIdNotFound)]
    public async Task A_members_commit_to_an_unknown_group_gets_the_error_of_its_version(short version, ErrorCode error)
    {
        var request = GroupRequests.Commit("absent", "t", (0, 1));
        (request.MemberId, request.GenerationIdOrMemberEpoch) = ("m", 1);
        Assert.Equal(error, (ErrorCode)(await Client.AskAsync<OffsetCommitResponse>(request, version)).Topics[0].Partitions[0].ErrorCode);
    }

    [Theory]
    [InlineData("librdkafka", false, ErrorCode.UnstableOffsetCommit)]
    [InlineData("confluent-kafka-go", false, ErrorCode.UnstableOffsetCommit)]
    [InlineData("unknown", true, ErrorCode.UnstableOffsetCommit)]
    [InlineData("unknown", false, ErrorCode.NotCoordinator)]
    [InlineData("sarama", true, ErrorCode.NotCoordinator)]
    [InlineData("apache-kafka-java", true, ErrorCode.NotCoordinator)]
    public async Task A_refused_OffsetFetch_has_an_error_in_each_partition(string software, bool requiresStable, ErrorCode error)
    {
        await using var client = await KafkaClient.ConnectAsync(withoutOffsetsTopic.Node);
        await client.AskAsync<ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" }, 3);
        var request = new OffsetFetchRequest
        {
            GroupId = "g",
            RequireStable = requiresStable,
            Topics = [new() { Name = "t", PartitionIndexes = [0] }],
            Groups = [new() { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] }],
        };
        var (ofGroup, ofPartition) = ((short)ErrorCode.NotCoordinator, (short)error);

        var old = await client.AskAsync<OffsetFetchResponse>(request, 5);
        Assert.Equal((ofGroup, ofGroup), (old.ErrorCode, old.Topics[0].Partitions[0].ErrorCode));
        var one = await client.AskAsync<OffsetFetchResponse>(request, 7);
        Assert.Equal((ofGroup, ofPartition), (one.ErrorCode, one.Topics[0].Partitions[0].ErrorCode));
        var many = (await client.AskAsync<OffsetFetchResponse>(request, 9)).Groups[0];
        Assert.Equal((ofGroup, ofPartition), (many.ErrorCode, many.Topics[0].Partitions[0].ErrorCode));
    }

    internal static ConsumerGroupHeartbeatRequest Join(string group, string member = "first") =>
        new() { GroupId = group, MemberId = member, RebalanceTimeoutMs = 30_000, SubscribedTopicNames = ["t"], TopicPartitions = [] };

    private Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(ConsumerGroupHeartbeatRequest request) =>
        Client.AskAsync<ConsumerGroupHeartbeatResponse>(request, 1);

    private Task<OffsetDeleteResponse> DeleteOffsetAsync(string group, string topic) => Client.AskAsync<OffsetDeleteResponse>(
        new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] }, 0);

    /// <summary>One node with the topic <c>t</c> of two partitions.</summary>
    public sealed class SharedNode : IAsyncLifetime
    {
        internal BrokerNode Node { get; private set; } = null!;

        internal KafkaClient Client { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Node = await BrokerNode.StartAsync();
            Client = await KafkaClient.ConnectAsync(Node);
            await Client.FindCoordinatorAsync();
            await Client.CreateTopicAsync("t", partitions: 2);
        }

        public async Task DisposeAsync()
        {
            await Client.DisposeAsync();
            await Node.DisposeAsync();
        }
    }
}
