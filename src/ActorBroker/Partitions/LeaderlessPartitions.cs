using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>Logs when partitions with a replica on this node stay without a leader, and when they have recovered.</summary>
/// <remarks>Owner: <see cref="LeadershipChecks"/>, which calls <see cref="Check"/> every 3 seconds.</remarks>
internal sealed class LeaderlessPartitions(ILoggingAdapter log)
{
    /// <summary>Enough checks that an ordinary failover ends before the first warning.</summary>
    private const int ChecksBeforeWarning = 4;
    private const int ChecksBetweenWarnings = 20;
    private int _checks;

    public static List<TopicPartition> Find(PublishedImage metadata, PartitionDirectory directory, NodeId node)
    {
        // Without a metadata leader the image is frozen, and only this node's replicas know that their leaders are gone.
        var (image, isFrozen) = (metadata.ForClients, metadata.Leader == NodeId.None);
        List<TopicPartition> leaderless = [];
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, partition.Number);

                if (partition.Involves(node)
                    && (image.LeaderOf(partition) == NodeId.None || (isFrozen && LostLeaderships.IsLost(directory.Find(name)))))
                {
                    leaderless.Add(name);
                }
            }
        }

        return leaderless;
    }

    public void Check(IReadOnlyList<TopicPartition> leaderless)
    {
        if (leaderless.Count == 0)
        {
            if (_checks >= ChecksBeforeWarning)
            {
                log.Info("All of this node's partitions have a leader again");
            }

            _checks = 0;
        }
        else if (++_checks % ChecksBetweenWarnings == ChecksBeforeWarning)
        {
            log.Warning(
                "No leader yet for {0} of this node's partitions, such as {1}. They are unavailable until a majority of their replicas is "
                + "online and open: start the missing nodes, or run `actorbroker doctor`",
                leaderless.Count, leaderless[0]);
        }
    }
}
