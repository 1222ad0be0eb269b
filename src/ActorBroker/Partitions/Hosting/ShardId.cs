using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Partitions.Hosting;

/// <summary>One of a node's shards, and the rule that says which partitions it holds.</summary>
/// <remarks>A topic's partitions are assigned to the shards round-robin, beginning at a hash of its own name. One shard therefore
/// has all namesakes of a partition, hidden or not, which take each other's folders and routes. Nothing stored depends on the
/// rule.</remarks>
internal readonly record struct ShardId(int Index, int Count)
{
    /// <summary>With more shards, a shard's failure would affect fewer partitions, but each shard handles ten ticks a second even on an
    /// idle node.</summary>
    private const int CountMax = 4;

    public string Name => string.Create(CultureInfo.InvariantCulture, $"shard-{Index}");

    /// <summary>The number of shards. It is at most the number of logs that may open at once, because the shards divide that limit and each
    /// needs a share.</summary>
    public static int CountFor(PartitionSettings settings) => Math.Min(CountMax, settings.OpeningMax);

    public static ShardId Of(TopicPartition partition, int count)
    {
        var hash = 0U;
        foreach (var character in TrashNames.OwnNameOf(partition.Topic))
        {
            hash = unchecked((31 * hash) + character);
        }

        return new ShardId((int)((hash + (long)partition.Partition) % count), count);
    }

    public bool Holds(TopicPartition partition) => Of(partition, Count) == this;

    public bool HoldsAnyOf(TopicImage topic) => FirstOf(topic) < topic.Partitions.Length;

    /// <summary>The lowest of the topic's partition numbers in this shard. The others follow in steps of <see cref="Count"/>.</summary>
    public int FirstOf(TopicImage topic) => (Index - Of(new TopicPartition(topic.OwnName, 0), Count).Index + Count) % Count;

    /// <summary>This shard's part of a limit for the whole node.</summary>
    public int ShareOf(int limit) => (limit / Count) + (Index < limit % Count ? 1 : 0);
}
