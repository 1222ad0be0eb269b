using ActorBroker.Log;
using ActorBroker.Partitions;

namespace ActorBroker.Tests.Partitions;

public sealed class DeleteRecordsTests
{
    private static readonly DeleteRecords FirstTwo = new(default, new Offset(2));

    [Fact]
    public async Task An_isolated_leader_does_not_acknowledge_a_deletion()
    {
        await using var trio = await StartAsync();
        trio.CutOff(1);

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await trio.AskAsync(1, FirstTwo)).Error);
    }

    [Fact]
    public async Task Deleted_records_stay_deleted_after_an_immediate_failover()
    {
        await using var trio = await StartAsync();
        await trio.QuiescedAsync();

        Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, FirstTwo));
        trio.CutOff(1);

        Assert.Equal(2, await LogStartAsync(trio, await trio.LeaderAsync(above: 1, 2, 3)));
    }

    /// <summary>Both followers have equally long logs, so either can win the election.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_replica_that_missed_a_deletion_learns_it_from_its_voters(int absent)
    {
        await using var trio = await StartAsync();
        trio.CutOff(absent);

        Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, FirstTwo));
        await trio.KillAsync(1);
        trio.CutOff(absent, isCut: false);

        Assert.Equal(2, await LogStartAsync(trio, await trio.LeaderAsync(above: 1, 2, 3)));
    }

    private static async Task<ReplicaTrio> StartAsync()
    {
        var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a", "b", "c");
        await trio.AreSameAsync(1, 2, 3);
        return trio;
    }

    private static async Task<long> LogStartAsync(ReplicaTrio trio, int leader)
    {
        var reply = await trio.AskAsync(leader, new FindOffset(default, OffsetQuery.Earliest, 0, LeaderEpoch.None));
        return Assert.IsType<OffsetFound>(reply).Offset.Value;
    }
}
