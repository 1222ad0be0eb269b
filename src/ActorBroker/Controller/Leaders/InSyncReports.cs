using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Replication;

namespace ActorBroker.Controller.Leaders;

/// <summary>What the leaders on this node know of their followers. It is reported to the metadata leader in batches, until the image
/// agrees.</summary>
/// <remarks>Owner: the controller. Offline nodes are not compared: a lost node's status already implies that its thousands of replicas are
/// out of sync.</remarks>
internal sealed class InSyncReports(NodeId node)
{
    /// <summary>The limit per report. The rest follows in later reports.</summary>
    public const int PartitionsMax = 5000;

    /// <summary>Kept as long as the leader's term lasts: an earlier report may still be on its way, and reach the image last.</summary>
    private readonly Dictionary<(Guid Topic, int Partition), FollowersLag> _reports = [];

    /// <summary>The image in which the last scan found no difference.</summary>
    private ClusterImage? _lastMatchingImage;
    private (LaggingReplicas Last, long IsrResetCount)? _outstanding;

    /// <summary>The partitions that a scan goes through.</summary>
    public int Count => _reports.Count;

    public void Add(FollowersLag lag) => (_reports[(lag.TopicId, lag.Partition.Partition)], _lastMatchingImage) = (lag, null);

    /// <summary>Whether the last report has been committed or has become invalid, so that the next one need not wait.</summary>
    public bool IsNextDue(ClusterImage image) => _outstanding is not var (last, resets) || resets != image.IsrResetCount
        || image.Topic(last.TopicId)?.Partition(last.Partition) is not { } partition || partition.Epoch.Value != last.Epoch
        || partition.HasOutOfSync([.. last.Nodes.Select(id => new NodeId(id))], image);

    /// <summary>Retracts this node's report that a partition has no leader, which lists the node itself as out of sync. The report would
    /// not expire, because a replica that opens late can become leader in the same epoch.</summary>
    public void OnElected(LeaderElected elected)
    {
        if (_reports.TryGetValue((elected.TopicId, elected.Partition.Partition), out var lag) && lag.OutOfSync.Contains(node))
        {
            Add(lag with { Epoch = elected.Epoch, OutOfSync = [] });
        }
    }

    /// <summary>The ISR changes that the image lacks; null if none.</summary>
    /// <param name="sessions">This node's current heartbeat sessions with the other nodes.</param>
    public InSyncChanged? Take(ClusterImage image, PeerLiveness sessions)
    {
        if (ReferenceEquals(image, _lastMatchingImage))
        {
            return null;
        }

        List<LaggingReplicas> changes = [];
        foreach (var (key, lag) in _reports)
        {
            var partition = image.Topic(key.Topic)?.Partition(key.Partition);

            if (partition is null || !partition.Involves(node) || partition.Epoch > lag.Epoch)
            {
                _reports.Remove(key);    // it is gone, or has a later leader
            }
            else if (partition.Epoch < lag.Epoch || partition.Leader != node)
            {
                continue;    // its leader is not known yet
            }
            else if (lag.Correction(image, partition, sessions) is { } outOfSync)
            {
                changes.Add(
                    new LaggingReplicas(key.Topic, key.Partition, lag.Epoch.Value, [.. outOfSync.Select(replica => replica.Value)]));
                if (changes.Count == PartitionsMax)
                {
                    break;
                }
            }
        }

        _lastMatchingImage = changes.Count == 0 ? image : null;
        _outstanding = changes.Count == 0 ? null : (changes[^1], image.IsrResetCount);
        return changes.Count == 0 ? null : new InSyncChanged([.. changes]);
    }
}
