using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Controller.Balancing;

/// <summary>Rebuilds lost replicas on their own nodes, each as a new Raft member that replaces the lost one.</summary>
/// <remarks>Owner: <see cref="ReassignmentManager"/>. A node repeats its report until the rebuild starts, so none is kept.</remarks>
internal sealed class ReplicaRebuilder(IMetadataLeader leadership, Func<SpaceBudget> newBudget)
{
    /// <summary>A replica that is not reported again within this time no longer waits.</summary>
    private static readonly TimeSpan RepeatMax = TimeSpan.FromSeconds(5);

    private readonly HashSet<ReportReplicaLost> _reported = [];
    private readonly Dictionary<ReportReplicaLost, (SpaceWait Wait, TimeSpan At)> _waiting = [];

    public IEnumerable<SpaceWait> Waits =>
        _waiting.Values.Where(each => leadership.Now - each.At < RepeatMax).Select(each => each.Wait);

    public void OnLost(ReportReplicaLost lost) => _reported.Add(lost);

    /// <summary>Starts all rebuilds in one metadata record, because a node that has lost its disk reports thousands of replicas.</summary>
    public void OnTick()
    {
        if (_reported.Count == 0) return;
        var (space, number) = (newBudget(), leadership.ProposedState.MoveNumbersEnd);
        StartedMove[] moves = [.. _reported
            .DistinctBy(lost => (lost.TopicId, lost.Partition))
            .Where(lost => TryTakeSpace(lost, space))
            .Select(lost => new StartedMove(lost.TopicId, lost.Partition, number++, lost.Node, lost.Node))];
        _reported.Clear();
        foreach (var move in moves)
        {
            var topic = leadership.ProposedState.Image.Topic(move.TopicId)!.Name;
            leadership.Log.Info("Node {0} lost its replica of {1}-{2}; rebuilding it", move.To, topic, move.Partition);
        }

        if (moves.Length > 0)
        {
            leadership.Propose([new MovesStarted(moves)]);
        }
    }

    private bool TryTakeSpace(ReportReplicaLost lost, SpaceBudget space)
    {
        _waiting.Remove(lost);
        var node = new NodeId(lost.Node);
        var partition = leadership.ProposedState.Image.Topic(lost.TopicId)?.Partition(lost.Partition);
        if (partition is not { Move: null, Replicas.Length: > 1 } || !partition.Replicas.Contains(node)) return false;
        if (space.WithRoom(lost.TopicId, partition, [node]) is [])
        {
            if (space.FindWait(lost.TopicId, partition, [node]) is { } wait) _waiting[lost] = (wait, leadership.Now);
            return false;
        }

        space.Take(lost.TopicId, partition, node);
        return true;
    }
}
