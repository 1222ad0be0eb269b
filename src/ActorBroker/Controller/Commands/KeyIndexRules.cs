using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Topics;

namespace ActorBroker.Controller.Commands;

/// <summary>Keeps each key of an indexed topic in one partition.</summary>
internal static class KeyIndexRules
{
    public static string? WhyFixed(TopicImage topic) => KeySettings.IsIndexedIn(topic.Configs)
        ? $"Topic {topic.Name} has {KeyNames.Index}=true, so its partition count stays {topic.Partitions.Length}: more partitions would "
            + "separate keys from their records. Copy it to a new topic instead."
        : null;

    /// <param name="isWhole">The change replaces all settings. Its tool does not know those that the broker has set, so they stay.</param>
    public static string? ValidateChange(TopicImage topic, bool isWhole, Func<Guid> newId, ref ImmutableDictionary<string, string> after)
    {
        var status = KeySettings.StatusIn(topic.Configs);
        if (!isWhole && status.Length > 0 && KeySettings.StatusIn(after).Length == 0 && KeySettings.IsIndexedIn(after))
        {
            return $"{KeyNames.Status} is set by the broker: {KeySettings.ProblemIn(topic.Name, status) ?? KeySettings.WhyChecking}.";
        }

        // Any other value has been copied from another topic, along with its settings.
        status = !KeySettings.IsIndexedIn(after) ? ""
            : NeedsCheck(topic, after) ? $"{KeyNames.CheckingPrefix}{newId():N}"
            : status;
        after = status.Length == 0 ? after.Remove(KeyNames.Status) : after.SetItem(KeyNames.Status, status);
        return ValidateSettings(topic, isWhole, ref after);
    }

    /// <summary>Records that did not pass the admission of an indexed topic: its history, or those that a link or a restore has
    /// copied.</summary>
    private static bool NeedsCheck(TopicImage topic, ImmutableDictionary<string, string> after) => topic.Partitions.Length > 1
        && (!KeySettings.IsIndexedIn(topic.Configs) || (IsLinked(topic.Configs)
            && (!IsLinked(after) || (after.TryGetValue(KeyNames.Partitioner, out var partitioner)
                && partitioner != topic.Configs.GetValueOrDefault(KeyNames.Partitioner)))));

    /// <summary>A linked copy follows its source, where the rules apply.</summary>
    private static bool IsLinked(ImmutableDictionary<string, string> configs) =>
        configs.GetValueOrDefault(LinkNames.Source, "").Length > 0;

    private static string? ValidateSettings(TopicImage topic, bool isWhole, ref ImmutableDictionary<string, string> after)
    {
        var before = topic.Configs;
        if (isWhole && before.TryGetValue(KeyNames.Interrupted, out var kept) && !after.ContainsKey(KeyNames.Interrupted))
        {
            after = after.Add(KeyNames.Interrupted, kept);
        }

        if (!KeySettings.IsIndexedIn(after))
        {
            after = KeySettings.IsIndexedIn(before) ? after.SetItem(KeyNames.Interrupted, "true") : after;
            return null;
        }

        if (!KeySettings.IsIndexedIn(before))
        {
            return IsLinked(before) ? null : WhyNotOn(topic, after);
        }

        if (KeySettings.PartitionerIn(before) is not { } chosen)
        {
            return null;
        }

        after = after.ContainsKey(KeyNames.Partitioner) ? after : after.Add(KeyNames.Partitioner, chosen);
        return after[KeyNames.Partitioner] == chosen || IsLinked(before) ? null
            : $"{KeyNames.Partitioner} stays {chosen} while {KeyNames.Index}=true, because another one would separate keys from their "
                + "records. Change the producers' partitioner, or copy the topic to a new one.";
    }

    /// <summary>Without a partitioner, the next producer could choose one before the existing records are checked.</summary>
    private static string? WhyNotOn(TopicImage topic, ImmutableDictionary<string, string> after) =>
        after.TryGetValue(KeyNames.Interrupted, out var value) && KeySettings.HasEffect(KeyNames.Interrupted, value)
            ? "its key index was turned off. A key whose records were compacted or deleted since then gets a lower version than it had, so "
                + $"a stale condition can succeed. To accept that, also set {KeyNames.Interrupted}=false."
        : topic.Partitions.Length > 1 && !after.ContainsKey(KeyNames.Partitioner)
            ? $"{KeyNames.Index}=true needs the {KeyNames.Partitioner} of the existing records: {KeyNames.Murmur2Partitioner} (Java, "
                + $".NET), {KeyNames.Crc32Partitioner} (librdkafka), or {KeyNames.AutoPartitioner} if there are none. "
                + "`actorbroker topics alter` finds it by itself."
        : null;
}
