using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Kafka.Tests;

/// <summary>The bytes are bodies of DescribeCluster requests, version 0, as release 1.5.0 encodes them.</summary>
public sealed class PreviousReleaseRequestsTests
{
    private static readonly Guid Id = Guid.Parse("01020304-0506-0708-090a-0b0c0d0e0f10");

    private static readonly (IRequest Request, string Bytes)[] Requests =
    [
        (new DescribeNodeMetricsRequest(), "0001E8070101"),
        (new DescribeNodeClientsRequest(), "0001EA070101"),
        (new DescribeScrubRequest { ScrubId = Id }, "0001E9071C01000102030405060708090A0B0C0D0E0F1000000000000000000000"),
        (new StartScrubRequest { ScrubId = Id, Topic = "t", BytesPerSecond = 7 },
            "0001E9071D01010102030405060708090A0B0C0D0E0F100274000000000000000700"),
        (new CancelScrubsRequest(), "0001E9071C01020000000000000000000000000000000000000000000000000000"),
        (new StartScrubRequest { ScrubId = Id, BytesPerSecond = 7, DecodesRecords = true },
            "0001E9071C01030102030405060708090A0B0C0D0E0F1000000000000000000700"),
        (new RebalanceClusterRequest { IsDryRun = true }, "0001EB070101"),
        (new RebalanceClusterRequest(), "0001EB070102"),
        (new ListTrashRequest { Topic = "t", IncludeSizes = true }, "0001EC0715010001027400000000000000000000000001000101"),
        (new OpenTrashEntryRequest { EntryId = "e", Topic = "t" }, "0001EC071301010265027400000000000000000000000000"),
        (new ReadTrashEntryRequest { EntryId = "e", Topic = "t", PartitionIndex = 2, Offset = 3 },
            "0001EC071301020265027400000002000000000000000300"),
        (new PurgeTrashEntryRequest { EntryId = "e", Topic = "t" }, "0001EC071301030265027400000000000000000000000000"),
        (new UndeleteTopicRequest { EntryId = "e", Topic = "t" }, "0001EC071301040265027400000000000000000000000000"),
        (new UndeleteTopicRequest { EntryId = "e", Topic = "t", AcceptsLoss = true }, "0001EC071301050265027400000000000000000000000000"),
        (new AcceptAlarmRequest { EntryId = "e", Topic = "t" }, "0001EC071301060265027400000000000000000000000000"),
    ];

    private static readonly IResponseWithError[] Responses =
    [
        new DescribeNodeMetricsResponse { Metrics = new() { Connections = 3 } },
        new DescribeNodeClientsResponse { Clients = new() { ObservedMs = 3 } },
        new StartScrubResponse { Scrub = new() { Found = 3 } },
        new DescribeScrubResponse { Scrub = new() { Found = 3 } },
        new CancelScrubsResponse { Scrub = new() { Found = 3 } },
        new RebalanceClusterResponse { Plan = new() { Note = "even" } },
        new ListTrashResponse { Trash = new() { RoomBytes = 3 } },
        new OpenTrashEntryResponse { Trash = new() { Coordinators = 3 } },
        new ReadTrashEntryResponse { Records = new byte[] { 1, 2, 3 } },
        new PurgeTrashEntryResponse { ThrottleTimeMs = 3 },
        new UndeleteTopicResponse(),
        new UndeleteTopicResponse { ErrorCode = (short)ErrorCode.InvalidReplicaAssignment, ErrorMessage = "records are missing" },
        new AcceptAlarmResponse(),
    ];

    [Fact]
    public void A_request_is_wrapped_as_the_previous_release_expects() =>
        Assert.All(Requests, each => Assert.Equal(each.Bytes, HexOf(PreviousReleaseRequests.Wrap(each.Request)!.Write)));

    [Fact]
    public void A_request_of_the_previous_release_is_unwrapped() => Assert.All(Requests, each =>
    {
        var reader = new WireReader(Convert.FromHexString(each.Bytes));
        var unwrapped = PreviousReleaseRequests.Unwrap(DescribeClusterRequest.Read(ref reader, 0))!;

        Assert.Equal((each.Request.Api, HexOf(each.Request.Write)), (unwrapped.Api, HexOf(unwrapped.Write)));
    });

    [Fact]
    public void A_response_loses_nothing_in_its_wrapper() => Assert.All(Responses, response =>
    {
        var reader = new WireReader(Convert.FromHexString(HexOf(PreviousReleaseRequests.Wrap(response).Write)));
        var unwrapped = PreviousReleaseRequests.Unwrap(response.Api, DescribeClusterResponse.Read(ref reader, 0));

        Assert.Equal((response.Api, HexOf(response.Write)), (unwrapped.Api, HexOf(unwrapped.Write)));
    });

    [Theory]
    [InlineData(ApiKey.PurgeTrashEntry)]
    [InlineData(ApiKey.UndeleteTopic)]
    [InlineData(ApiKey.AcceptAlarm)]
    public void A_change_that_another_kind_of_broker_has_ignored_is_an_error(ApiKey api) =>
        Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)PreviousReleaseRequests.Unwrap(api, new()).ErrorCode);

    private static string HexOf(Action<WireWriter, short> write)
    {
        using var writer = new WireWriter();
        write(writer, 0);
        return Convert.ToHexString(writer.ToArray());
    }
}
