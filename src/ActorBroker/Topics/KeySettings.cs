using System.Collections.Immutable;
using ActorBroker.Log;

namespace ActorBroker.Topics;

/// <summary>A topic's key index.</summary>
/// <param name="Partitioner">Where every key must be; empty until a record has shown that.</param>
internal sealed record KeySettings(bool IsIndexed, string Partitioner)
{
    public const string WhyChecking = "its key index waits until every partition's leader has checked its keys, and for transactions that "
        + $"were open when it was turned on ({KeyNames.Status})";

    public static readonly KeySettings Off = new(false, "");

    /// <summary>The index was turned off, so versions may have been lost.</summary>
    public bool IsInterrupted { get; init; }

    /// <inheritdoc cref="IsDeclinedIn"/>
    public bool IsDeclined { get; init; }

    /// <summary>The partition count of an indexed topic.</summary>
    public int Partitions { get; init; } = 1;

    /// <inheritdoc cref="KeyNames.Status"/>
    public string Status { get; init; } = "";

    /// <summary>Not every partition has confirmed yet that its existing keys belong there.</summary>
    public bool IsChecking => Status.StartsWith(KeyNames.CheckingPrefix, StringComparison.Ordinal);

    public bool IsMisplaced => Status.StartsWith(KeyNames.MisplacedPrefix, StringComparison.Ordinal);

    public static IEnumerable<TopicSetting> All() =>
    [
        new(KeyNames.Index, TopicSettingType.Boolean, "it must be true or false",
            "Indexes the records by key, for reads by key and conditional appends. The partition count is then fixed. An explicit "
                + "false stores the header expected-version as data.",
            (s, v) => bool.TryParse(v, out var isOn) ? s with { Keys = s.Keys with { IsIndexed = isOn } } : null,
            s => s.Keys.IsIndexed ? "true" : "false"),
        new(KeyNames.Partitioner, TopicSettingType.Text,
            $"it must be {KeyNames.Murmur2Partitioner}, {KeyNames.Crc32Partitioner} or {KeyNames.AutoPartitioner}",
            "The partitioner that all producers of an indexed topic must use: murmur2 (Java, .NET) or crc32 (librdkafka). With auto, the "
                + "first records with a key set it.",
            (s, v) => v is KeyNames.AutoPartitioner or KeyNames.Murmur2Partitioner or KeyNames.Crc32Partitioner
                ? s with { Keys = s.Keys with { Partitioner = v == KeyNames.AutoPartitioner ? "" : v } }
                : null,
            s => s.Keys.Partitioner.Length > 0 ? s.Keys.Partitioner : KeyNames.AutoPartitioner),
        new(KeyNames.Interrupted, TopicSettingType.Boolean, "it must be true or false",
            "Turning key.index off sets it. To turn the index on again, set it to false, which accepts that keys may have lower versions.",
            (s, v) => bool.TryParse(v, out var isOn) ? s with { Keys = s.Keys with { IsInterrupted = isOn } } : null,
            s => s.Keys.IsInterrupted ? "true" : "false"),
        new(KeyNames.Status, TopicSettingType.Text, "the broker sets it",
            "Set by the broker while it checks that each key is in its partition, and if one is not. Reads by key need it to be empty.",
            (s, v) => s with { Keys = s.Keys with { Status = v } }, s => s.Keys.Status),
    ];

    /// <summary>The topic itself says <c>key.index=false</c>, so the header of a condition is data there. That does not hold for an index
    /// that was turned off, on which writers may still rely.</summary>
    public static bool IsDeclinedIn(ImmutableDictionary<string, string> configs) =>
        configs.ContainsKey(KeyNames.Index) && !IsIndexedIn(configs)
        && !HasEffect(KeyNames.Interrupted, configs.GetValueOrDefault(KeyNames.Interrupted, ""));

    public static string StatusIn(ImmutableDictionary<string, string> configs) => configs.GetValueOrDefault(KeyNames.Status, "");

    /// <summary>The error and the remedy for a topic with a misplaced record; null for any other status.</summary>
    public static string? ProblemIn(string topic, string status) => !status.StartsWith(KeyNames.MisplacedPrefix, StringComparison.Ordinal)
        ? null
        : $"topic {topic} has keys in the wrong partition, whose versions would start again: {status[KeyNames.MisplacedPrefix.Length..]}. "
            + $"Set {KeyNames.Index}=false, and run `actorbroker topics alter {topic} --config {KeyNames.Index}=true --config "
            + $"{KeyNames.Interrupted}=false`, which finds the right partitioner. If none fits, copy the records to a new topic";

    public static bool IsIndexedIn(ImmutableDictionary<string, string> configs) =>
        configs.TryGetValue(KeyNames.Index, out var value) && HasEffect(KeyNames.Index, value);

    /// <summary>Null unless the topic has an index and a fixed partitioner.</summary>
    public static string? PartitionerIn(ImmutableDictionary<string, string> configs) =>
        IsIndexedIn(configs) && configs.TryGetValue(KeyNames.Partitioner, out var value) && HasEffect(KeyNames.Partitioner, value)
            ? value
            : null;

    /// <summary>The only partition that accepts a key; null if there is no key, or the topic prescribes no partition.</summary>
    public static int? PartitionOf(ImmutableDictionary<string, string> configs, int partitions, NullableBytes key) =>
        !key.IsNull && PartitionerIn(configs) is { } partitioner ? KeyPartitioner.PartitionOf(partitioner, key.Span, partitions) : null;

    /// <summary>Such a setting cannot be a default, because nodes may have different configuration files.</summary>
    public static bool HasEffect(string name, string value) => name == KeyNames.Partitioner
        ? value != KeyNames.AutoPartitioner
        : name is KeyNames.Index or KeyNames.Interrupted && bool.TryParse(value, out var isOn) && isOn;
}
