using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>Describes the topics that a restore has created.</summary>
internal static class TargetTopics
{
    /// <exception cref="BackupException">There is no such topic.</exception>
    public static async Task<TopicDescription> DescribeAsync(BrokerAdmin admin, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await admin.DescribeTopicsAsync([name], ct: cancellationToken))[0];
        }
        catch (UnknownTopicOrPartitionException missing)
        {
            throw new BackupException(
                $"topic '{name}' does not exist: create it with `actorbroker topics create {name}`, or see `actorbroker topics list`. "
                    + "If it was deleted by mistake, see `actorbroker trash list` first",
                missing);
        }
    }

    /// <exception cref="BackupException">The metadata does not have that many partitions within the request timeout.</exception>
    public static async Task<TopicDescription> AwaitAsync(BrokerAdmin admin, string name, int partitionsMin, CancellationToken ct)
    {
        if (await admin.AwaitPartitionsAsync(name, partitionsMin, ct) is { } topic) return topic;
        throw new BackupException(
            $"topic '{name}' exists, but the brokers' metadata does not have all its partitions after "
            + $"{admin.Options.RequestTimeout.TotalSeconds} s, or it was deleted meanwhile: see `actorbroker topics describe {name}`");
    }
}
