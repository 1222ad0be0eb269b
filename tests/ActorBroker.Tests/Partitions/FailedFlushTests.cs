using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class FailedFlushTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Replicas_that_lost_records_in_a_failed_flush_wait_for_the_intact_replica()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a", "b", "c");
        await trio.AreSameAsync(1, 2, 3);
        string[] folders = [trio[2].Storage.FolderOf(ReplicaTrio.Name), trio[3].Storage.FolderOf(ReplicaTrio.Name)];
        await Task.WhenAll(trio.KillAsync(1), trio.KillAsync(2), trio.KillAsync(3));
        foreach (var folder in folders)
        {
            await File.WriteAllBytesAsync(Directory.GetFiles(folder, "*.log").Single(), []);
            await File.WriteAllBytesAsync(Path.Combine(folder, "flush.failed"), []);
        }

        await trio.RestartAsync(2);
        await trio.RestartAsync(3);
        var startedAt = trio.Clock.GetTimestamp();
        await Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(8));
        Assert.All((int[])[2, 3], node => Assert.Null(trio[node].Directory.FindLeader(ReplicaTrio.Name)));

        await trio.RestartAsync(1);
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1, 2, 3)));
    }
}
