using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: make a hidden topic visible again. Idempotent. Answered by <see cref="TopicReady"/>.</summary>
/// <param name="AcceptsLoss">Even if records may be missing.</param>
internal sealed record UndeleteTopic(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("AcceptsLoss")] bool AcceptsLoss) : IControllerCommand;

/// <summary>Command: destroy those of these topics that are hidden. Idempotent. Answered by the <see cref="TopicGone"/> of the last.
/// </summary>
/// <param name="Reason">For the log.</param>
internal sealed record PurgeTopics(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("TopicIds")] Guid[] TopicIds,
    [property: JsonPropertyName("Reason")] string Reason) : IControllerCommand;

/// <summary>On the metadata leader: hides deleted topics, undeletes them, and purges them. Each of these is one record.</summary>
internal sealed class HiddenTopicManager(IMetadataLeader leader)
{
    /// <summary>Keeps the metadata record small.</summary>
    public const int PurgedAtOnceMax = 500;

    private const int NamedLossesMax = 5;

    private ClusterImage Image => leader.ProposedState.Image;

    /// <summary>The events that delete a visible topic.</summary>
    public static IMetadataEvent[] DeletionOf(TopicImage topic, IMetadataLeader leader) =>
        !TrashManager.BypassesTrash(topic, leader.ProposedState.Image)
        && TrashManager.LifetimeOfEntry(leader) is var (atMs, expiresAtMs)
            ? [new TopicHidden(topic.Id, atMs, expiresAtMs)]
            : [new TopicDeleted(topic.Id, topic.Name)];

    public void Undelete(UndeleteTopic command, CommandSender sender)
    {
        if (Image.Topic(command.TopicId) is not { } topic)
        {
            leader.Reply(sender, new ControllerRefused(command.Id, ControllerError.UnknownTopic, "the topic has been purged"));
        }
        else if (!topic.IsHidden)
        {
            leader.Reply(sender, new TopicReady(command.Id, topic));
        }
        else if (FindObstacle(topic, command.AcceptsLoss) is var (error, message))
        {
            leader.Reply(sender, new ControllerRefused(command.Id, error, message));
        }
        else
        {
            var visible = topic with { Name = topic.OwnName, Deletion = null };
            leader.Propose([new TopicUndeleted(topic.Id)], isCommitted =>
            {
                if (isCommitted) leader.Log.Info("Topic {0} undeleted, id {1}", visible.Name, topic.Id);
                leader.Reply(sender, isCommitted ? new TopicReady(command.Id, visible) : CommandOutcomes.Unknown(command));
            });
        }
    }

    public void Purge(PurgeTopics command, CommandSender sender)
    {
        TopicImage[] topics = [.. command.TopicIds.Select(Image.Topic).OfType<TopicImage>().Where(topic => topic.IsHidden)];
        var reply = new TopicGone(command.Id, "", topics.LastOrDefault()?.Id ?? Guid.Empty);
        if (topics.Length == 0)
        {
            leader.Reply(sender, reply);
            return;
        }

        Purge(topics, command.Reason, isCommitted => leader.Reply(sender, isCommitted ? reply : CommandOutcomes.Unknown(command)));
    }

    public void Purge(TopicImage[] topics, string reason, Action<bool> then)
    {
        Check.That(Array.TrueForAll(topics, topic => topic.IsHidden));

        // What a shortened retention has removed from a topic cannot be restored without the topic.
        Guid[] shortened = [.. topics.Select(topic => topic.Id).Where(Image.Trash.ContainsKey)];
        IMetadataEvent[] entries = shortened.Length > 0 ? [new TrashPurged(shortened)] : [];
        leader.Propose([.. entries, .. topics.Select(topic => new TopicDeleted(topic.Id, topic.Name))], isCommitted =>
        {
            foreach (var topic in isCommitted ? topics : [])
            {
                leader.Log.Info("Deleted topic {0} is purged from the trash, because {1}", topic.Name, reason);
            }

            then(isCommitted);
        });
    }

    private (ControllerError Error, string Message)? FindObstacle(TopicImage topic, bool acceptsLoss)
    {
        var visible = Image.ForClients();
        var name = topic.OwnName;
        if ((visible.Topic(name)?.Name ?? TopicNames.Alike(name, visible.Topics.Keys)) is { } holder)
        {
            return (ControllerError.TopicExists, $"topic {holder} has taken the name");
        }

        if (new TopicTotals(visible).Partitions + topic.Partitions.Length is var total && total > leader.Settings.PartitionsTotalMax)
        {
            return (ControllerError.InvalidPartitions,
                $"the cluster would have {total} partitions, and the limit is {leader.Settings.PartitionsTotalMax}. "
                    + "Delete topics, or raise broker.topics.partitions-total-max on all nodes");
        }

        if (acceptsLoss)
        {
            return null;
        }

        if (FindLoss(topic) is not { } loss)
        {
            return FindExpiry(topic) is { } expiry ? (ControllerError.InvalidAssignment, expiry) : null;
        }

        // The client waits a while for partitions that only lack a leader.
        var isLasting = topic.Deletion!.HadUncleanElection || topic.Partitions.Any(each => each.MayHaveLostRecords);
        return (isLasting ? ControllerError.InvalidAssignment : ControllerError.InvalidReplicationFactor, loss);
    }

    /// <summary>Retention catches up right after an undelete, which must not cost most of what it has returned. What a shortened retention
    /// removes goes to the trash instead.</summary>
    private string? FindExpiry(TopicImage topic)
    {
        var retentionMs = (long?)leader.Settings.Defaults.With(Image.AllDefaults).With(topic.Configs).AgeMax?.TotalMilliseconds;
        var hiddenMs = RetentionTime.Of(leader.Settings.Clock).DeletionMs - topic.Deletion!.AtMs;
        return hiddenMs > retentionMs / 2 && !Image.Trash.ContainsKey(topic.Id)
            ? $"the topic has been in the trash for more than half of its retention.ms of {retentionMs}, "
                + "so retention would soon remove most of its records. "
                + $"`actorbroker topics alter {topic.Name} --config retention.ms=-1` keeps them"
            : null;
    }

    /// <summary>Only a partition's leader is known to have all its records.</summary>
    private string? FindLoss(TopicImage topic)
    {
        if (topic.Deletion!.HadUncleanElection)
        {
            return "records may be missing, because the loss of replicas was accepted after the deletion";
        }

        PartitionImage[] offline = [.. topic.Partitions.Where(each => each.MayHaveLostRecords || Image.LeaderOf(each) == NodeId.None)];
        var more = offline.Length > NamedLossesMax ? $", and in {offline.Length - NamedLossesMax} more" : "";
        var named = string.Join(", ", offline.Take(NamedLossesMax).Select(Explain));
        return offline.Length == 0 ? null : $"records may be missing in {named}{more}";

        string Explain(PartitionImage partition)
        {
            var causes = partition.Replicas.Where(node => !Image.IsOnline(node)).Select(node => $"node {node} is offline")
                .Concat(partition.ReplicasWithLostLog.Select(node => $"node {node} has lost its log"));
            return $"partition {partition.Number} ({string.Join("; ", causes.DefaultIfEmpty("it has no leader"))})";
        }
    }
}
