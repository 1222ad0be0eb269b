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

/// <summary>On the metadata leader: gives an entry in the trash to each topic whose retention a change shortens.
/// <see cref="HiddenTopicManager"/> has the deleted topics, and <see cref="TrashExpiry"/> ends both.</summary>
internal sealed class TrashManager(IMetadataLeader leader)
{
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
        var changesDefaults = events.Any(ChangesDefaults);
        TopicImage[] affected = [.. changesDefaults ? before.Topics.Values : ConfiguredBy(events, before)];
        if (affected.Length == 0 || LifetimeOfEntry(leader) is not var (atMs, untilMs))
        {
            return events;
        }

        var after = leader.ProposedState.Apply(events, before.Version).Image;
        var shortened = FindShortened(affected, before, after);
        if (shortened.Length == 0)
        {
            return events;
        }

        return [.. MissingDefaults(before), new TopicsTrashed(shortened, atMs, untilMs, changesDefaults), .. events];
    }

    public void Execute(ChangeTrash command, CommandSender sender)
    {
        IMetadataEvent?[] events = [command.Purged, command.Trimmed];
        RestoreCommands.Commit(leader, [.. events.OfType<IMetadataEvent>()], command.Id, sender);
    }

    private static bool ChangesDefaults(IMetadataEvent change) =>
        change is TopicConfigured { Name: "" } or NodeSettingsDeclared or NodeRemoved;

    private static IEnumerable<TopicImage> ConfiguredBy(IReadOnlyList<IMetadataEvent> events, ClusterImage image) =>
        events.OfType<TopicConfigured>().Select(change => image.Topic(change.Name)).OfType<TopicImage>();

    /// <summary>A linked topic has had its source's retention, so its promotion shortens nothing.</summary>
    private static bool KeepsLess(TopicSettings before, TopicSettings after) => !before.Link.IsLinked
        && (after.AgeMax < (before.AgeMax ?? TimeSpan.MaxValue) || after.BytesMax < (before.BytesMax ?? long.MaxValue));

    /// <returns>The IDs of the topics that keep less after the change, in order.</returns>
    private Guid[] FindShortened(TopicImage[] topics, ClusterImage before, ClusterImage after)
    {
        var (oldDefaults, newDefaults) = (DefaultsIn(before), DefaultsIn(after));
        return [.. topics.Where(topic => !BypassesTrash(topic, before)).Where(IsShortened).Select(topic => topic.Id).Order()];

        bool IsShortened(TopicImage topic) =>
            after.Topic(topic.Id) is { } changed && KeepsLess(oldDefaults.With(topic.Configs), newDefaults.With(changed.Configs));
    }

    /// <summary>An entry needs the earlier defaults, and in the first moments of a new or migrated cluster no node has declared them.
    /// </summary>
    private IMetadataEvent[] MissingDefaults(ClusterImage image) =>
        image.Agreed.Nodes.IsEmpty ? [new NodeSettingsDeclared(leader.Settings.Node.Id.Value, leader.Settings.Declared)] : [];

    private TopicSettings DefaultsIn(ClusterImage image) => leader.Settings.Defaults.With(image.AllDefaults);
}
