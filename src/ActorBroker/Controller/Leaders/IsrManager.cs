using ActorBroker.Cluster;
using ActorBroker.Membership;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Leaders;

/// <summary>On the metadata leader, records the leaders and ISRs that the nodes report, and rejects reports that are out of date.</summary>
/// <param name="awaitsVote">Whether the metadata quorum still has to make a node a voter.</param>
internal sealed class IsrManager(IMetadataLeader leadership, Predicate<NodeId> awaitsVote)
{
    private readonly HashSet<ReportLogLoss> _lostLogs = [];

    private ClusterImage Image => leadership.ProposedState.Image;

    /// <summary>The events that follow a node's <see cref="NodeRegistered"/> in the same record.</summary>
    public static IEnumerable<IMetadataEvent> OnRegistration(ClusterImage image, RegisterNode request)
    {
        var node = new NodeId(request.Node);
        var known = image.Nodes.GetValueOrDefault(node);
        var isEmpty = known is not null && known.FolderId != request.FolderId;
        if (isEmpty || known?.Process != request.Process)
        {
            yield return new NodeStarted(request.Node, request.Process, isEmpty)
            {
                FormerFolder = isEmpty ? known!.FolderId : Guid.Empty,
                HasReturned = isEmpty && request.ClusterId != Guid.Empty,
            };
        }

        // The target of a reassignment may already vote. Without its data it must not continue as the same replica.
        foreach (var topic in isEmpty ? image.Topics.Values : [])
        {
            foreach (var partition in topic.Partitions.Where(partition => partition.Move?.To == node))
            {
                yield return new MoveCancelled(topic.Id, partition.Number, partition.Move!.Number, MustWithdraw: true);
            }
        }
    }

    public void OnLeaders(ReportLeaders report)
    {
        var elected = report.Leaders;
        if (Image.Nodes.GetValueOrDefault(new NodeId(elected.Node)) is { } registered && registered.Process != report.Process)
        {
            return;    // from the node's previous process
        }

        var changes = elected.Topics.Where(led => Image.Topic(led.TopicId) is { } topic && IsChange(elected.Node, topic, led)).ToArray();
        if (changes.Length > 0)
        {
            leadership.Propose([elected with { Topics = changes }]);
        }
    }

    public void OnInSync(ReportInSync report)
    {
        if (report.IsrResetCount != Image.IsrResetCount)
        {
            return;    // the sender reports again when it has seen the reset
        }

        List<LaggingReplicas> changes = [];
        foreach (var lagging in report.Change.Partitions)
        {
            if (Image.Topic(lagging.TopicId)?.Partition(lagging.Partition) is not { } partition || lagging.Epoch < partition.Epoch.Value)
            {
                continue;
            }

            // A node that lost its disk stays out of the ISR until it has its vote in the metadata quorum back, because operators take a
            // full ISR as the signal to replace the next disk.
            int[] nodes =
                [.. lagging.Nodes.Union(partition.ReplicasWithLostLog.Where(node => awaitsVote(node)).Select(node => node.Value))];
            if (!(partition.OutOfSync ?? []).Select(node => node.Value).ToHashSet().SetEquals(nodes))
            {
                changes.Add(lagging with { Nodes = nodes });
            }
        }

        if (changes.Count > 0)
        {
            leadership.Propose([new InSyncChanged([.. changes])]);
        }
    }

    public void OnLogLost(ReportLogLoss report) => _lostLogs.Add(report);

    /// <summary>Writes one record for all replicas that have lost their logs: a node that has lost a directory reports
    /// thousands.</summary>
    public void OnTick()
    {
        ReplicaWithLostLog[] changes = [.. _lostLogs.Where(IsChange).Select(report => report.Replica).Take(InSyncReports.PartitionsMax)];
        _lostLogs.Clear();
        if (changes.Length > 0)
        {
            leadership.Propose([new ReplicaLogsLost(changes)]);
        }
    }

    private static bool IsChange(int node, TopicImage topic, LedTopic led) => led.Partitions.Zip(led.Epochs).Any(each =>
        topic.Partition(each.First) is { } partition && partition.Involves(new NodeId(node))
        && (each.Second > partition.Epoch.Value || (each.Second == partition.Epoch.Value && partition.Leader.Value != node)));

    private bool IsChange(ReportLogLoss report) =>
        Image.Topic(report.Replica.TopicId)?.Partition(report.Replica.Partition) is { } partition
        && partition.Epoch.Value == report.Epoch && !partition.ReplicasWithLostLog.Contains(new NodeId(report.Replica.Node));
}
