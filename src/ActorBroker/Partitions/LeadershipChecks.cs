using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>The periodic comparisons of this node's replicas with the metadata. They are skipped while nothing changes.</summary>
/// <remarks>Owner: <see cref="BrokerActor"/>.</remarks>
internal sealed class LeadershipChecks(NodeId node, PublishedImage metadata, PartitionDirectory directory, ILoggingAdapter log)
{
    /// <summary><see cref="LostLeaderships"/> reports a lost leadership only after two consecutive scans have found it.</summary>
    private const int ScansToConfirm = 2;

    private readonly LeadershipReconciler _reconciler = new(node, directory);
    private readonly LostLeaderships _lost = new(node, directory);
    private readonly LeaderlessPartitions _warnings = new(log);
    private (object Topics, object Nodes, object Routes, object HiddenRoutes, NodeId MetadataLeader)? _inputs;
    private List<TopicPartition> _leaderless = [];
    private int _cleanScans;

    public void OnLag(FollowersLag lag)
    {
        _reconciler.OnLag(lag);
        _cleanScans = 0;
    }

    /// <returns>Reports for the controller.</returns>
    public List<object> Run()
    {
        var image = metadata.Current;
        (object, object, object, object, NodeId) inputs =
            (image.Topics, image.Nodes, directory.Routes, directory.HiddenRoutes, metadata.Leader);
        (_cleanScans, _inputs) = (inputs == _inputs ? _cleanScans : 0, inputs);
        List<object> reports = [];
        if (_cleanScans < ScansToConfirm)
        {
            reports = [.. _reconciler.Corrections(image), .. _lost.Scan(image)];
            _leaderless = LeaderlessPartitions.Find(metadata, directory, node);
            _cleanScans = reports.Count == 0 ? _cleanScans + 1 : 0;
        }

        _warnings.Check(_leaderless);
        return reports;
    }
}
