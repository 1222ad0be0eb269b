using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>A quiesced partition: its replicas send nothing and get no ticks until something happens.</summary>
public class QuiescedGroupTests
{
    private static readonly TopicPartition Second = new("t", 1);

    [Fact]
    public async Task Quiesced_group_accepts_records_immediately_and_quiesces_again()
    {
        await using var trio = await StartQuiescedAsync();

        Assert.Equal(1, await trio.StoreAsync(1, "b"));

        await trio.AreSameAsync(1, 2, 3);
        await trio.QuiescedAsync();
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task Killing_the_leader_node_triggers_a_failover()
    {
        await using var trio = await StartQuiescedAsync();

        await trio.KillAsync(1);

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
    }

    [Fact]
    public async Task Immediate_restart_of_the_leader_node_ends_with_a_leader()
    {
        await using var trio = await StartQuiescedAsync();

        await trio.KillAsync(1);
        await trio.RestartAsync(1);

        var leader = await trio.LeaderAsync(above: 1, 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task Leader_that_cannot_send_is_replaced()
    {
        await using var trio = await StartQuiescedAsync();

        trio.Cut(1, 2);
        trio.Cut(1, 3);

        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "b");
    }

    [Fact]
    public async Task Leader_that_cannot_receive_is_replaced()
    {
        await using var trio = await StartQuiescedAsync();

        trio.Cut(2, 1);
        trio.Cut(3, 1);

        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "b");
    }

    [Fact]
    public async Task Leader_with_a_failed_disk_is_replaced_although_its_node_is_up()
    {
        await using var trio = await StartQuiescedAsync();

        trio[1].Files.Broken = "t-0";
        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("lost"))).Error);

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
    }

    [Fact]
    public async Task Group_quiesces_without_a_lost_node_and_catches_it_up_on_its_return()
    {
        await using var trio = await StartQuiescedAsync();
        await trio.KillAsync(3);
        await trio.StoreAsync(1, "b");
        Assert.Equal(new NodeId(3), Assert.Single((await trio.ShrunkIsrAsync(1)).OutOfSync));
        await trio.QuiescedAsync();

        await trio.RestartAsync(3);

        await trio.AreSameAsync(1, 2, 3);
        Assert.Empty((await trio.RejoinedIsrAsync(1, follower: 3)).OutOfSync);
    }

    [Fact]
    public async Task A_new_group_waits_for_its_first_leader_however_long_that_takes()
    {
        await using var trio = await StartQuiescedAsync();
        var wider = await BeginWithoutLeaderAsync(trio);

        trio[1].Tell(wider);

        Assert.Equal(new LeaderEpoch(1), (await trio[1].NextAsync<LeaderElected>(elected => elected.Partition == Second)).Epoch);
    }

    [Fact]
    public async Task Killing_the_initial_leader_before_it_leads_triggers_a_failover()
    {
        await using var trio = await StartQuiescedAsync();
        await BeginWithoutLeaderAsync(trio);

        await trio.KillAsync(1);

        await Eventually.TrueAsync(
            () => trio[2].Directory.FindLeader(Second) is not null || trio[3].Directory.FindLeader(Second) is not null);
    }

    /// <summary>Adds a second partition, which its initial leader does not learn of for more than an election timeout.</summary>
    private static async Task<TopicImage> BeginWithoutLeaderAsync(ReplicaTrio trio)
    {
        var wider = trio.Topic with { Partitions = [trio.Partition, trio.Partition with { Number = Second.Partition }] };
        trio[2].Tell(wider);
        trio[3].Tell(wider);
        await Eventually.TrueAsync(() => trio[2].Directory.Find(Second) is not null && trio[3].Directory.Find(Second) is not null);
        await trio.QuiescedAsync();
        await trio.QuiescedAsync();
        return wider;
    }

    private static async Task<ReplicaTrio> StartQuiescedAsync()
    {
        var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.QuiescedAsync();
        return trio;
    }
}
