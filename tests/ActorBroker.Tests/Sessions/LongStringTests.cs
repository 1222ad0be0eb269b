using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Sessions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Newer request versions allow strings that no record or older version can hold. They are rejected before anything stores
/// them.</summary>
public sealed class LongStringTests : KafkaKit
{
    private static readonly string TooLong = new('z', 40_000);

    public static IEnumerable<object[]> Requests => new TheoryData<IRequest, short>
    {
        { new InitProducerIdRequest { TransactionalId = TooLong }, 4 },
        { new AddOffsetsToTxnRequest { TransactionalId = "t", GroupId = TooLong }, 3 },
        {
            new TxnOffsetCommitRequest { TransactionalId = "t", GroupId = TooLong, Topics = [new() { Name = "t", Partitions = [new()] }] },
            3
        },
        { new OffsetCommitRequest { GroupId = TooLong, Topics = [new() { Name = "t", Partitions = [new()] }] }, 8 },
        {
            new OffsetCommitRequest
            {
                GroupId = "g",
                Topics = [new() { Name = "t", Partitions = [new() { CommittedMetadata = TooLong }] }],
            },
            8
        },
        { new JoinGroupRequest { GroupId = "g", GroupInstanceId = TooLong }, 9 },
        { new JoinGroupRequest { GroupId = "g", Protocols = [new() { Name = TooLong }] }, 9 },
        { new SyncGroupRequest { GroupId = "g", Assignments = [new() { MemberId = TooLong }] }, 5 },
        { new ConsumerGroupHeartbeatRequest { GroupId = "g", MemberId = TooLong }, 1 },
        { new ConsumerGroupHeartbeatRequest { GroupId = "g", MemberId = "m", SubscribedTopicNames = [TooLong] }, 1 },
        { new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = [TooLong] }, 4 },
        { new CreateTopicsRequest { Topics = [new() { Name = TooLong }] }, 7 },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    internal async Task Overlong_string_is_rejected_immediately_in_any_field(IRequest request, short version)
    {
        Topic("__consumer_offsets");
        var response = await AskAsync<IResponse>(request, version);

        Assert.Contains(ErrorCode.InvalidRequest, MessageValues.Of(response, "ErrorCode").Select(error => (ErrorCode)(short)error));
        Assert.All(
            MessageValues.Of(response, "ErrorMessage").Except([""]),    // not every version has this field
            message => Assert.Equal("it has a string of 40000 bytes; the limit is 30000", message));
        ExpectNothing(Groups);
        ExpectNothing(Controller);
    }

    /// <summary>The client id is limited too, because the stored member id is derived from it.</summary>
    [Fact]
    public async Task Overlong_client_id_is_rejected()
    {
        var client = Connect();
        client.ClientId = new string('c', 30_001);

        Assert.Equal(
            ErrorCode.InvalidRequest,
            Error((await client.AskAsync<JoinGroupResponse>(new JoinGroupRequest { GroupId = "g" }, 4)).ErrorCode));
    }

    /// <summary>The error response echoes the overlong topic name and must still be writable in an old version. librdkafka sends overlong
    /// names even in versions that cannot hold them.</summary>
    [Fact]
    public void Error_response_fits_old_versions()
    {
        using var writer = new WireWriter();
        MessageShape.Refuse(
            new TxnOffsetCommitRequest { Topics = [new() { Name = TooLong, Partitions = [new()] }] }, ErrorCode.InvalidRequest, "too long")
                .Write(writer, 2);
    }
}
