using ActorBroker.Controller;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;
using Akka.Event;
using Akka.TestKit;

namespace ActorBroker.Tests.Sessions;

/// <summary>An unsupported request is rejected immediately with a non-retriable error, and logged.</summary>
public sealed class RefusalTests : KafkaKit
{
    private readonly TestProbe _log;

    public RefusalTests()
    {
        _log = CreateTestProbe();
        Sys.EventStream.SetLogLevel(LogLevel.WarningLevel);
        Sys.EventStream.Subscribe(_log.Ref, typeof(Warning));
    }

    [Fact]
    public async Task SASL_attempt_is_rejected_when_authentication_is_off()
    {
        var response = await AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, Error(response.ErrorCode));
        Assert.Empty(response.Mechanisms);
        ExpectLine("security.protocol=PLAINTEXT");
    }

    /// <summary>Logging of rejections is rate-limited, so one client's repeated rejections must not crowd out those of other
    /// clients.</summary>
    [Fact]
    public async Task Rejections_that_differ_only_in_numbers_are_logged_once()
    {
        Topic("t");
        var client = Connect();
        foreach (var days in new[] { 2, 30 })
        {
            var batch = new BatchWriter();
            batch.Add(DateTimeOffset.UtcNow.AddDays(days).ToUnixTimeMilliseconds(), NullableBytes.Null, "x"u8);
            var response = await client.AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, batch.ToArray()), 9);
            Assert.Equal(ErrorCode.InvalidTimestamp, Error(response.Responses[0].PartitionResponses[0].ErrorCode));
        }

        ExpectLine("Produce v9 refused");
        ExpectNothing(_log);
    }

    [Fact]
    public async Task Transactional_batch_without_a_transactional_id_is_rejected_by_name()
    {
        var partition = Topic("t");
        var batch = new BatchWriter { ProducerId = 1, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }.With("a");
        var response = (await AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, batch), 9)).Responses[0].PartitionResponses[0];
        Assert.Equal(ErrorCode.InvalidTxnState, Error(response.ErrorCode));
        Assert.Contains("without a transactional id", response.ErrorMessage, StringComparison.Ordinal);
        ExpectNothing(partition);
    }

    [Fact]
    public async Task Fenced_producer_is_logged_with_the_partition()
    {
        var partition = Topic("t");
        var response = AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, KafkaRequests.Batch("a")), 9);
        var append = partition.ExpectMsg<Append>();
        append.Batch.Dispose();
        partition.Reply(new AppendRefused(append.Id, AppendError.InvalidProducerEpoch, Offset.Zero));
        await response;
        ExpectLine("Produce v9 refused: t-0 InvalidProducerEpoch");
    }

    [Fact]
    public async Task Old_record_formats_and_writes_to_internal_topics_are_logged()
    {
        Assert.Equal(
            ErrorCode.UnsupportedVersion,
            Error((await AskAsync<ProduceResponse>(KafkaRequests.Produce("t", 0, [0]), 2)).Responses[0].PartitionResponses[0].ErrorCode));
        ExpectLine("Produce v2 refused: it carries a record format from before Kafka 0.11");
        await AskAsync<ProduceResponse>(KafkaRequests.Produce("__consumer_offsets", 0, KafkaRequests.Batch("a")), 9);
        ExpectLine("Produce v9 refused: __consumer_offsets is an internal topic");
    }

    [Fact]
    public async Task Controller_rejections_are_logged_and_existence_checks_are_not()
    {
        var exists = AskAsync<CreateTopicsResponse>(new CreateTopicsRequest { Topics = [new() { Name = "t" }], TimeoutMs = 1000 }, 5);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<CreateTopic>().Id, ControllerError.TopicExists, "t exists"));
        await exists;
        var wrong = AskAsync<CreateTopicsResponse>(new CreateTopicsRequest { Topics = [new() { Name = "t" }], TimeoutMs = 1000 }, 5);
        Controller.Reply(
            new ControllerRefused(Controller.ExpectMsg<CreateTopic>().Id, ControllerError.InvalidConfig, "t: no.such.setting"));
        await wrong;
        ExpectLine("CreateTopics v5 refused: t: no.such.setting");
    }

    [Fact]
    public async Task Describe_requests_return_empty_results()
    {
        Assert.Empty((await AskAsync<DescribeClientQuotasResponse>(new DescribeClientQuotasRequest(), 1)).Entries!);
        Assert.Empty(
            (await AskAsync<DescribeUserScramCredentialsResponse>(new DescribeUserScramCredentialsRequest { Users = null }, 0)).Results);
        var user = await AskAsync<DescribeUserScramCredentialsResponse>(
            new DescribeUserScramCredentialsRequest { Users = [new() { Name = "u" }] }, 0);
        Assert.Equal(("u", ErrorCode.ResourceNotFound), (user.Results[0].User, Error(user.Results[0].ErrorCode)));
        ExpectNothing(_log);
    }

    /// <summary>For every request type, the operator finds the reason in the log.</summary>
    [Fact]
    public async Task Every_invalid_or_unsupported_request_is_logged()
    {
        Topic("t");
        await ExpectLoggedAsync<DescribeAclsResponse>(new DescribeAclsRequest(), 2, "DescribeAcls v2 refused: resource type 0");
        await ExpectLoggedAsync<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 16 }] }, 4,
            "DescribeConfigs v4 refused: this broker does not accept client metrics");
        await ExpectLoggedAsync<DescribeClusterResponse>(
            new DescribeClusterRequest { EndpointType = 2 }, 1, "DescribeCluster v1 refused: only broker endpoints");
        await ExpectLoggedAsync<ElectLeadersResponse>(
            new ElectLeadersRequest { ElectionType = 7 }, 2, "ElectLeaders v2 refused: there is no election of type 7");
    }

    [Fact]
    public async Task Invalid_part_of_a_request_is_logged()
    {
        Topic("t");
        await ExpectLoggedAsync<DeleteTopicsResponse>(
            new DeleteTopicsRequest { TopicNames = ["__consumer_offsets"] }, 5,
            "DeleteTopics v5 refused: __consumer_offsets is an internal topic");
        await ExpectLoggedAsync<DeleteRecordsResponse>(
            new DeleteRecordsRequest { Topics = [new() { Name = "__consumer_offsets", Partitions = [new()] }] }, 2,
            "DeleteRecords v2 refused: __consumer_offsets is an internal topic");
        Topic("compacted");
        Reroute("compacted", route => route with { Settings = route.Settings with { CleanupPolicy = CleanupPolicy.Compact } });
        await ExpectLoggedAsync<DeleteRecordsResponse>(
            new DeleteRecordsRequest { Topics = [new() { Name = "compacted", Partitions = [new()] }] }, 2,
            "DeleteRecords v2 refused: compacted keeps the last record of each key: its cleanup.policy has no delete");
        await ExpectLoggedAsync<ListOffsetsResponse>(
            new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -99 }] }] }, 7,
            "ListOffsets v7 refused: t-0: unsupported timestamp -99");
        await ExpectLoggedAsync<AlterPartitionReassignmentsResponse>(
            new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [] }] }] }, 0,
            "AlterPartitionReassignments v0 refused: t-0: a partition needs at least one replica");
        await ExpectLoggedAsync<HeartbeatResponse>(new HeartbeatRequest { GroupId = "" }, 4, "Heartbeat v4 refused: it names no group");
    }

    [Fact]
    public async Task Failed_offset_commit_is_logged()
    {
        var commit = AskAsync<OffsetCommitResponse>(
            new OffsetCommitRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] }, 8);
        Groups.Reply(new OffsetsCommitted(Groups.ExpectMsg<CommitOffsets>().Id, [GroupError.MetadataTooLarge]));
        await commit;
        ExpectLine("OffsetCommit v8 refused: group g: MetadataTooLarge");
    }

    [Theory]
    [InlineData(new byte[] { 0x16, 3, 1, 2, 0, 1 }, "it speaks TLS, and this port does not: set security.protocol=PLAINTEXT")]
    [InlineData(new byte[] { 0x47, 0x45, 0x54, 0x20, 0x2f }, "it speaks HTTP")]
    [InlineData(new byte[] { 0x7f, 0, 0, 0, 0 }, "a request of 2130706432 bytes; the limit is 104857600")]
    [InlineData(
        new byte[] { 0, 0, 0, 12, 0, 1, 0, 3, 0, 0, 0, 9, 0, 2, 0x6d, 0x79 },
        "test (my): connection closed: Fetch v3: versions 4 to 17 are served")]
    [InlineData(
        new byte[] { 0, 0, 0, 12, 0, 99, 0, 3, 0, 0, 0, 9, 0, 2, 0x6d, 0x1b },
        "test (m?): connection closed: request 99 (99) v3 is not served here")]
    public void Forced_disconnect_is_logged_with_its_reason(byte[] sent, string line)
    {
        Connect().Send(sent);
        ExpectLine(line);
    }

    private async Task ExpectLoggedAsync<TResponse>(IRequest request, short version, string line) where TResponse : class, IResponse
    {
        await AskAsync<TResponse>(request, version);
        ExpectLine(line);
    }

    private void ExpectLine(string part) => Assert.Contains(part, _log.ExpectMsg<Warning>().ToString(), StringComparison.Ordinal);
}
