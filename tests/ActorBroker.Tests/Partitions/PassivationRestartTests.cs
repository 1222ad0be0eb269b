using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;

namespace ActorBroker.Tests.Partitions;

/// <summary>The state of a node's partitions after a restart.</summary>
public sealed class PassivationRestartTests
{
    private const string NoTicks = "broker.partition.idle-timeout=1d";
    private const string ForEver = "broker.log.retention-age=infinite";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_clean_stop_a_partition_is_passivated_and_keeps_its_term(bool sleptBefore)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        if (sleptBefore)
        {
            await PassivationTests.PassivateAsync(sole.Node);
        }

        await RestartAsync(sole);

        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.False(File.Exists(SummariesPathOf(sole)));
        Assert.False(await PassivationTests.IsActiveAsync(sole.Node));
        await sole.StoreAsync("b");
        Assert.Equal([1, 1], (await sole.ReadAllAsync()).Epochs);
    }

    [Fact]
    public async Task A_partition_that_was_never_used_has_no_folder_after_a_restart_either()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await RestartAsync(sole);

        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.False(Directory.Exists(sole.Node.Storage.FolderOf(SolePartition.Name)));
        await sole.StoreAsync("a");
        Assert.Equal([1], (await sole.ReadAllAsync()).Epochs);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_crash_a_partition_is_opened_in_a_new_term(bool isPassivated)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        if (isPassivated)
        {
            await PassivationTests.PassivateAsync(sole.Node);
        }

        await sole.Node.DisposeAsync();
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.True(await PassivationTests.IsActiveAsync(sole.Node));
        Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task Crash_after_a_clean_restart_finds_no_stale_log_summaries()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await RestartAsync(sole);
        await sole.Node.NextAsync<LeaderElected>();

        await sole.Node.DisposeAsync();
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
    }

    [Fact]
    public async Task Corrupt_log_summaries_are_ignored_wherever_the_damage_is()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await sole.Node.CloseAsync();
        var whole = await File.ReadAllBytesAsync(SummariesPathOf(sole));
        for (var at = 0; at < whole.Length; at++)
        {
            var damaged = whole.ToArray();
            damaged[at] ^= 0x10;
            Assert.False(PassivatedLogsFile.TryDecode(damaged, out _), $"byte {at}");
            Assert.False(PassivatedLogsFile.TryDecode(whole.AsSpan(0, at), out _), $"{at} bytes");
        }

        whole[20] ^= 1;
        await File.WriteAllBytesAsync(SummariesPathOf(sole), whole);
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
        Assert.False(File.Exists(SummariesPathOf(sole)));
    }

    [Fact]
    public async Task Files_that_differ_from_their_summary_open_in_a_new_term()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await sole.Node.CloseAsync();
        File.Delete(Path.Combine(sole.Node.Storage.FolderOf(SolePartition.Name), "clean-close.checkpoint"));
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);

        await sole.StoreAsync("b");

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.Equal([1, 2], (await sole.ReadAllAsync()).Epochs);
    }

    [Fact]
    public async Task Term_above_the_summary_belongs_to_another_leader()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await sole.Node.CloseAsync();
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition with { Epoch = new LeaderEpoch(5) });

        Assert.Equal(6, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
    }

    private static async Task RestartAsync(SolePartition sole)
    {
        await sole.Node.CloseAsync();
        Assert.True(File.Exists(SummariesPathOf(sole)));
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
    }

    private static string SummariesPathOf(SolePartition sole) => Path.Combine(sole.Node.Storage.DataFolder, "partitions.asleep");
}
