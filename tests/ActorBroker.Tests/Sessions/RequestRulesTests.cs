using System.Collections.Immutable;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Shares;
using ActorBroker.Tests.Support;
using Akka.Actor;
using static ActorBroker.Messages.AccessOperation;

namespace ActorBroker.Tests.Sessions;

/// <summary>Partial refusals, filters and revocations. The console's AuthorizationTests have each request's permissions.</summary>
public sealed class RequestRulesTests : KafkaKit
{
    private const string Principal = "User:ANONYMOUS";
    private static readonly ErrorCode[] NotAllowed =
    [
        ErrorCode.TopicAuthorizationFailed, ErrorCode.GroupAuthorizationFailed, ErrorCode.ClusterAuthorizationFailed,
        ErrorCode.TransactionalIdAuthorizationFailed,
    ];

    [Fact]
    public async Task Metadata_v13_refuses_a_topic_without_a_top_level_error()
    {
        using var client = Connect([(Describe, ResourceKind.Topic, "mine")], handler => handler);

        var metadata = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "a" }] }, 13);

        Assert.Equal((0, ErrorCode.TopicAuthorizationFailed), (metadata.ErrorCode, Error(metadata.Topics[0].ErrorCode)));
    }

    [Fact]
    public async Task CreateTopics_returns_no_settings_without_DescribeConfigs()
    {
        Topic("t");
        using var client = Connect([(Create, ResourceKind.Topic, "t")], handler => handler);

        var asked = client.AskAsync<CreateTopicsResponse>(new CreateTopicsRequest { Topics = [new() { Name = "t" }] }, 7);
        var command = Controller.ExpectMsg<ActorBroker.Controller.CreateTopic>();
        Controller.Reply(new ActorBroker.Controller.TopicReady(command.Id, Image.Topic("t")!));

        var topic = (await asked).Topics[0];
        Assert.Equal((0, ErrorCode.TopicAuthorizationFailed), (topic.ErrorCode, Error(topic.TopicConfigErrorCode)));
        Assert.Empty(topic.Configs ?? []);
    }

    [Fact]
    public async Task A_share_fetch_needs_Read_on_each_topic_of_its_session()
    {
        Topic("t");
        var shares = CreateTestProbe();
        using var client = Connect([(Read, ResourceKind.Group, "g"), (Describe, ResourceKind.Topic, "t")], handler => handler, shares);
        var fetch = new ShareFetchRequest { GroupId = "g", MemberId = "m", ShareSessionEpoch = 1, MaxRecords = 1 };
        var asked = client.AskAsync<ShareFetchResponse>(fetch, 2);

        var id = shares.ExpectMsg<AdvanceShareSession>().Id;
        shares.Reply(new ShareSessionAdvanced(id, null, [new(new(Image.Topic("t")!.Id, 0), shares, IsFetched: true)]));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Error((await asked).Responses[0].Partitions[0].ErrorCode));
    }

    /// <summary>Resources that were not requested by name are filtered out, not rejected.</summary>
    [Fact]
    public async Task Listings_contain_only_what_the_client_may_describe()
    {
        Topic("mine");
        Topic("secret");
        using var client = Connect(
            [(Read, ResourceKind.Topic, "mine"), (Describe, ResourceKind.Group, "mine"), (Describe, ResourceKind.TransactionalId, "mine")],
            handler => handler.Key is ApiKey.Metadata
                ? handler
                : new StubHandler(handler.Key, handler.Min, handler.Max, _ => handler.Key == ApiKey.ListGroups
            ? new ListGroupsResponse { Groups = [new() { GroupId = "mine" }, new() { GroupId = "secret" }] }
            : new ListTransactionsResponse
            {
                TransactionStates = [new() { TransactionalId = "mine" }, new() { TransactionalId = "secret" }],
            }));

        Assert.Equal(
            ["mine"],
            (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 9)).Topics.Select(topic => topic.Name));
        Assert.Equal(
            ["mine"], (await client.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 4)).Groups.Select(group => group.GroupId));
        Assert.Equal(
            ["mine"], (await client.AskAsync<ListTransactionsResponse>(new ListTransactionsRequest(), 0)).TransactionStates.Select(
                each => each.TransactionalId));
    }

    /// <summary>Pagination cursors, responses to rejected requests and committed offsets can also reveal topic names.</summary>
    [Fact]
    public async Task Names_do_not_leak_through_other_responses()
    {
        Topic("mine");
        Topic("secret");
        (AccessOperation, ResourceKind, string)[] permissions =
            [(Describe, ResourceKind.Topic, "mine"), (Describe, ResourceKind.Group, "g")];
        using var client = Connect(
            permissions, handler => handler.Key != ApiKey.OffsetFetch
                ? handler
                : new StubHandler(handler.Key, handler.Min, handler.Max, _ => new OffsetFetchResponse
                {
                    Groups =
                [new()
                {
                    GroupId = "g",
                    Topics = [new() { Name = "mine", Partitions = [new()] }, new() { Name = "secret", Partitions = [new()] }],
                }],
                }));

        var page = await client.AskAsync<DescribeTopicPartitionsResponse>(
            new DescribeTopicPartitionsRequest { ResponsePartitionLimit = 1 }, 0);
        Assert.Equal((1, null), (page.Topics.Count, page.NextCursor));
        var all = await client.AskAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = null }] }, 8);
        Assert.Equal(["mine"], all.Groups[0].Topics.Select(topic => topic.Name));
        var named = await client.AskAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = [new() { Name = "secret", PartitionIndexes = [0] }] }] }, 8);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.TopicAuthorizationFailed],
            named.Groups[0].Topics.Select(topic => Error(topic.Partitions[0].ErrorCode)));

        client.ClientId = new string('x', 30_001);
        Assert.Equal(
            ["mine"],
            (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 9)).Topics.Select(topic => topic.Name));
    }

    /// <summary>The authorized parts of a request are served despite the unauthorized ones.</summary>
    [Fact]
    public async Task Forbidden_parts_are_refused_and_the_others_served()
    {
        Topic("mine");
        using var client = Connect([(Describe, ResourceKind.Topic, "mine")], handler => handler);

        var response = await client.AskAsync<MetadataResponse>(
            new MetadataRequest
            {
                Topics = [new() { Name = "secret" }, new() { Name = "mine" }, new() { Name = "none" }],
                AllowAutoTopicCreation = false,
            }, 9);

        Assert.Equal(
            [("mine", ErrorCode.None), ("none", ErrorCode.TopicAuthorizationFailed), ("secret", ErrorCode.TopicAuthorizationFailed)],
            response.Topics.Select(topic => (topic.Name!, Error(topic.ErrorCode))).Order());
        Assert.NotEmpty(response.Brokers);
    }

    /// <summary>A fetch session need not name its topics in each request, so the node checks the ACLs every time.</summary>
    [Fact]
    public async Task Fetch_session_stops_serving_a_topic_when_permission_is_revoked()
    {
        var partition = Topic("t");
        using var client = Connect([(Read, ResourceKind.Topic, "t")], handler => handler);
        var first = client.AskAsync<FetchResponse>(
            new FetchRequest
            {
                SessionEpoch = 0,
                MaxBytes = 1000,
                Topics = [new() { Topic = "t", Partitions = [new() { PartitionMaxBytes = 1000 }] }],
            }, 11);
        var fetch = partition.ExpectMsg<Fetch>();
        partition.Reply(new FetchRefused(fetch.Id, FetchError.NotLeader, Offset.Zero, Offset.Zero));
        var session = (await first).SessionId;
        Assert.NotEqual(0, session);

        Image = Image with { Access = AclTable.Empty };
        var second = await client.AskAsync<FetchResponse>(new FetchRequest { SessionId = session, SessionEpoch = 1, MaxBytes = 1000 }, 11);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Error(second.Responses[0].Partitions[0].ErrorCode));
    }

    [Fact]
    public async Task Waiting_fetch_gets_no_records_after_permission_is_revoked()
    {
        var partition = Topic("t");
        using var client = Connect([(Read, ResourceKind.Topic, "t")], handler => handler);
        var waiting = client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0, maxWaitMs: 20_000), 11);
        var fetch = partition.ExpectMsg<Fetch>();

        Image = Image with { Access = AclTable.Empty };
        partition.Reply(new Fetched(fetch.Id, BatchLease.CopyOf(KafkaRequests.Batch("late")), new Offset(1), new Offset(1), Offset.Zero));

        var response = (await waiting).Responses[0].Partitions[0];
        Assert.Equal((ErrorCode.TopicAuthorizationFailed, 0), (Error(response.ErrorCode), response.Records?.Length));
    }

    [Fact]
    public async Task Request_by_topic_id_does_not_reveal_the_name()
    {
        Topic("secret");
        using var client = Connect([], handler => handler);

        var response = await client.AskAsync<DeleteTopicsResponse>(
            new DeleteTopicsRequest { Topics = [new() { Name = null, TopicId = Image.Topic("secret")!.Id }] }, 6);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Error(response.Responses[0].ErrorCode));
        Assert.DoesNotContain("secret", $"{response.Responses[0].Name} {response.Responses[0].ErrorMessage}", StringComparison.Ordinal);
    }

    /// <summary>The id is unknown, or belongs to one of the client's own topics.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task An_id_beside_a_name_does_not_let_a_client_delete_that_topic(bool isOwnId)
    {
        Topic("mine");
        Topic("secret");
        var topic = new DeleteTopicsRequest.DeleteTopicState
        {
            Name = "secret",
            TopicId = isOwnId ? Image.Topic("mine")!.Id : Guid.NewGuid(),
        };

        Assert.False(
            await IsServedAsync(
                new Row(new DeleteTopicsRequest { Topics = [topic] }, 6), [(AccessOperation.Delete, ResourceKind.Topic, "mine")]));
    }

    [Theory, InlineData(10, false), InlineData(11, true)]
    public async Task An_id_beside_a_name_does_not_let_a_client_create_that_topic(short version, bool isOwnId)
    {
        Topic("mine");
        var topic = new MetadataRequest.MetadataRequestTopic { Name = "new", TopicId = isOwnId ? Image.Topic("mine")!.Id : Guid.NewGuid() };

        Assert.False(
            await IsServedAsync(
                new Row(new MetadataRequest { Topics = [topic], AllowAutoTopicCreation = true }, version),
                [(Describe, ResourceKind.Topic, "mine")]));
    }

    [Fact]
    public async Task Naming_a_group_twice_in_OffsetFetch_reveals_no_more_topics()
    {
        using var client = Connect(
            [(Describe, ResourceKind.Group, "g")],
            handler => new StubHandler(handler.Key, handler.Min, handler.Max, _ => new OffsetFetchResponse
            {
                Groups = [new() { GroupId = "g" }, new() { GroupId = "g", Topics = [new() { Name = "secret", Partitions = [new()] }] }],
            }));

        var response = await client.AskAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = [] }, new() { GroupId = "g", Topics = null }] }, 8);

        Assert.Empty(response.Groups.SelectMany(group => group.Topics));
    }

    /// <summary>A member that subscribes by a pattern lists no topic names, and its current assignment is empty until its next heartbeat.
    /// The topic therefore appears only in the target assignment.</summary>
    [Fact]
    public async Task Target_assignment_hides_topics_that_the_client_may_not_describe()
    {
        using var client = Connect(
            [(Describe, ResourceKind.Group, "g")],
            handler => new StubHandler(handler.Key, handler.Min, handler.Max, _ => new ConsumerGroupDescribeResponse
            {
                Groups =
                [new()
                {
                    GroupId = "g",
                    Members =
                        [new() { Assignment = new(), TargetAssignment = new() { TopicPartitions = [new() { TopicName = "secret" }] } }],
                }],
            }));

        var group =
            (await client.AskAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 0)).Groups[0];

        Assert.Equal((ErrorCode.TopicAuthorizationFailed, 0), (Error(group.ErrorCode), group.Members.Count));
    }

    /// <returns>Whether the request reached the handler with nothing rejected.</returns>
    private async Task<bool> IsServedAsync(Row row, (AccessOperation, ResourceKind, string)[] permissions)
    {
        var isServed = false;
        using var client = Connect(permissions, handler => new StubHandler(handler.Key, handler.Min, handler.Max, body =>
        {
            isServed = true;
            return MessageShape.Refuse(body, ErrorCode.None, "");    // echoes everything that was requested
        }));
        var response = await client.AskAsync<IResponse>(row.Request, row.Version);
        return isServed && !MessageValues.Of(response, "ErrorCode").Any(code => NotAllowed.Contains((ErrorCode)(short)code));
    }

    private ProbedConnection Connect(
        (AccessOperation Operation, ResourceKind Resource, string Name)[] permissions, Func<RequestHandler, RequestHandler> wrapHandler,
        IActorRef? shares = null)
    {
        Image = Image with
        {
            Access = new AclTable(
                [.. permissions.Select(right => new AccessRule(right.Resource, right.Name, false, Principal, "*", right.Operation, true))]),
        };
        var connection = new ProbedConnection();
        var node = Node() with
        {
            Security = new ClientSecurity(new AccessSettings(true, ImmutableHashSet.Create("User:root")), CertificateUser.Cn, null),
        };
        node = node with { Shares = shares ?? ActorRefs.Nobody };
        var table = RequestTable.Default().With(wrapHandler);
        Sys.ActorOf(Props.Create(() => new ClientSessionActor(connection, node, table, new SessionClock(node.Settings))));
        return connection;
    }

    private sealed record Row(IRequest Request, short Version);

    /// <summary>A stub for the handler of one API key.</summary>
    private sealed class StubHandler(ApiKey key, short min, short max, Func<IRequest, IResponse> response) : RequestHandler(key, min, max)
    {
        public override void Handle(PendingRequest request, IRequest body) => request.Reply(response(body));
    }
}
