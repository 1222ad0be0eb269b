using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Controller.Leaders;

/// <summary>The elections won on this node that the image lacks. They are reported to the metadata leader in batches until the image shows
/// them.</summary>
/// <remarks>Owner: the controller.</remarks>
internal sealed class LeaderReports(NodeId node)
{
    private readonly Dictionary<(Guid Topic, int Partition), LeaderEpoch> _pendingReports = [];
    private readonly HashSet<(Guid Topic, int Partition)> _unsent = [];

    /// <summary>Elections that the image does not show yet.</summary>
    public int PendingCount => _pendingReports.Count;

    /// <returns>Whether it is the first since the last report.</returns>
    public bool Add(LeaderElected elected, ClusterImage image)
    {
        (Guid Topic, int Partition) key = (elected.TopicId, elected.Partition.Partition);
        if (image.Topic(key.Topic)?.Partition(key.Partition) is { } partition && ShowsElection(partition, elected.Epoch))
        {
            return false;    // the image already has this term
        }

        _pendingReports[key] = elected.Epoch;
        _unsent.Add(key);
        return _unsent.Count == 1;
    }

    /// <summary>The unsent elections; null if none.</summary>
    public LeadersElected? TakeNew()
    {
        var report = Report(_unsent);
        _unsent.Clear();
        return report;
    }

    /// <summary>All elections that the image lacks.</summary>
    public LeadersElected? TakeAll()
    {
        _unsent.Clear();
        return Report(_pendingReports.Keys);
    }

    public void OnApplied(ClusterImage image)
    {
        if (_pendingReports.Count == 0)
        {
            return;
        }

        List<(Guid Topic, int Partition)> known = [];
        foreach (var (key, epoch) in _pendingReports)
        {
            var partition = image.Topic(key.Topic)?.Partition(key.Partition);

            if (partition is null || !partition.Involves(node) || ShowsElection(partition, epoch))
            {
                known.Add(key);
            }
        }

        foreach (var key in known)
        {
            _pendingReports.Remove(key);
            _unsent.Remove(key);
        }
    }

    /// <summary>Also true if the image has a later epoch.</summary>
    private bool ShowsElection(PartitionImage partition, LeaderEpoch epoch) =>
        partition.Epoch > epoch || (partition.Epoch == epoch && partition.Leader == node);

    private LeadersElected? Report(IEnumerable<(Guid Topic, int Partition)> keys)
    {
        var topics = keys.GroupBy(key => key.Topic).Select(group =>
        {
            var partitions = group.Select(key => key.Partition).ToArray();
            return new LedTopic(group.Key, partitions, [.. partitions.Select(partition => _pendingReports[(group.Key, partition)].Value)]);
        }).ToArray();
        return topics.Length == 0 ? null : new LeadersElected(node.Value, topics);
    }
}
