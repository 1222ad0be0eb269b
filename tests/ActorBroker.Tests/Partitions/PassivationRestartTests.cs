using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>The state of a node's partitions after a restart.</summary>
public sealed class PassivationRestartTests
{
    private const string NoTicks = "broker.partition.idle-timeout=1d";
    private const string ForEver = "broker.log.retention-age=infinite";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_clean_stop_a_partition_is_passivated_and_keeps_its_term(bool wasPassivatedEarlier)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        if (wasPassivatedEarlier)
        {
            await PassivationTests.PassivateAsync(sole.Node);
        }

        await RestartAsync(sole);

        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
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
    public async Task After_a_crash_a_partition_that_was_active_is_opened_in_a_new_term(bool wasPassivatedBefore)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        if (wasPassivatedBefore)
        {
            await RestartAsync(sole);
            await sole.Node.NextAsync<LeaderElected>();
        }

        await sole.StoreAsync("b");
        await CrashAsync(sole);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.True(await PassivationTests.IsActiveAsync(sole.Node));
        Assert.Equal(["a", "b"], (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task After_a_crash_a_passivated_partition_stays_passivated_and_keeps_its_term()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await PassivationTests.PassivateAsync(sole.Node);
        await Eventually.TrueAsync(() => HardStates.ReadPassivated(sole.Node.Storage).Values.Any(summary => summary is not null));

        await CrashAsync(sole);

        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.False(await PassivationTests.IsActiveAsync(sole.Node));
        Assert.Equal(1, await sole.StoreAsync("b"));
        Assert.Equal([1, 1], (await sole.ReadAllAsync()).Epochs);
    }

    [Fact]
    public async Task A_partition_that_was_listed_as_unused_and_then_written_is_opened_after_a_crash()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await RestartAsync(sole);
        await sole.Node.NextAsync<LeaderElected>();
        await sole.StoreAsync("a");

        await CrashAsync(sole);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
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
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
    }

    private static async Task CrashAsync(SolePartition sole)
    {
        await sole.Node.DisposeAsync();
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
    }
}
