using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Administration;

/// <summary>Admin requests about one topic that several commands share.</summary>
internal static class TopicQueries
{
    /// <summary>The timeout for ListOffsets. It is short because the operator may be investigating an unresponsive partition.</summary>
    private static readonly TimeSpan OffsetsTimeout = TimeSpan.FromSeconds(3);

    /// <exception cref="CliException">There is no such topic.</exception>
    public static async Task<TopicDescription> TopicAsync(this BrokerAdmin admin, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await admin.DescribeTopicsAsync([name], ct: cancellationToken))[0];
        }
        catch (UnknownTopicOrPartitionException missing)
        {
            throw new CliException(
                $"topic '{name}' does not exist: create it with `actorbroker topics create {name}`, or see `actorbroker topics list`. "
                    + "If it was deleted by mistake, see `actorbroker trash list` first",
                missing);
        }
    }

    /// <summary>For commands that read or write records.</summary>
    /// <exception cref="CliException">There is no such topic, or it is in the trash.</exception>
    public static async Task<TopicDescription> VisibleTopicAsync(this BrokerAdmin admin, string name, CancellationToken cancellationToken)
    {
        var topic = await admin.TopicAsync(name, cancellationToken);
        return TrashNames.IsHiddenName(name)
            ? throw new CliException($"topic '{name}' is in the trash: undelete it first with `actorbroker trash restore {name}`")
            : topic;
    }

    /// <summary>Describes a topic that was just created or extended. It waits for the partitions, because Apache Kafka acknowledges such a
    /// change before its metadata shows the change.</summary>
    /// <exception cref="CliException">The metadata does not have that many partitions within the request timeout.</exception>
    public static async Task<TopicDescription> AwaitTopicAsync(this BrokerAdmin admin, string name, int partitionsMin, CancellationToken ct)
    {
        if (await admin.AwaitPartitionsAsync(name, partitionsMin, ct) is { } topic) return topic;
        throw new CliException(
            $"topic '{name}' exists, but the brokers' metadata does not have all its partitions after "
            + $"{admin.Options.RequestTimeout.TotalSeconds} s, or it was deleted meanwhile: see `actorbroker topics describe {name}`");
    }

    /// <summary>Offsets by partition; −1 where every record is older than the requested time.</summary>
    public static async Task<IReadOnlyDictionary<int, long>> OffsetsAsync(
        this BrokerAdmin admin, string topic, IEnumerable<int> partitions, OffsetSpec spec, CancellationToken cancellationToken,
        TimeSpan? timeout = null)
    {
        var found = await admin.OffsetsAsync(
            [.. partitions.Select(partition => new TopicPartition(topic, partition))], spec, timeout, cancellationToken);
        return found.ToDictionary(each => each.Key.Partition, each => each.Value.Offset.Value);
    }

    /// <summary>The offsets of those partitions that respond in time.</summary>
    public static async Task<IReadOnlyDictionary<int, long>> AvailableOffsetsAsync(
        this BrokerAdmin admin, string topic, int[] partitions, OffsetSpec spec, CancellationToken cancellationToken)
    {
        var limit = admin.Options.RequestTimeout < OffsetsTimeout ? admin.Options.RequestTimeout : OffsetsTimeout;
        try
        {
            return await admin.OffsetsAsync(topic, partitions, spec, cancellationToken, limit);
        }
        catch (BrokerException) when (partitions.Length > 1)
        {
            var found = await Task.WhenAll(
                partitions.Select(partition => admin.AvailableOffsetsAsync(topic, [partition], spec, cancellationToken)));
            return found.SelectMany(each => each).ToDictionary();
        }
        catch (BrokerException)
        {
            return new Dictionary<int, long>();
        }
    }

    /// <summary>Warns if there is no metadata leader, because the metadata then does not record that a node has failed.</summary>
    public static async Task WarnIfStaleAsync(this ClusterState state, CliIo io)
    {
        if (state.Cluster.Controller == NodeId.None)
        {
            await io.WarnAsync("no metadata leader (it needs a majority of the nodes): "
                + "this is the last known state, and nodes shown as online may be down");
        }
    }

    /// <summary>Validates a partition number that the user gave.</summary>
    /// <exception cref="UsageException">The topic does not have it.</exception>
    public static int Require(this TopicDescription topic, long partition) => partition < topic.Partitions.Length ? (int)partition
        : throw new UsageException($"topic '{topic.Name}' has no partition {partition}: it has 0 to {topic.Partitions.Length - 1}");
}
