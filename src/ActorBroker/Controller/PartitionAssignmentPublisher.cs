using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Applies each image to this node's partitions, and holds replies back until it has taken effect.</summary>
/// <remarks>Owner: the controller. Begins when the image is up to date: an old one would bring deleted partitions back.</remarks>
internal sealed class PartitionAssignmentPublisher(IActorRef partitions, IActorRef self)
{
    private ImmutableHashSet<NodeId> _drained = [];
    private readonly Dictionary<Guid, List<(IActorRef Client, IReply Reply)>> _dropping = [];
    private readonly SharedSettings _shared = new();

    public bool HasStarted { get; private set; }

    public void Begin(ClusterImage image)
    {
        HasStarted = true;
        PublishDrainedNodes(image);
        partitions.Tell(new SweepFolders(image), self);
        foreach (var topic in image.Topics.Values)
        {
            partitions.Tell(new HostPartitions(_shared.In(image, topic)), self);
        }

        partitions.Tell(new HostedAtStart(), self);
    }

    /// <summary>Continues where a failed controller left off.</summary>
    public void Resume() => HasStarted = true;

    /// <param name="events">The events that produced the image; null after a snapshot.</param>
    public void OnApplied(ClusterImage before, ClusterImage after, IReadOnlyList<IMetadataEvent>? events)
    {
        if (!HasStarted)
        {
            return;
        }

        if (events is null || events.Any(change => change is NodeStatusChanged or NodeRemoved))
        {
            PublishDrainedNodes(after);
        }

        var deleted = events is null ? before.TopicsById.Keys : events.OfType<TopicDeleted>().Select(change => change.TopicId);
        foreach (var gone in deleted.Where(id => after.Topic(id) is null).Select(before.Topic).OfType<TopicImage>())
        {
            _dropping.TryAdd(gone.Id, []);
            _shared.Forget(gone.Id);
            partitions.Tell(new DropTopic(gone), self);
        }

        var changed = events is null || before.Agreed.TopicOverrides != after.Agreed.TopicOverrides
            ? after.TopicsById.Keys
            : Changed(before, after, events);

        // A hidden topic gives up its routes before a namesake takes them.
        foreach (var topic in changed.Select(after.Topic).OfType<TopicImage>().OrderBy(topic => !topic.IsHidden))
        {
            partitions.Tell(new HostPartitions(_shared.In(after, topic)), self);
        }
    }

    /// <summary>Suspends or resumes retention and compaction on this node.</summary>
    public void KeepAll(bool keepsAll, ClusterImage image)
    {
        if (_shared.KeepsAll != keepsAll)
        {
            _shared.KeepsAll = keepsAll;
            OnApplied(image, image, events: null);
        }
    }

    public void Dropped(Guid topicId)
    {
        if (_dropping.Remove(topicId, out var waiting))
        {
            foreach (var (client, reply) in waiting)
            {
                client.Tell(reply, self);
            }
        }
    }

    /// <summary>Delivers a reply once the change has taken effect on this node: new settings are in force, deleted data is gone
    /// or hidden.</summary>
    public void Deliver(ClusterImage image, IActorRef client, IReply reply)
    {
        if (reply is TopicGone gone && _dropping.TryGetValue(gone.TopicId, out var waiting))
        {
            waiting.Add((client, reply));
        }
        else if (image.Topic((reply as TopicReady)?.Topic.Id ?? (reply as TopicGone)?.TopicId ?? Guid.Empty) is { } topic)
        {
            partitions.Tell(new HostPartitions(_shared.In(image, topic), new ReplyToClient(client, reply)), self);
        }
        else
        {
            client.Tell(reply, self);
        }
    }

    private void PublishDrainedNodes(ClusterImage image)
    {
        var drained = image.Nodes.Values.Where(node => node.IsDrained).Select(node => node.Id).ToImmutableHashSet();
        if (!drained.SetEquals(_drained))
        {
            _drained = drained;
            partitions.Tell(new NodesDrained(drained), self);
        }
    }

    /// <summary>The topics whose local replicas must see the new image. A change of leader or ISR matters to them only while a replica of
    /// the partition has lost its log and is catching up.</summary>
    private static IEnumerable<Guid> Changed(ClusterImage before, ClusterImage after, IReadOnlyList<IMetadataEvent> events) => events
        .SelectMany(change => change switch
        {
            TopicCreated created => [created.TopicId],
            TopicHidden hidden => [hidden.TopicId],
            TopicUndeleted undeleted => [undeleted.TopicId],
            PartitionsAdded added => IdOf(after, added.Name),
            TopicConfigured { Name: "" } => after.TopicsById.Keys,
            TopicConfigured configured => IdOf(after, configured.Name),
            ReplicasGivenUp given => given.Partitions.Select(remaining => remaining.TopicId),
            // A new order changes the preferred leader.
            PartitionsPlaced placed => placed.Partitions.Select(partition => partition.TopicId),
            PartitionsBalanced balanced => balanced.Partitions.Select(partition => partition.TopicId),
            MovesStarted started => started.Moves.Select(move => move.TopicId),
            MoveFinished finished => [finished.TopicId],
            MoveCancelled cancelled => [cancelled.TopicId],
            ReplicaLogsLost lostLogs => lostLogs.Replicas.Select(replica => replica.TopicId),
            LeadersElected elected => elected.Topics
                .Where(led => led.Partitions.Any(number => HasLostLog(before, led.TopicId, number))).Select(led => led.TopicId),
            InSyncChanged changed => changed.Partitions
                .Where(each => HasLostLog(before, each.TopicId, each.Partition)).Select(each => each.TopicId),
            _ => Array.Empty<Guid>(),
        })
        .Distinct();

    private static bool HasLostLog(ClusterImage image, Guid topicId, int number) =>
        image.Topic(topicId)?.Partition(number) is { ReplicasWithLostLog.IsEmpty: false };

    private static IEnumerable<Guid> IdOf(ClusterImage image, string name) => image.Topic(name) is { } topic ? [topic.Id] : [];
}
