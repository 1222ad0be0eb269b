using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>Logs when partitions with a replica on this node stay without a leader, and when they have recovered.</summary>
/// <remarks>Owner: <see cref="BrokerActor"/>, which calls <see cref="Check"/> every 3 seconds.</remarks>
internal sealed class LeaderlessPartitions(NodeId node, ILoggingAdapter log)
{
    /// <summary>An ordinary failover ends sooner.</summary>
    private const int ChecksBeforeWarning = 4;
    private const int ChecksBetweenWarnings = 20;
    private int _checks;

    public static IEnumerable<TopicPartition> In(ClusterImage image, NodeId node) => image.Topics.Values.SelectMany(
        topic => topic.Partitions.Where(partition => partition.IsWith(node) && image.LeaderOf(partition) == NodeId.None),
        (topic, partition) => new TopicPartition(topic.Name, partition.Number));

    public void Check(ClusterImage image)
    {
        var leaderless = In(image, node).ToList();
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
