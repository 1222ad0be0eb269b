using ActorBroker.Backup;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class PruningTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(9, 0)]
    [InlineData(10, 1)]
    [InlineData(29, 2)]
    [InlineData(30, 3)]
    public void A_file_is_deleted_when_the_cluster_has_none_of_its_records(long start, int expected)
    {
        var partition = new BackedUpPartition
        {
            End = 30,
            Files = { new BackedUpFile { From = 0 }, new BackedUpFile { From = 10 }, new BackedUpFile { From = 20 } },
        };

        Assert.Equal(expected, Pruning.CountBefore(partition, start));
    }
}
