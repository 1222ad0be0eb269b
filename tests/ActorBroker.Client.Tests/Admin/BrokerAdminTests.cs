using ActorBroker.Client.Groups;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Admin;

/// <summary>Tests the admin client's routing, retries and response handling against scripted brokers. Node N listens on port N.</summary>
public sealed class BrokerAdminTests : IDisposable
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private readonly FakeNetwork _brokers = new();
    private readonly BrokerAdmin _admin;
    private int _leader = 2;
    private int _coordinator = 2;

    public BrokerAdminTests()
    {
        _brokers.Response = (_, request) => Metadata(request);
        _admin = new BrokerAdmin(Options());
    }

    public void Dispose() => _admin.Dispose();

    [Fact]
    public async Task Describing_a_topic_just_created_outlasts_stale_metadata()
    {
        Respond<CreateTopicsRequest>((_, _) => Created(ErrorCode.None));
        await _admin.CreateTopicAsync(new NewTopic("orders"));
        var sent = 0;
        _brokers.Response = (_, request) => ++sent <= 4 ? StaleMetadata() : Metadata(request);

        Assert.NotNull(await _admin.FindTopicAsync("orders"));
    }

    [Fact]
    public async Task Topic_that_exists_after_an_attempt_with_unknown_outcome_may_be_the_callers_own()
    {
        var errors = new Queue<ErrorCode>([ErrorCode.NotController, ErrorCode.TopicAlreadyExists]);
        Respond<CreateTopicsRequest>((_, _) => Created(errors.Dequeue()));

        var exists = await Assert.ThrowsAsync<TopicExistsException>(() => _admin.CreateTopicAsync(new NewTopic("orders")));

        Assert.Contains("unless by an earlier attempt", exists.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CreateTopics_goes_to_the_controller_with_the_configs_and_most_of_the_timeout()
    {
        Respond<CreateTopicsRequest>((_, _) => Created(ErrorCode.None));

        await _admin.CreateTopicAsync(
            new NewTopic("orders", 3, Configs: new Dictionary<string, string> { ["retention.ms"] = "5" }),
            timeout: TimeSpan.FromSeconds(10));

        var (port, request) = Assert.Single(Requests<CreateTopicsRequest>());
        var topic = Assert.Single(request.Topics);
        Assert.Equal((3, "orders", 3, -1, 9000), (port, topic.Name, topic.NumPartitions, topic.ReplicationFactor, request.TimeoutMs));
        Assert.Equal(("retention.ms", "5"), (topic.Configs[0].Name, topic.Configs[0].Value));
    }

    [Fact]
    public async Task CreateTopics_is_retried_after_NotController_but_not_after_a_timeout()
    {
        var errors = new Queue<ErrorCode>([ErrorCode.NotController, ErrorCode.None, ErrorCode.RequestTimedOut]);
        Respond<CreateTopicsRequest>((_, _) => Created(errors.Dequeue()));

        await _admin.CreateTopicAsync(new NewTopic("orders"));
        var late = await Assert.ThrowsAsync<BrokerTimeoutException>(() => _admin.CreateTopicAsync(new NewTopic("orders")));

        Assert.StartsWith("Topic 'orders' was not created: RequestTimedOut", late.Message, StringComparison.Ordinal);
        Assert.Equal(3, Requests<CreateTopicsRequest>().Count);
    }

    /// <summary>The first controller had started the deletion when it was replaced.</summary>
    [Fact]
    public async Task Deletion_succeeds_if_the_next_controller_no_longer_has_the_topic()
    {
        var errors = new Queue<ErrorCode>([ErrorCode.NotController, ErrorCode.UnknownTopicOrPartition]);
        Respond<DeleteTopicsRequest>(
            (_, _) => new DeleteTopicsResponse { Responses = [new() { Name = "orders", ErrorCode = (short)errors.Dequeue() }] });

        await _admin.DeleteTopicAsync("orders");
        Assert.Empty(errors);
    }

    [Fact]
    public async Task Error_includes_the_broker_message()
    {
        Respond<CreateTopicsRequest>((_, _) => Created(ErrorCode.TopicAlreadyExists, "orders is there"));

        var refused = await Assert.ThrowsAsync<TopicExistsException>(() => _admin.CreateTopicAsync(new NewTopic("orders")));

        Assert.Equal("Topic 'orders' was not created: TopicAlreadyExists: orders is there", refused.Message);
        Assert.Equal("TopicAlreadyExists: orders is there", refused.Reason);
    }

    [Fact]
    public async Task Topics_are_described_in_request_order_and_an_unknown_one_fails_after_a_retry()
    {
        var topics = await _admin.DescribeTopicsAsync(["orders", "bills"]);
        Assert.Equal(["orders", "bills"], topics.Select(topic => topic.Name));
        Assert.Equal(new NodeId(2), topics[0].Partitions.Single().Leader);
        _brokers.Received.Clear();

        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => _admin.DescribeTopicsAsync(["orders", "gone"]));

        Assert.Equal([1, 3, 3, 3], _brokers.Received.Select(sent => sent.Port));
    }

    [Fact]
    public async Task Topic_unknown_to_a_stale_broker_is_found_at_the_controller()
    {
        Respond<MetadataRequest>((port, request) =>
        {
            var response = (MetadataResponse)Metadata(request);
            response.Topics.ForEach(topic => topic.ErrorCode = (short)(port == 3 ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition));
            return response;
        });

        Assert.Equal("orders", Assert.Single(await _admin.DescribeTopicsAsync(["orders"])).Name);
    }

    [Fact]
    public async Task Topic_list_omits_internal_topics_by_default()
    {
        Assert.Equal(["bills", "orders"], (await _admin.ListTopicsAsync()).Select(topic => topic.Name));
        Assert.Equal(["__x", "bills", "orders"], (await _admin.ListTopicsAsync(withInternal: true)).Select(topic => topic.Name));
    }

    [Fact]
    public async Task ListOffsets_goes_to_the_leader_and_follows_a_leader_change()
    {
        Respond<ListOffsetsRequest>((port, request) =>
        {
            _leader = 1;
            return Offsets(request, port == 1 ? ErrorCode.None : ErrorCode.NotLeaderOrFollower);
        });

        Assert.Equal(new FoundOffset(new Offset(42), null), (await _admin.OffsetsAsync([Orders], OffsetSpec.Latest))[Orders]);

        Assert.Equal([2, 1], Requests<ListOffsetsRequest>().Select(sent => sent.Port));
        var time = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000);
        Assert.Equal(new FoundOffset(new Offset(42), time), (await _admin.OffsetsAsync([Orders], OffsetSpec.AtTimestamp(time)))[Orders]);
        await _admin.OffsetsAsync([Orders], OffsetSpec.ConfirmedLatest);
        Assert.Equal([false, false, false, true], Requests<ListOffsetsRequest>().Select(sent => sent.Request.ConfirmsLeader));
    }

    [Fact]
    public async Task Leaderless_partition_times_out_with_LeaderNotAvailable()
    {
        _leader = -1;

        var error = await Assert.ThrowsAsync<BrokerTimeoutException>(
            () => _admin.DeleteRecordsAsync(Orders, Offset.None, TimeSpan.FromSeconds(2)));

        Assert.Equal(SessionError.LeaderNotAvailable, error.Error);
        Assert.Contains("orders-0: LeaderNotAvailable", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partition_that_does_not_exist_is_named()
    {
        var error = await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(
            () => _admin.OffsetsAsync([new TopicPartition("orders", 9)], OffsetSpec.Earliest));
        Assert.Contains("orders-9", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ErrorCode.UnknownTopicOrPartition)]
    [InlineData(ErrorCode.LeaderNotAvailable)]
    public async Task Ensured_topic_is_awaited_while_metadata_is_stale(ErrorCode error)
    {
        await _admin.EnsureTopicAsync(new NewTopic("orders"));
        var sent = 0;
        _brokers.Response = (_, request) => request is ListOffsetsRequest offsets ? Offsets(offsets, ErrorCode.None)
            : ++sent <= 4 ? StaleMetadata(error) : Metadata(request);

        Assert.Equal(new Offset(42), (await _admin.OffsetsAsync([Orders], OffsetSpec.Latest))[Orders].Offset);
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(
            () => _admin.OffsetsAsync([new TopicPartition("gone", 0)], OffsetSpec.Latest));
    }

    [Fact]
    public async Task Unresponsive_broker_is_followed_by_the_next()
    {
        using var admin = new BrokerAdmin(
            Options() with { ContactPoints = ["n:8", "n:9", "n:1"], ConnectTimeout = TimeSpan.FromSeconds(2) });
        _brokers.Gone.Add(8);
        _brokers.Response = (port, request) => port == 9 && _brokers.Gone.Add(9) ? null : Metadata(request);

        Assert.NotEmpty(await admin.ListTopicsAsync());

        Assert.Equal([9, 1], _brokers.Received.Select(sent => sent.Port));
    }

    [Fact]
    public async Task Unreachable_cluster_is_awaited_or_fails_at_once_as_configured()
    {
        _brokers.Gone.UnionWith([1, 2, 3]);
        using var failFast = new BrokerAdmin(Options() with { WaitsForBrokers = false });
        var unavailable = await Assert.ThrowsAsync<BrokerUnavailableException>(() => failFast.ListTopicsAsync());
        Assert.Equal("No broker answers at n:1 (connection refused)", unavailable.Message);

        var waiting = _admin.ListTopicsAsync();
        await Assert.ThrowsAsync<BrokerUnavailableException>(() => _admin.ListTopicsAsync(timeout: TimeSpan.FromMilliseconds(100)));
        _brokers.Gone.Clear();
        Assert.NotEmpty(await waiting);
    }

    [Fact]
    public async Task Fail_fast_call_still_waits_for_a_failover()
    {
        using var failFast = new BrokerAdmin(Options() with { WaitsForBrokers = false });
        _brokers.Gone.Add(2);
        var sent = 0;
        _brokers.Response = (port, request) =>
        {
            if (request is ListOffsetsRequest)
            {
                return new ListOffsetsResponse
                {
                    Topics = [new() { Name = "orders", Partitions = [new() { PartitionIndex = 0, Offset = port }] }],
                };
            }

            _leader = ++sent < 4 ? 2 : 3;
            return Metadata(request);
        };

        Assert.Equal(3, (await failFast.OffsetsAsync([Orders], OffsetSpec.Latest))[Orders].Offset.Value);
    }

    [Fact]
    public async Task Deletion_with_a_lost_response_succeeds_if_the_topic_is_gone()
    {
        Respond<DeleteTopicsRequest>(
            (_, _) =>
                new DeleteTopicsResponse { Responses = [new() { Name = "orders", ErrorCode = (short)ErrorCode.UnknownTopicOrPartition }] });
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => _admin.DeleteTopicAsync("orders"));

        var before = Requests<DeleteTopicsRequest>().Count;
        _brokers.Lost.Add(ApiKey.DeleteTopics);
        await _admin.DeleteTopicAsync("orders");
        Assert.Equal(before + 2, Requests<DeleteTopicsRequest>().Count);
    }

    /// <summary>BrokerUnavailableException promises that nothing was done, so it must not be thrown here.</summary>
    [Fact]
    public async Task A_deletion_after_which_all_nodes_are_gone_may_have_been_done()
    {
        _brokers.Lost.Add(ApiKey.DeleteTopics);
        _brokers.Response = (_, request) =>
        {
            if (request is not DeleteTopicsRequest) return Metadata(request);
            _brokers.Gone.UnionWith([1, 2, 3]);
            _brokers.Response = (_, _) => throw new IOException("it is gone");
            return new DeleteTopicsResponse();
        };

        var timeout = await Assert.ThrowsAsync<BrokerTimeoutException>(
            () => _admin.DeleteTopicAsync("orders", timeout: TimeSpan.FromSeconds(2)));

        Assert.IsType<BrokerUnavailableException>(timeout.InnerException);
    }

    [Fact]
    public async Task Fail_fast_call_reports_an_unknown_outcome_after_a_lost_response()
    {
        using var failFast = new BrokerAdmin(Options() with { WaitsForBrokers = false });
        Respond<DeleteTopicsRequest>((_, _) => new DeleteTopicsResponse());
        _brokers.Lost.Add(ApiKey.DeleteTopics);

        var timeout = await Assert.ThrowsAsync<BrokerTimeoutException>(() => failFast.DeleteTopicAsync("orders"));

        Assert.StartsWith(
            "Topic 'orders' was not deleted, or only the response was lost: check whether it was done. Broker n:", timeout.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Starting_node_is_skipped_or_awaited_even_by_a_fail_fast_call()
    {
        _brokers.Starting.UnionWith([1, 2]);
        using var failFast = new BrokerAdmin(Options() with { WaitsForBrokers = false, ContactPoints = ["n:1", "n:2", "n:3"] });
        Assert.NotEmpty(await failFast.ListTopicsAsync());
        Assert.Equal([3], _brokers.Received.Select(sent => sent.Port));

        _brokers.Starting.Add(3);
        var timeout = TimeSpan.FromMilliseconds(200);
        var clock = new DeferredTimeouts(timeout);
        using var early = new BrokerAdmin(Options() with { WaitsForBrokers = false, Clock = clock });
        var listing = early.ListTopicsAsync(timeout: timeout);
        await FakeCluster.Outcome(clock.BackedOff);
        clock.Release();
        var late = await Assert.ThrowsAsync<BrokerTimeoutException>(() => listing);
        Assert.EndsWith(": it is starting, or requires authentication (security.protocol)", late.Message, StringComparison.Ordinal);
        var waiting = early.ListTopicsAsync();
        _brokers.Starting.Clear();
        Assert.NotEmpty(await waiting);
    }

    [Fact]
    public async Task Call_fails_early_before_first_contact_and_waits_for_a_known_cluster()
    {
        using var admin = new BrokerAdmin(
            Options() with
            {
                ContactPoints = ["n:1", "n:2"],
                FirstContactTimeout = TimeSpan.FromMilliseconds(100),
                RequestTimeout = TimeSpan.FromHours(1),
            });
        _brokers.Gone.UnionWith([1, 2, 3]);
        var never = await Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(admin.ListTopicsAsync()));
        Assert.Equal("No broker answers at n:1 (connection refused), n:2 (connection refused)", never.Message);

        _brokers.Gone.Clear();
        Assert.NotEmpty(await admin.ListTopicsAsync());
        _brokers.Gone.UnionWith([1, 2, 3]);
        _brokers.Response = (_, _) => throw new IOException("it is restarting");
        var waiting = admin.ListTopicsAsync();
        await Assert.ThrowsAnyAsync<BrokerException>(() => admin.ListTopicsAsync(timeout: TimeSpan.FromMilliseconds(500)));
        Assert.False(waiting.IsCompleted);
        _brokers.Response = (_, request) => Metadata(request);
        _brokers.Gone.Clear();
        Assert.NotEmpty(await FakeCluster.Outcome(waiting));
    }

    [Fact]
    public async Task Pending_calls_fail_when_the_client_is_disposed()
    {
        _brokers.Response = (_, _) => null;
        var pending = _admin.ListTopicsAsync();
        _admin.Dispose();
        await Assert.ThrowsAsync<ClientClosedException>(() => pending);
        await Assert.ThrowsAsync<ClientClosedException>(() => _admin.ListTopicsAsync());
    }

    [Fact]
    public async Task Members_of_a_classic_group_are_shown_with_what_they_read()
    {
        _brokers.Missing.Add(ApiKey.ConsumerGroupDescribe);
        Respond<DescribeGroupsRequest>((_, _) => new DescribeGroupsResponse
        {
            Groups =
            [
                new()
                {
                    GroupId = "g",
                    GroupState = "Stable",
                    ProtocolType = "consumer",
                    ProtocolData = "range",
                    Members =
                    [
                        new()
                        {
                            MemberId = "m-1",
                            MemberMetadata = ConsumerProtocol.Subscription(["orders"]),
                            MemberAssignment = ConsumerProtocol.Assignment([Orders]),
                        },
                        new() { MemberId = "m-2", MemberMetadata = new byte[] { 1 }, MemberAssignment = new byte[] { 2 } },
                    ],
                },
            ],
        });

        var group = await _admin.DescribeGroupAsync("g");

        Assert.Equal(("Stable", "range"), (group.State, group.ProtocolName));
        Assert.Equal(["orders"], group.Members[0].Topics.ToArray());
        Assert.Equal([Orders], group.Members[0].Partitions.ToArray());
        Assert.Empty(group.Members[1].Partitions);
    }

    [Fact]
    public async Task Loading_coordinator_is_retried_and_a_new_one_is_followed()
    {
        var errors = new Queue<ErrorCode>([ErrorCode.CoordinatorLoadInProgress, ErrorCode.NotCoordinator, ErrorCode.None]);
        Respond<DeleteGroupsRequest>((_, _) =>
        {
            var respond = new DeleteGroupsResponse { Results = [new() { GroupId = "g", ErrorCode = (short)errors.Dequeue() }] };
            _coordinator = errors.Count == 1 ? 1 : 2;
            return respond;
        });

        await _admin.DeleteGroupAsync("g");

        Assert.Equal([2, 2, 1], Requests<DeleteGroupsRequest>().Select(sent => sent.Port));
    }

    [Fact]
    public async Task A_group_with_members_is_not_deleted_and_keeps_its_offsets()
    {
        Respond<DeleteGroupsRequest>(
            (_, _) => new DeleteGroupsResponse { Results = [new() { GroupId = "g", ErrorCode = (short)ErrorCode.NonEmptyGroup }] });
        var delete = await Assert.ThrowsAsync<GroupException>(() => _admin.DeleteGroupAsync("g"));
        Assert.Contains("it has members", delete.Message, StringComparison.Ordinal);

        Respond<OffsetCommitRequest>((_, _) => new OffsetCommitResponse
        {
            Topics =
                [new()
                {
                    Name = "orders",
                    Partitions = [new() { PartitionIndex = 1, ErrorCode = (short)ErrorCode.UnknownMemberId }, new() { PartitionIndex = 0 }],
                }],
        });
        var alter = await Assert.ThrowsAsync<GroupException>(() => _admin.AlterGroupOffsetsAsync(
            "g", new Dictionary<TopicPartition, Offset> { [Orders] = new(1), [new TopicPartition("orders", 1)] = new(2) }));
        Assert.Equal(SessionError.UnknownMember, alter.Error);
        Assert.Contains("orders-1", alter.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Groups_are_listed_from_every_node()
    {
        Respond<ListGroupsRequest>(
            (port, _) =>
                new ListGroupsResponse
                {
                    Groups = [new() { GroupId = $"g-{4 - port}", ProtocolType = "consumer", GroupState = "Stable" }],
                });
        Assert.Equal(["g-1", "g-2", "g-3"], (await _admin.ListGroupsAsync()).Select(group => group.GroupId));
    }

    [Fact]
    public async Task Failed_reassignments_are_named_and_cancelling_none_is_not_an_error()
    {
        var errors = new[] { ErrorCode.NoReassignmentInProgress, ErrorCode.None };
        Respond<AlterPartitionReassignmentsRequest>((_, request) => new AlterPartitionReassignmentsResponse
        {
            Responses = [.. request.Topics.Select(topic => new AlterPartitionReassignmentsResponse.ReassignableTopicResponse
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(partition => new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
                {
                    PartitionIndex = partition.PartitionIndex,
                    ErrorCode = (short)(partition.Replicas is null ? errors[partition.PartitionIndex] : ErrorCode.InvalidReplicaAssignment),
                })],
            })],
        });
        TopicPartition[] both = [Orders, new("orders", 1)];

        Assert.Equal([both[1]], await _admin.CancelReassignmentsAsync(both));
        var refused = await Assert.ThrowsAsync<BrokerException>(() => _admin.ReassignPartitionsAsync(both, [new NodeId(7)]));

        Assert.StartsWith(
            "The reassignment of orders-0 was not started, nor that of orders-1: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unsupported_API_fails_at_once()
    {
        _brokers.Missing.Add(ApiKey.ListPartitionReassignments);
        Assert.Equal(
            SessionError.UnsupportedVersion, (await Assert.ThrowsAsync<BrokerException>(() => _admin.ListReassignmentsAsync())).Error);
    }

    private AdminOptions Options() => new("n:1")
    {
        Network = _brokers,
        Backoff = new BackoffSettings(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(20)),
    };

    /// <summary>Scripts the response to one request type. Metadata requests are still served.</summary>
    private void Respond<T>(Func<int, T, IResponse> respond)
        where T : IRequest => _brokers.Response = (port, request) => request is T sent ? respond(port, sent) : Metadata(request);

    private List<(int Port, T Request)> Requests<T>() =>
        [.. _brokers.Received.Where(sent => sent.Request is T).Select(sent => (sent.Port, (T)sent.Request))];

    private IResponse Metadata(IRequest request)
    {
        if (request is FindCoordinatorRequest)
        {
            return new FindCoordinatorResponse { NodeId = _coordinator, Host = "n", Port = _coordinator };
        }

        var names = Assert.IsType<MetadataRequest>(request).Topics?.Select(topic => topic.Name!) ?? ["orders", "bills", "__x"];
        return new MetadataResponse
        {
            ClusterId = "cluster",
            ControllerId = 3,
            Brokers = [.. Enumerable.Range(1, 3)
                .Select(node => new MetadataResponse.MetadataResponseBroker { NodeId = node, Host = "n", Port = node })],
            Topics = [.. names.Reverse().Select(name => name == "gone"
                ? new MetadataResponse.MetadataResponseTopic { Name = name, ErrorCode = (short)ErrorCode.UnknownTopicOrPartition }
                : new MetadataResponse.MetadataResponseTopic
                {
                    Name = name,
                    IsInternal = name == "__x",
                    Partitions = [new() { LeaderId = _leader, ReplicaNodes = [2], IsrNodes = [2] }],
                })],
        };
    }

    private static MetadataResponse StaleMetadata(ErrorCode error = ErrorCode.UnknownTopicOrPartition) =>
        new() { Topics = [new() { Name = "orders", ErrorCode = (short)error }] };

    private static CreateTopicsResponse Created(ErrorCode error, string? message = null) =>
        new() { Topics = [new() { Name = "orders", ErrorCode = (short)error, ErrorMessage = message }] };

    private static ListOffsetsResponse Offsets(ListOffsetsRequest request, ErrorCode error) => new()
    {
        Topics =
            [new()
            {
                Name = "orders",
                Partitions = [new() { ErrorCode = (short)error, Offset = 42, Timestamp = request.Topics[0].Partitions[0].Timestamp }],
            }],
    };
}
