using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>A quiesced partition: its replicas send nothing and get no ticks until something happens.</summary>
public class QuietGroupTests
{
    private static readonly TopicPartition Second = new("t", 1);

    [Fact]
    public async Task A_quiet_group_takes_records_at_once_and_is_quiet_again()
    {
        await using var trio = await StartQuietAsync();

        Assert.Equal(1, await trio.StoreAsync(1, "b"));

        await trio.AreSameAsync(1, 2, 3);
        await trio.IsQuietAsync();
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task When_the_leaders_node_is_killed_another_leads()
    {
        await using var trio = await StartQuietAsync();

        await trio.KillAsync(1);

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
    }

    [Fact]
    public async Task When_the_leaders_node_is_started_again_at_once_somebody_leads()
    {
        await using var trio = await StartQuietAsync();

        await trio.KillAsync(1);
        await trio.RestartAsync(1);

        var leader = await trio.LeaderAsync(above: 1, 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task A_leader_that_nobody_hears_is_replaced()
    {
        await using var trio = await StartQuietAsync();

        trio.Cut(1, 2);
        trio.Cut(1, 3);

        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "b");
    }

    [Fact]
    public async Task A_leader_that_hears_nobody_is_replaced()
    {
        await using var trio = await StartQuietAsync();

        trio.Cut(2, 1);
        trio.Cut(3, 1);

        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "b");
    }

    [Fact]
    public async Task A_leader_whose_disk_fails_is_replaced_although_its_node_lives()
    {
        await using var trio = await StartQuietAsync();

        trio[1].Files.Broken = "t-0";
        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("lost"))).Error);

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
    }

    [Fact]
    public async Task A_group_is_quiet_without_a_node_that_is_lost_and_brings_it_up_to_date_when_it_is_back()
    {
        await using var trio = await StartQuietAsync();
        await trio.KillAsync(3);
        await trio.StoreAsync(1, "b");
        Assert.Equal(new NodeId(3), Assert.Single((await trio.ShrunkIsrAsync(1)).OutOfSync));
        await trio.IsQuietAsync();

        await trio.RestartAsync(3);

        await trio.AreSameAsync(1, 2, 3);
        Assert.Empty((await trio.RejoinedIsrAsync(1, follower: 3)).OutOfSync);
    }

    [Fact]
    public async Task A_new_group_waits_for_its_first_leader_however_long_that_takes()
    {
        await using var trio = await StartQuietAsync();
        var wider = await BeginWithoutLeaderAsync(trio);

        trio[1].Tell(wider);

        Assert.Equal(new LeaderEpoch(1), (await trio[1].NextAsync<LeaderElected>(elected => elected.Partition == Second)).Epoch);
    }

    [Fact]
    public async Task When_the_node_of_a_first_leader_is_killed_before_it_leads_another_leads()
    {
        await using var trio = await StartQuietAsync();
        await BeginWithoutLeaderAsync(trio);

        await trio.KillAsync(1);

        await Eventually.TrueAsync(() => trio[2].Directory.FindLeader(Second) is not null || trio[3].Directory.FindLeader(Second) is not null);
    }

    /// <summary>Adds a second partition, which its initial leader does not learn of for more than an election timeout.</summary>
    private static async Task<TopicImage> BeginWithoutLeaderAsync(ReplicaTrio trio)
    {
        var wider = trio.Topic with { Partitions = [trio.Partition, trio.Partition with { Number = Second.Partition }] };
        trio[2].Tell(wider);
        trio[3].Tell(wider);
        await Eventually.TrueAsync(() => trio[2].Directory.Find(Second) is not null && trio[3].Directory.Find(Second) is not null);
        await trio.IsQuietAsync();
        await trio.IsQuietAsync();
        return wider;
    }

    private static async Task<ReplicaTrio> StartQuietAsync()
    {
        var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.IsQuietAsync();
        return trio;
    }
}
