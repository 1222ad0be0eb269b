using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>The reasons why a node cannot be stopped now, according to all nodes.</summary>
internal sealed record ClusterStopCheck(IReadOnlyList<StopBlocker> Blockers)
{
    private const string MinInSync = "min.insync.replicas";
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(3);

    /// <remarks>Every node is asked for its own view. A node that has just died stays in every ISR until its failure is detected, and a
    /// node that has just restarted may know before the others that it is no longer in sync.</remarks>
    public static async Task<ClusterStopCheck> TakeAsync(BrokerAdmin admin, NodeId node, CancellationToken ct)
    {
        var state = await ClusterState.ReadWithHiddenAsync(admin, ct);
        if (state.Cluster.Nodes.All(each => each.Id != node))
        {
            throw new AdministrationException(
                $"there is no node {node}: the cluster has {MessageFormat.Nodes([.. state.Cluster.Nodes.Select(each => each.Id)])}");
        }

        if (state.Cluster.Controller == NodeId.None)
        {
            return new([StopCheck.NoMetadataLeader]);
        }

        NodeId[] online = [.. state.Cluster.Nodes.Where(each => !each.IsFenced).Select(each => each.Id)];
        var responses = await Task.WhenAll(online.Select(each => admin.ListTopicsOfAsync(each, NodeTimeout, ct).OrNullAsync()));
        var views = online.Zip(responses).Where(each => each.Second is not null).ToDictionary(each => each.First, each => each.Second!);
        var quorum = await admin.DescribeQuorumAsync(NodeTimeout, ct).OrNullAsync();
        if (quorum is null)
        {
            return new([StopCheck.NoMetadataLeader]);
        }

        QuorumMember[] voters = [.. quorum.Members.Where(member => member.IsVoter)];
        var healthy = voters.Where(voter => views.ContainsKey(voter.Node) && voter.SinceCaughtUp <= StopCheck.VoterLagMax);
        var ofQuorum = StopCheck.OfQuorum(
            node, [.. voters.Select(voter => voter.Node)], healthy.Select(voter => voter.Node), state.Cluster.Nodes.Length);
        var sets = await ReplicaSetsAsync(admin, state, views, ct);
        StopBlocker[] blockers = [.. sets.Select(set => StopCheck.OfPartition(node, set)).Prepend(ofQuorum).OfType<StopBlocker>()];
        if (blockers.All(blocker => blocker.IsByDesign) && views.ContainsKey(node))
        {
            await RequireAllTopicsAsync(admin, node, state, ct);
        }

        return new(blockers);
    }

    private static async Task<IEnumerable<ReplicaSet>> ReplicaSetsAsync(
        BrokerAdmin admin, ClusterState state, Dictionary<NodeId, IReadOnlyList<TopicDescription>> views, CancellationToken ct)
    {
        var configs = state.Topics.Count == 0
            ? null
            : await admin.DescribeConfigsAsync([.. state.Topics.Select(topic => topic.Name)], ct: ct);
        var moves = state.Reassignments.ToDictionary(move => move.Partition);
        var outOfSync = views.Values.SelectMany(topics => topics)
            .SelectMany(topic => topic.Partitions.SelectMany(
                partition => partition.Replicas.Except(partition.InSync), (partition, replica) => (topic.Name, partition.Number, replica)))
            .ToHashSet();
        return state.Topics.SelectMany(topic =>
        {
            var setting = configs?.GetValueOrDefault(topic.Name)?.FirstOrDefault(entry => entry.Name == MinInSync)?.Value;
            var minInSync = int.TryParse(setting, CultureInfo.InvariantCulture, out var number) ? number : 1;
            return topic.Partitions.Select(partition =>
            {
                var name = new TopicPartition(topic.Name, partition.Number);
                NodeId[] inSync =
                    [.. partition.InSync.Where(each => views.ContainsKey(each) && !outOfSync.Contains((name.Topic, name.Partition, each)))];
                var move = moves.GetValueOrDefault(name);
                return new ReplicaSet(name, partition.Leader != NodeId.None, partition.Replicas, inSync, minInSync)
                {
                    Adding = move?.To ?? [],
                    Removing = move?.From ?? [],
                };
            });
        });
    }

    /// <summary>Throws if the node stores topics that the client may not describe. Metadata responses leave such topics out, so the check
    /// would miss their partitions.</summary>
    private static async Task RequireAllTopicsAsync(BrokerAdmin admin, NodeId node, ClusterState state, CancellationToken ct)
    {
        var stored = await admin.ListStoredTopicsAsync(node, ct);
        string[] unseen = [.. stored.Except(state.Topics.Select(topic => topic.Name))];

        // A topic may have been created or deleted meanwhile.
        if (unseen.Length > 0 && unseen.Except((await admin.ListTopicsAsync(withInternal: true, ct: ct)).Select(topic => topic.Name))
            .Intersect(await admin.ListStoredTopicsAsync(node, ct)).Count() is > 0 and var hidden)
        {
            throw new AdministrationException($"node {node} has {MessageFormat.Count(hidden, "topic")} that this user may not describe: "
                + "the check needs Describe and DescribeConfigs on all topics");
        }
    }
}
