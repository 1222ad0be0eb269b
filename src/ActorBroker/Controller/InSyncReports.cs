using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Controller;

/// <summary>Which followers of this node's partitions lag. Told to the metadata leader, many at a time, again and again until the image says so.</summary>
/// <remarks>Owner: the controller. Nodes that are offline are left out of the comparison: when one is lost, its thousands of partitions need no record to say
/// what its status says already.</remarks>
internal sealed class InSyncReports(NodeId node)
{
    /// <summary>In one report; the others come with the next ones.</summary>
    public const int PartitionsMax = 5000;

    /// <summary>Kept as long as the leader's term lasts: what was told before may be still on its way, and come into the image last.</summary>
    private readonly Dictionary<(Guid Topic, int Partition), FollowersLag> _told = [];

    /// <summary>The image in which the last scan found no difference.</summary>
    private ClusterImage? _agreed;
    private LaggingReplicas? _endOfFullReport;

    public void Add(FollowersLag lag) => (_told[(lag.TopicId, lag.Partition.Partition)], _agreed) = (lag, null);

    /// <summary>Whether the last report was full and has been committed, so that the next one need not wait.</summary>
    public bool IsNextDue(ClusterImage image) => _endOfFullReport is { } last
        && image.Topic(last.TopicId)?.Partition(last.Partition) is { } partition
        && partition.HasOutOfSync([.. last.Nodes.Select(id => new NodeId(id))], image);

    /// <summary>Retracts the report that a partition has no leader: a replica that opens late leads in the epoch that was reported.</summary>
    public void OnElected(LeaderElected elected)
    {
        if (_told.TryGetValue((elected.TopicId, elected.Partition.Partition), out var lag) && lag.OutOfSync.Contains(node))
        {
            Add(lag with { Epoch = elected.Epoch, OutOfSync = [] });
        }
    }

    /// <summary>What the image does not know; null when there is nothing.</summary>
    public InSyncChanged? Take(ClusterImage image)
    {
        if (ReferenceEquals(image, _agreed))
        {
            return null;
        }

        List<LaggingReplicas> news = [];
        foreach (var (key, lag) in _told)
        {
            var partition = image.Topic(key.Topic)?.Partition(key.Partition);
            if (partition is null || !partition.IsWith(node) || partition.Epoch > lag.Epoch)
            {
                _told.Remove(key);    // it is gone, or somebody else leads it
            }
            else if (partition.Epoch < lag.Epoch || partition.Leader != node)
            {
                continue;    // its leader is not known yet
            }
            else if (!partition.HasOutOfSync(lag.OutOfSync, image))
            {
                news.Add(new LaggingReplicas(key.Topic, key.Partition, lag.Epoch.Value, [.. lag.OutOfSync.Select(follower => follower.Value)]));
                if (news.Count == PartitionsMax)
                {
                    break;
                }
            }
        }

        (_agreed, _endOfFullReport) = (news.Count == 0 ? image : null, news.Count == PartitionsMax ? news[^1] : null);
        return news.Count == 0 ? null : new InSyncChanged([.. news]);
    }
}
