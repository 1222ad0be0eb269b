using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Shares;

/// <summary>A group with the default <c>share.auto.offset.reset=latest</c> receives all that is written after it began to read.</summary>
public sealed class ShareStartTests : IAsyncLifetime, IDisposable
{
    private const string Name = "q";

    private readonly TemporaryFolder _folder = new();
    private readonly ShareNode _node;

    public ShareStartTests() => _node = new() { Options = new() { DataFolder = _folder.Path } };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Partitions_that_are_added_or_first_fetched_late_lose_nothing_across_a_coordinator_restart()
    {
        await _node.Client.CreateTopicAsync(Name, 2);
        await _node.Client.ProduceAsync(Name, 0, "old");
        await JoinAndLeaveAsync();
        Assert.Equal((-1, -1), await _node.OffsetAsync(Name, 1));
        await _node.DisposeAsync();
        await _node.InitializeAsync();

        await AddPartitionAsync(3);
        await _node.Client.ProduceAsync(Name, 0, "a");
        await _node.Client.ProduceAsync(Name, 2, "b", "c");
        await JoinAndLeaveAsync();

        Assert.Equal(((1, 1), (0, 2)), (await _node.OffsetAsync(Name, 0), await _node.OffsetAsync(Name, 2)));
        Assert.Equal(("a1", "b1 c1"), (await FetchAsync(0), await FetchAsync(2)));
    }

    [Fact]
    public async Task Topic_that_is_created_or_re_created_after_the_subscription_is_read_from_its_beginning()
    {
        await JoinAndLeaveAsync();
        await _node.Client.CreateTopicAsync(Name, 1);
        await _node.Client.ProduceAsync(Name, 0, "a");
        Assert.Equal("a1", await FetchAsync(0));

        await _node.Client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = [Name], TimeoutMs = 30_000 }, 4);
        await _node.Client.CreateTopicAsync(Name, 1);
        await _node.Client.ProduceAsync(Name, 0, "b");
        await JoinAndLeaveAsync();

        Assert.Equal("b1", await FetchAsync(0));
    }

    [Fact]
    public async Task Group_whose_offsets_were_set_receives_a_partition_that_is_added_before_its_first_member()
    {
        await _node.Client.CreateTopicAsync(Name, 1);
        await Eventually.TrueAsync(async () => await _node.AlterAsync(Name, 0) == ErrorCode.None);
        await AddPartitionAsync(2);
        await _node.Client.ProduceAsync(Name, 1, "a");
        await JoinAndLeaveAsync();

        Assert.Equal(((0, 0), "a1"), (await _node.OffsetAsync(Name), await FetchAsync(1)));
    }

    [Fact]
    public async Task Group_starts_again_after_its_offsets_are_deleted()
    {
        await _node.Client.CreateTopicAsync(Name, 1);
        await JoinAndLeaveAsync();
        await _node.Client.ProduceAsync(Name, 0, "skipped");
        var request = new DeleteShareGroupOffsetsRequest { GroupId = Name, Topics = [new() { TopicName = Name }] };
        Assert.Equal(0, (await _node.Client.AskAsync<DeleteShareGroupOffsetsResponse>(request, 0)).Responses[0].ErrorCode);
        await JoinAndLeaveAsync();
        await _node.Client.ProduceAsync(Name, 0, "a");

        Assert.Equal("a1", await FetchAsync(0));
    }

    [Theory]
    [InlineData(true, "old1")]
    [InlineData(false, "new1")]
    public async Task The_first_member_decides_where_the_group_starts(bool isFirstFromEarliest, string first)
    {
        await _node.Client.CreateTopicAsync(Name, 1);
        await _node.Client.ProduceAsync(Name, 0, "old");
        await JoinAndLeaveAsync(isFirstFromEarliest);
        await _node.DisposeAsync();
        await _node.InitializeAsync();

        await _node.Client.ProduceAsync(Name, 0, "new");
        await JoinAndLeaveAsync(!isFirstFromEarliest);

        Assert.Equal(first, (await FetchAsync(0)).Split(' ')[0]);
    }

    private async Task JoinAndLeaveAsync(bool startsAtEarliest = false)
    {
        await Eventually.TrueAsync(async () => (await _node.HeartbeatAsync(Name, "m", 0, startsAtEarliest)).ErrorCode == 0);
        Assert.Equal(0, (await _node.HeartbeatAsync(Name, "m", -1)).ErrorCode);
    }

    private async Task AddPartitionAsync(int count)
    {
        var request = new CreatePartitionsRequest { TimeoutMs = 30_000 };
        request.Topics.Add(new() { Name = Name, Count = count, Assignments = null });
        Assert.Equal(0, (await _node.Client.AskAsync<CreatePartitionsResponse>(request, 2)).Results[0].ErrorCode);
    }

    private async Task<string> FetchAsync(int partition)
    {
        using var session = await _node.ConnectAsync(Name);
        session.Partition = partition;
        return await session.FetchAsync();
    }
}
