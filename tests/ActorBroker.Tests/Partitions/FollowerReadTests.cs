using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>Consumers that fetch from the closest replica (KIP-392).</summary>
public sealed class FollowerReadTests
{
    [Fact]
    public async Task A_follower_shows_what_is_committed_to_whom_it_is_near()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        using var batches = (await Eventually.GetAsync(() => AskAsync(trio, 2, 0), answer => answer is Fetched { Batches: not null }) as Fetched)!.Batches;

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await trio.AskAsync(2, new Fetch(default, Offset.Zero, 100, 0, LeaderEpoch.None))).Error);
    }

    [Fact]
    public async Task A_record_that_a_follower_has_and_most_others_may_not_have_is_not_shown()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        trio.CutOff(3);
        await trio.StoreAsync(1, "committed");
        trio.Cut(2, 1);    // it receives records, but its acknowledgements are lost
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.Batch("a"), Acks.Leader));

        var fetched = await Eventually.GetAsync(() => AskAsync(trio, 2, 2), answer => answer is Fetched);    // until then it does not have it

        Assert.Equal(1, Assert.IsType<Fetched>(fetched).HighWatermark.Value);
        Assert.Null(Assert.IsType<Fetched>(await AskAsync(trio, 2, 1)).Batches);
    }

    [Fact]
    public async Task A_consumer_that_waits_at_a_follower_gets_what_comes()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var route = trio[2].Directory.Find(ReplicaTrio.Name)!;
        var answers = Channels.Receive(trio[2].System, route.Actor, Near(2, 0) with { BytesMin = 1 });
        Assert.IsType<FetchParked>(await answers.NextAsync());

        await trio.StoreAsync(1, "a");

        var fetched = Assert.IsType<Fetched>(await answers.NextAsync());
        Assert.Equal(1, fetched.Next.Value);
        fetched.Batches!.Dispose();
    }

    [Fact]
    public async Task A_leader_sends_a_consumer_to_a_follower_that_has_come_as_far_and_serves_it_otherwise()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.AreSameAsync(1, 2, 3);
        var sent = await Eventually.GetAsync(() => trio.AskAsync(1, Near(3, 1)), answer => answer is Fetched { ReadAt.Value: 3 });
        trio.CutOff(3);
        await trio.StoreAsync(1, "b", "c");

        using var served = Assert.IsType<Fetched>(await trio.AskAsync(1, Near(3, 2))).Batches;

        Assert.Null(Assert.IsType<Fetched>(sent).Batches);
        Assert.NotNull(served);
    }

    [Fact]
    public async Task A_follower_leaves_it_to_the_leader_to_say_that_there_is_no_such_offset()
    {
        await using var trio = await ReplicaTrio.StartAsync();

        Assert.Equal(FetchError.OffsetNotAvailable, Assert.IsType<FetchRefused>(await AskAsync(trio, 2, 5)).Error);
    }

    [Fact]
    public async Task A_follower_without_a_leader_sends_its_consumers_away()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var route = trio[2].Directory.Find(ReplicaTrio.Name)!;
        var answers = Channels.Receive(trio[2].System, route.Actor, Near(2, 0) with { BytesMin = 1 });
        Assert.IsType<FetchParked>(await answers.NextAsync());

        trio.CutOff(2);

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await answers.NextAsync()).Error);
    }

    private static Fetch Near(int node, long from) => new(default, new Offset(from), 1 << 20, 0, LeaderEpoch.None) { Near = new NodeId(node) };

    private static Task<IReply> AskAsync(ReplicaTrio trio, int node, long from) => trio.AskAsync(node, Near(node, from));
}
