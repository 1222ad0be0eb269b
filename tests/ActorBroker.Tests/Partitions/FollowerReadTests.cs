using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>Consumers that fetch from the closest replica (KIP-392).</summary>
public sealed class FollowerReadTests
{
    [Fact]
    public async Task Follower_serves_committed_records_to_nearby_consumers()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        using var batches =
            (await Eventually.GetAsync(
                () => AskAsync(trio, 2, 0), response => response is Fetched { Batches: not null }) as Fetched)!.Batches;

        Assert.Equal(
            FetchError.NotLeader,
            Assert.IsType<FetchRefused>(await trio.AskAsync(2, new Fetch(default, Offset.Zero, 100, 0, LeaderEpoch.None))).Error);
    }

    [Fact]
    public async Task Follower_does_not_serve_uncommitted_records()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        trio.CutOff(3);
        await trio.StoreAsync(1, "committed");
        trio.Cut(2, 1);    // it receives records, but its acknowledgements are lost
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.Batch("a"), Acks.Leader));

        // The follower refuses a fetch at offset 2 until it has received the uncommitted record.
        var fetched = await Eventually.GetAsync(() => AskAsync(trio, 2, 2), response => response is Fetched);

        Assert.Equal(1, Assert.IsType<Fetched>(fetched).HighWatermark.Value);
        Assert.Null(Assert.IsType<Fetched>(await AskAsync(trio, 2, 1)).Batches);
    }

    [Fact]
    public async Task Consumer_waiting_at_a_follower_gets_new_records()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var route = trio[2].Directory.Find(ReplicaTrio.Name)!;
        var responses = Channels.Receive(trio[2].System, route.Actor, Near(2, 0) with { BytesMin = 1 });
        Assert.IsType<FetchParked>(await responses.NextAsync());

        await trio.StoreAsync(1, "a");

        var fetched = Assert.IsType<Fetched>(await responses.NextAsync());
        Assert.Equal(1, fetched.Next.Value);
        fetched.Batches!.Dispose();
    }

    [Fact]
    public async Task Leader_redirects_a_consumer_only_to_a_follower_that_has_its_offset()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.AreSameAsync(1, 2, 3);
        var sent = await Eventually.GetAsync(() => trio.AskAsync(1, Near(3, 1)), response => response is Fetched { ReadAt.Value: 3 });
        trio.CutOff(3);
        await trio.StoreAsync(1, "b", "c");

        using var served = Assert.IsType<Fetched>(await trio.AskAsync(1, Near(3, 2))).Batches;

        Assert.Null(Assert.IsType<Fetched>(sent).Batches);
        Assert.NotNull(served);
    }

    [Fact]
    public async Task Leader_does_not_redirect_a_consumer_whose_offset_is_before_the_log_start()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await Eventually.GetAsync(() => trio.AskAsync(1, Near(3, 0)), response => response is Fetched { ReadAt.Value: 3 });

        var response = await trio.AskAsync(1, Near(3, -1));

        Assert.Equal(FetchError.OffsetOutOfRange, Assert.IsType<FetchRefused>(response).Error);
    }

    [Fact]
    public async Task Follower_leaves_offset_out_of_range_to_the_leader()
    {
        await using var trio = await ReplicaTrio.StartAsync();

        Assert.Equal(FetchError.OffsetNotAvailable, Assert.IsType<FetchRefused>(await AskAsync(trio, 2, 5)).Error);
    }

    [Fact]
    public async Task Follower_without_a_leader_rejects_fetches()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var route = trio[2].Directory.Find(ReplicaTrio.Name)!;
        var responses = Channels.Receive(trio[2].System, route.Actor, Near(2, 0) with { BytesMin = 1 });
        Assert.IsType<FetchParked>(await responses.NextAsync());

        trio.CutOff(2);

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await responses.NextAsync()).Error);
    }

    private static Fetch Near(int node, long from) =>
        new(default, new Offset(from), 1 << 20, 0, LeaderEpoch.None) { ReadReplica = new NodeId(node) };

    private static Task<IReply> AskAsync(ReplicaTrio trio, int node, long from) => trio.AskAsync(node, Near(node, from));
}
