using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class ReplicaPassivationTests
{
    private static readonly FindOffset ConfirmedEnd = new(default, OffsetQuery.Latest, 0, LeaderEpoch.None) { ConfirmsLeader = true };

    [Fact]
    public async Task An_unused_partition_fails_over_and_survives_restarts_without_a_folder()
    {
        await using var trio = await StartAsync();
        await trio.KillAsync(1);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        var epoch = trio.EpochOf(leader);

        await trio.KillAsync(leader);
        await trio.RestartAsync(leader);
        leader = await trio.LeaderAsync(above: epoch, 2, 3);

        Assert.All([2, 3], node => Assert.False(Directory.Exists(trio[node].Storage.FolderOf(ReplicaTrio.Name))));
        Assert.Equal(0, await trio.StoreAsync(leader, "a"));
    }

    [Fact]
    public async Task An_idle_group_is_passivated_and_resumes_its_epoch()
    {
        await using var trio = await StartAsync();
        await trio.StoreAsync(1, "a");
        await PassivatedAsync(trio, end: 1, 1, 2, 3);

        Assert.Equal(1, await trio.StoreAsync(1, "b"));

        await PassivatedAsync(trio, end: 2, 1, 2, 3);
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
        Assert.Equal(1, trio.EpochOf(1));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_passivated_replica_that_missed_records_is_not_elected_and_catches_up()
    {
        await using var trio = await StartAsync();
        trio.CutOff(3);
        await trio.StoreAsync(1, "a");
        await PassivatedAsync(trio, end: 1, 1, 2);

        await trio.KillAsync(1);
        trio.CutOff(3, isCut: false);

        Assert.Equal(2, await trio.LeaderAsync(above: 1, 2, 3));
        await PassivatedAsync(trio, end: 1, 2, 3);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_passivated_leader_shrinks_its_ISR_and_keeps_it_when_it_is_activated()
    {
        await using var trio = await StartAsync(("min.insync.replicas", "3"));
        trio.CutOff(3);
        await trio[1].NextAsync<FollowersLag>(lag => lag.OutOfSync is [{ Value: 3 }]);

        var refused = Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("a")));

        Assert.Equal(AppendError.TooFewInSync, refused.Error);
        await PassivatedAsync(trio, end: 0, 1);
        trio.CutOff(3, isCut: false);
        await trio[1].NextAsync<FollowersLag>(lag => lag.OutOfSync.IsEmpty);
    }

    [Fact]
    public async Task A_leader_whose_folder_vanished_while_it_was_passivated_does_not_resume()
    {
        await using var trio = await StartAsync();
        await trio.StoreAsync(1, "a");
        await PassivatedAsync(trio, end: 1, 1, 2, 3);
        Directory.Delete(trio[1].Storage.FolderOf(ReplicaTrio.Name), recursive: true);

        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("b")));

        Assert.Equal(["a"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 2, 3)));
        await trio.ListLostLogAsync(1);
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task A_node_that_returns_with_an_empty_disk_is_rebuilt_from_passivated_replicas()
    {
        await using var trio = await StartAsync();
        await trio.StoreAsync(1, "a");
        await PassivatedAsync(trio, end: 1, 1, 2, 3);

        await trio.KillAndWipeAsync(3);
        await trio.RestartAsync(3);

        await PassivatedAsync(trio, end: 1, 1, 2, 3);
        Assert.Equal(["=a"], trio.RecordsOf(3));
    }

    [Fact]
    public async Task A_partition_that_is_reassigned_to_one_replica_is_passivated_and_can_grow_again()
    {
        await using var trio = await StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.ReassignAsync(1, from: 3, to: -1);
        await trio.ReassignAsync(2, from: 2, to: -1);

        await PassivatedAsync(trio, end: 1, 1);
        var last = await trio.StoreAsync(1, "b");
        await PassivatedAsync(trio, last + 1, 1);
        await trio.ReassignAsync(3, from: -1, to: 2);

        await trio.AreSameAsync(1, 2);
        Assert.Equal(["=a", "=b"], trio.RecordsOf(2));
    }

    [Fact]
    public async Task An_isolated_passivated_leader_confirms_no_read()
    {
        await using var trio = await StartAsync();
        trio.CutOff(1);

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await trio.AskAsync(1, ConfirmedEnd)).Error);
    }

    [Fact]
    public async Task An_unused_partition_that_has_gained_a_replica_confirms_no_read_without_it()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.ReassignAsync(1, from: -1, to: 2);
        trio.CutOff(1);

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await trio.AskAsync(1, ConfirmedEnd)).Error);
    }

    private static async Task<ReplicaTrio> StartAsync(params (string Key, string Value)[] configs)
    {
        string[] settings = ["broker.partition.idle-timeout=200ms", "broker.partition.prepared-max=0"];
        var trio = await ReplicaTrio.StartAsync([1, 2, 3], settings, configs);
        await trio.QuiescedAsync();
        return trio;
    }

    private static Task PassivatedAsync(ReplicaTrio trio, long end, params int[] nodes) => Eventually.TrueAsync(() => nodes.All(
        node => trio[node].Directory.Find(ReplicaTrio.Name)?.Actor is PartitionRef { IsPassivated: true } route
            && route.Metrics.End >= end));
}
