using ActorBroker.Backup;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class RestoreStateTests
{
    [Fact]
    public void A_restore_goes_on_only_with_the_records_that_it_has_begun_with()
    {
        var begun = new RestoredTopic { Name = "a", Folder = "a@1" };
        Assert.True(begun.GoesOnWith(Topic((From: -1, Copies: 0), (5, 1))));
        Assert.True(begun.GoesOnWith(Topic((7, 1), (5, 1), (0, 0))));    // the first partition was empty, and the third is new

        Assert.False(begun.GoesOnWith(Topic((8, 1), (5, 1), (0, 0))));
        Assert.False(begun.GoesOnWith(Topic((7, 2), (5, 1), (0, 0))));
        Assert.True(begun.GoesOnWith(Topic((7, 1), (5, 1), (0, 0))));
    }

    private static BackedUpTopic Topic(params (long From, int Copies)[] partitions)
    {
        var topic = new BackedUpTopic { Name = "a", Folder = "a@1" };
        foreach (var (from, copies) in partitions)
        {
            topic.Partitions.Add(new BackedUpPartition { Copies = copies });
            if (from >= 0) topic.Partitions[^1].Files.Add(new BackedUpFile { From = from });
        }

        return topic;
    }
}
