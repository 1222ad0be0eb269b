using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: record those of these events that are not null. Idempotent. Answered by <see cref="MetadataCommitted"/>.</summary>
internal sealed record ChangeTrash(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Purged")] TrashPurged? Purged = null,
    [property: JsonPropertyName("Trimmed")] TrashTrimmed? Trimmed = null) : IControllerCommand;

/// <summary>On the metadata leader: gives an entry in the trash to each topic whose retention a change shortens, and ends the entries
/// that expire. <see cref="HiddenTopicManager"/> has the deleted topics.</summary>
internal sealed class TrashManager(IMetadataLeader leader)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private TimeSpan _nextCheck;

    /// <summary>The times of an entry that is made now; null if the cluster keeps no trash.</summary>
    public static (long AtMs, long ExpiresAtMs)? LifetimeOfEntry(IMetadataLeader leader)
    {
        var retention = leader.ProposedState.Image.Agreed.DurationOf(AgreedSettings.TrashRetention, leader.Settings.Cluster.TrashRetention);
        var nowMs = RetentionTime.Of(leader.Settings.Clock).NowMs;
        return retention == TimeSpan.Zero ? null : (nowMs, nowMs + (long)retention.TotalMilliseconds);
    }

    public static bool BypassesTrash(TopicImage topic, ClusterImage image)
    {
        // An entry for an abandoned restore would be newer than its source, so a node that is short of space would destroy that first.
        var isPartialCopy = TrashEntry.RestoredInto(topic) is { } id
            && (image.Topic(id) is not null || image.Trash.Values.Any(each => each.Id == id));
        return topic.IsInternal || isPartialCopy || topic.Name.StartsWith(TrashNames.TemporaryTopicPrefix, StringComparison.Ordinal);
    }

    /// <summary>The events, preceded by the entries that they need. Every proposal passes here, so it does not matter whether a topic's
    /// setting, the cluster's default, a node's file or the removal of a node has shortened a retention.</summary>
    public IReadOnlyList<IMetadataEvent> WithEntries(IReadOnlyList<IMetadataEvent> events)
    {
        var before = leader.ProposedState.Image;
        var changesDefaults = events.Any(change => change is TopicConfigured { Name: "" } or NodeSettingsDeclared or NodeRemoved);
        var configured = events.OfType<TopicConfigured>().Select(change => before.Topic(change.Name));
        TopicImage[] affected = [.. changesDefaults ? before.Topics.Values : configured.OfType<TopicImage>()];
        if (affected.Length == 0 || LifetimeOfEntry(leader) is not var (atMs, untilMs))
        {
            return events;
        }

        var after = leader.ProposedState.Apply(events, before.Version).Image;
        var (oldDefaults, newDefaults) = (DefaultsIn(before), DefaultsIn(after));

        // An entry needs the earlier defaults, and in the first moments of a new or migrated cluster no node has declared them.
        IMetadataEvent[] own =
            before.Agreed.Nodes.IsEmpty ? [new NodeSettingsDeclared(leader.Settings.Node.Id.Value, leader.Settings.Declared)] : [];
        return affected.Where(LosesRecords).Select(topic => topic.Id).Order().ToArray() is [_, ..] ids
            ? [.. own, new TopicsTrashed(ids, atMs, untilMs, changesDefaults), .. events]
            : events;

        bool LosesRecords(TopicImage topic) => !BypassesTrash(topic, before) && after.Topic(topic.Id) is { } changed
            && KeepsLess(oldDefaults.With(topic.Configs), newDefaults.With(changed.Configs));
    }

    public void Execute(ChangeTrash command, CommandSender sender)
    {
        IMetadataEvent?[] events = [command.Purged, command.Trimmed];
        RestoreCommands.Commit(leader, [.. events.OfType<IMetadataEvent>()], command.Id, sender);
    }

    public void OnTick()
    {
        var image = leader.ProposedState.Image;
        if (image.Trash.IsEmpty || leader.Now < _nextCheck)
        {
            return;
        }

        _nextCheck = leader.Now + CheckInterval;
        var nowMs = RetentionTime.Of(leader.Settings.Clock).DeletionMs;
        if (image.Trash.Values.Where(entry => entry.ExpiresAtMs <= nowMs).ToArray() is not [_, ..] expired)
        {
            return;
        }

        // An entry stays while its restore is unfinished.
        var sources = image.Topics.Values.Select(TrashEntry.RestoredInto).ToHashSet();
        if (expired.Where(each => !sources.Contains(each.Id)).Select(each => each.TopicId).ToArray() is [_, ..] ids)
        {
            leader.Propose([new TrashPurged([.. ids.Order()])]);
        }
    }

    /// <summary>A linked topic has had its source's retention, so its promotion shortens nothing.</summary>
    private static bool KeepsLess(TopicSettings before, TopicSettings after) => !before.Link.IsLinked
        && (after.AgeMax < (before.AgeMax ?? TimeSpan.MaxValue) || after.BytesMax < (before.BytesMax ?? long.MaxValue));

    private TopicSettings DefaultsIn(ClusterImage image) => leader.Settings.Defaults.With(image.AllDefaults);
}
