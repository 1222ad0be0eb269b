using ActorBroker.Backup.Trash;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class RestoreRangeTests
{
    /// <param name="copies">For each of three replicas: the epoch and the end of its log, or why it has none.</param>
    [Theory]
    [InlineData("1:9 2:7 2:6", "7 from 2,3")]
    [InlineData("down 1:5 1:8", "8 from 3,2")]
    [InlineData("none none down", "0 from 1,2")]
    [InlineData("down down 1:8", "doubt")]
    [InlineData("down none 1:8", "doubt")]
    [InlineData("evicted evicted evicted", "doubt")]
    public void The_most_up_to_date_copy_of_a_majority_is_chosen(string copies, string expected)
    {
        var range = RestoreRange.Choose(
            [.. copies.Split(' ').Index().Where(each => each.Item != "down")
                .Select(each => (new NodeId(each.Index + 1), CopyOf(each.Item)))],
            live: null);

        Assert.Equal(expected, range.Doubt is null ? $"{range.End} from {string.Join(',', range.Nodes)}" : "doubt");
    }

    private static TrashPartitionData CopyOf(string text) => text is [var epoch, ':', var end]
        ? new() { Replicas = [1, 2, 3], LeaderEpoch = epoch - '0', EndOffset = end - '0' }
        : new() { Replicas = [1, 2, 3], StartOffset = -1, EndOffset = -1, Problem = text == "none" ? null : text };
}
