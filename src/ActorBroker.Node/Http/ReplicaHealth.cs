using ActorBroker.Administration;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Node;

/// <summary>Checks whether a node has caught up since its start, and whether the cluster stays available without it.</summary>
internal sealed class ReplicaHealth(BrokerNode node)
{
    /// <summary>Spans a few heartbeats of the metadata leader. A node that has answered none of them counts as down.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(700);

    /// <summary>How long the stop check waits, so that it notices a node that died just before the request. It exceeds
    /// <see cref="SilenceMax"/> because the leader measures silence in ticks, which are coarse, and late on a busy machine.</summary>
    private static readonly TimeSpan ProbeTime = 2 * SilenceMax;
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(1);

    private volatile bool _hasCaughtUp;

    public BrokerNode Node => node;

    private NodeId Id => node.Settings.NodeId;

    /// <returns>The reason, or null if the node has caught up since its start. A node that falls behind later stays ready, because it still
    /// serves clients.</returns>
    public async Task<string?> WhyNotReadyAsync()
    {
        if (NodeStorage.Of(node.System) is { Ranks.IsWithdrawn: true, Speed.Hang: { } hang })
        {
            return hang;
        }

        if (_hasCaughtUp)
        {
            return null;
        }

        var image = node.Metadata.Current;
        if (StartupCatchUp.Pending(image, Id).ToArray() is [var first, ..] pending)
        {
            return image.WithHidden.Partition(first)!.MayHaveLostRecords
                ? $"{first} may have lost committed records, and waits for `actorbroker topics elect --accept-loss`"
                : $"{MessageFormat.Count(pending.Length, "replica")} not in sync yet, such as {first}";
        }

        const int VotersForFailover = 3;
        var hasReplacedDisk = image.Nodes.GetValueOrDefault(Id) is { Incarnation: > 0 };
        if (hasReplacedDisk && !(await DescribeQuorumAsync() is { Voters: var voters }
            && (voters.Any(voter => voter.Node == Id) || voters.Length >= VotersForFailover)))
        {
            return "it has not rejoined the metadata quorum yet";
        }

        _hasCaughtUp = true;
        return null;
    }

    public async Task<IEnumerable<StopBlocker>> FindStopBlockersAsync(CancellationToken ct)
    {
        await Task.Delay(node.Metadata.Current.Nodes.Count > 1 ? ProbeTime : TimeSpan.Zero, node.Services.Clock, ct);

        // The reply comes when this node's image is as recent as the leader's.
        if (await DescribeQuorumAsync() is not { } quorum)
        {
            return [StopCheck.NoMetadataLeader];
        }

        var image = node.Metadata.Current;
        var alive = quorum.Voters.Concat(quorum.Observers)
            .Where(member => member.SinceResponse < SilenceMax && image.Nodes.GetValueOrDefault(member.Node) is { IsLeaving: false })
            .Select(member => member.Node).ToHashSet();
        var healthy = quorum.Voters.Where(voter => alive.Contains(voter.Node) && voter.SinceCaughtUp <= StopCheck.VoterLagMax);
        var ofQuorum = StopCheck.OfQuorum(
            Id, [.. quorum.Voters.Select(voter => voter.Node)], healthy.Select(voter => voter.Node), image.Nodes.Count);
        var sets = image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => SetsOf(image, topic, alive));
        return sets.Select(set => StopCheck.OfPartition(Id, set)).Prepend(ofQuorum).OfType<StopBlocker>();
    }

    private IEnumerable<ReplicaSet> SetsOf(ClusterImage image, TopicImage topic, HashSet<NodeId> alive)
    {
        var minInSync = Assignments.SettingsOf(topic with { Configs = image.ConfigsOf(topic) }, node.Settings.TopicDefaults).InSyncMin;
        foreach (var partition in topic.Partitions)
        {
            NodeId[] inSync = [.. partition.Replicas.Where(replica => alive.Contains(replica) && image.IsInSync(partition, replica))];
            var (name, reassignment) = (new TopicPartition(topic.Name, partition.Number), Reassignment.Of(image, partition));
            yield return new ReplicaSet(name, image.LeaderOf(partition) != NodeId.None, partition.Replicas, inSync, minInSync)
            {
                Adding = reassignment?.Adding ?? [],
                Removing = reassignment?.Removing ?? [],
            };
        }
    }

    private async Task<QuorumDescribed?> DescribeQuorumAsync()
    {
        try
        {
            var command = new RetriedCommand(new DescribeQuorum(default), QuorumTimeout);
            return await node.Metadata.Controller.Ask<IReply>(command, 2 * QuorumTimeout) as QuorumDescribed;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
