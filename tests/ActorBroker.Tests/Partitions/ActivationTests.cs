using ActorBroker.Cluster;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Disk;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>What the first records of a new or passivated partition wait for, and what a power failure just after them does.</summary>
public sealed class ActivationTests
{
    private const string Folder = "t-0";
    private static readonly int[] Nodes = [1, 2, 3];

    /// <summary>Only a topic that acknowledges unflushed records defers the flush of its activation.</summary>
    private static readonly (string, string)[] Unflushed = [("flush.policy", "os")];

    [Fact]
    public async Task A_small_topic_has_its_files_before_its_first_record()
    {
        await using var trio = await ReplicaTrio.StartAsync();

        await Eventually.TrueAsync(() => Nodes.All(node => Directory.Exists(FolderOf(trio, node))));

        Assert.Equal(0, await trio.StoreAsync(1, "a"));
    }

    [Theory]
    [InlineData("prepared-max=0")]
    [InlineData("active-max=7")]
    public async Task A_topic_is_not_prepared_beyond_the_limits(string setting)
    {
        await using var trio = await ReplicaTrio.StartAsync(Nodes, [$"broker.partition.{setting}"], []);

        await trio.QuiescedAsync();

        Assert.All(Nodes, node => Assert.False(Directory.Exists(FolderOf(trio, node))));
    }

    [Fact]
    public async Task Followers_are_activated_without_waiting_for_the_log_of_the_leader()
    {
        await using var trio = await StartAsync(records: 0);
        trio[1].Files.Unopenable = Folder;

        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("a")));

        await Eventually.TrueAsync(() => Directory.Exists(FolderOf(trio, 2)) && Directory.Exists(FolderOf(trio, 3)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_first_record_waits_for_no_fsync_of_its_log(int records)
    {
        await using var trio = await StartAsync(records, Unflushed);
        Array.ForEach(Nodes, node => trio[node].Files.Unflushable = Folder);

        Assert.Equal(records, await trio.StoreAsync(1, "first"));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_replica_whose_activation_a_power_failure_undid_elects_no_leader_without_its_records(int records)
    {
        await using var trio = await StartAsync(records, Unflushed);
        var folder = FolderOf(trio, 2);
        var before = records == 0 ? [] : Directory.GetFiles(folder).ToDictionary(path => path, File.ReadAllBytes);
        trio.CutOff(3);
        trio[2].Files.Unflushable = Folder;
        await trio.StoreAsync(1, "acknowledged");

        await trio.KillAsync(1);
        await trio.CutPowerAsync(2, losesAll: false);
        Directory.Delete(folder, recursive: true);
        foreach (var (path, bytes) in before)
        {
            Directory.CreateDirectory(folder);
            await File.WriteAllBytesAsync(path, bytes);
        }

        trio.CutOff(3, isCut: false);
        await trio.RestartAsync(2);
        await ElapseAsync(trio, TimeSpan.FromSeconds(10));

        Assert.All([2, 3], node => Assert.Null(trio[node].Directory.FindLeader(ReplicaTrio.Name)));
        await trio.RestartAsync(1);
        Assert.Equal("acknowledged", (await trio.ReadAsync(await trio.LeaderAsync(above: 1, Nodes)))[records]);
        await trio.AreSameAsync(Nodes);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Once_the_activation_is_flushed_a_missing_folder_is_reported_as_lost_records()
    {
        await using var trio = await ReplicaTrio.StartAsync(Nodes, ["broker.partition.idle-timeout=1h"], Unflushed);
        await trio.StoreAsync(1, "a");
        await trio.AreSameAsync(Nodes);
        await ElapseAsync(trio, ActivationFlush.DelayMin + TimeSpan.FromSeconds(1));
        var folder = FolderOf(trio, 2);

        await trio.CutPowerAsync(2, losesAll: false);
        Directory.Delete(folder, recursive: true);
        await trio.RestartAsync(2);

        Assert.False((await trio[2].NextAsync<ReplicaLost>()).NeedsRebuild);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_failure_of_the_deferred_flush_takes_the_replica_offline_until_the_disk_works()
    {
        await using var trio = await ReplicaTrio.StartAsync(Nodes, ["broker.partition.prepared-max=0"], Unflushed);
        trio[2].Files.Unflushable = Folder;
        await trio.StoreAsync(1, "a");

        await trio[2].NextAsync<PartitionFenced>();
        trio[2].Files.Unflushable = null;

        await trio.StoreAsync(await trio.LeaderAsync(above: 0, Nodes), "b");
        await trio.AreSameAsync(Nodes);
    }

    private static string FolderOf(ReplicaTrio trio, int node) => trio[node].Storage.FolderOf(ReplicaTrio.Name);

    private static Task ElapseAsync(ReplicaTrio trio, TimeSpan time)
    {
        var from = trio.Clock.GetTimestamp();
        return Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(from) >= time);
    }

    /// <summary>A passivated group that holds no record, or one.</summary>
    private static async Task<ReplicaTrio> StartAsync(int records, params (string, string)[] configs)
    {
        var trio = await ReplicaTrio.StartAsync(Nodes, ["broker.partition.idle-timeout=2s", "broker.partition.prepared-max=0"], configs);
        if (records > 0)
        {
            await trio.StoreAsync(1, "earlier");
        }

        await trio.QuiescedAsync();
        await Eventually.TrueAsync(() => Nodes.All(
            node => trio[node].Directory.Find(ReplicaTrio.Name)?.Actor is PartitionRef { IsPassivated: true } route
                && route.Metrics.End == records));
        return trio;
    }
}
