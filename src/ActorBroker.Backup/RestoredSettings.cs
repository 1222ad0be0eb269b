using System.Globalization;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Backup;

/// <summary>The settings of a restored topic. During the restore it accepts every batch of the backup and deletes nothing; afterwards it
/// gets its final settings.</summary>
internal sealed class RestoredSettings
{
    private const string InSyncMin = "min.insync.replicas";
    private const string BatchBytesMax = "max.message.bytes";

    /// <summary>What every broker allows by default.</summary>
    private const int DefaultBatchBytesMax = ByteSizes.MiB;

    /// <summary>Settings that refer to nodes of the source cluster.</summary>
    private static readonly string[] NodeSpecificSettings =
        ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

    /// <summary>Settings that would reject, change or delete old records, and are therefore applied last.</summary>
    private static readonly string[] DeferredSettings =
    [
        "cleanup.policy", "message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.difference.max.ms",
        "retention.ms", "retention.bytes", TableNames.Retention,
        TableNames.Enable,    // the writer would begin a new table before the backed-up one is in place
        ValidationNames.Key, ValidationNames.Value, ValidationNames.ConfluentKey, ValidationNames.ConfluentValue,
        KeyNames.Index,    // an index would give renumbered records new versions
        KeyNames.Partitioner, KeyNames.Interrupted,    // an interrupted index refuses old records that have the header expected-version
    ];

    /// <param name="changes">The user's overrides. An empty value selects the cluster's default.</param>
    /// <param name="replicas">The replication factor in the target cluster.</param>
    public RestoredSettings(BackedUpTopic topic, IEnumerable<KeyValuePair<string, string>> changes, int replicas)
    {
        Final = topic.Settings.Where(setting => !NodeSpecificSettings.Contains(setting.Key) && !LinkNames.IsSetting(setting.Key))
            .Where(setting => setting.Key is not (KeyNames.Status or TableNames.Offsets))
            .ToDictionary(StringComparer.Ordinal);
        foreach (var (name, value) in changes)
        {
            if (value.Length == 0) Final.Remove(name);
            else Final[name] = value;
        }

        if (IsIndexedIn(Final) && topic.Partitions.Count > 1 && !Final.ContainsKey(KeyNames.Partitioner))
        {
            // An indexed topic without a partitioner has only records that fit both.
            Final[KeyNames.Partitioner] = IsIndexedIn(topic.Settings) ? KeyNames.AutoPartitioner : throw new BackupException(
                $"nothing was written: {topic.Name} had no key index: restore it without {KeyNames.Index}, and then set that with "
                    + "`actorbroker topics alter`");
        }

        if (Final.TryGetValue(InSyncMin, out var least)
            && int.TryParse(least, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > replicas)
        {
            Final[InSyncMin] = $"{replicas}";
        }

        var largest = topic.Partitions.SelectMany(partition => partition.Files).Select(file => file.LargestBatch)
            .Append(DefaultBatchBytesMax)
            .Max();
        DuringRestore = Final.Where(setting => !DeferredSettings.Contains(setting.Key) && !DeliverySettingNames.MakesWait(setting.Key))
            .ToDictionary(StringComparer.Ordinal);
        DuringRestore["retention.ms"] = DuringRestore["retention.bytes"] = "-1";
        var hasLimit = int.TryParse(Final.GetValueOrDefault(BatchBytesMax), NumberStyles.None, CultureInfo.InvariantCulture, out var limit);
        DuringRestore[BatchBytesMax] = $"{Math.Max(largest, hasLimit ? limit : 0)}";
    }

    /// <summary>The final settings.</summary>
    public Dictionary<string, string> Final { get; }

    /// <summary>The settings that the cluster can validate before any topic exists. Those that delay delivery (<c>MakesWait</c>) are left
    /// out, because the cluster accepts the delays of a retry topic only if its dead-letter topic exists.</summary>
    public Dictionary<string, string> Checkable =>
        Final.Where(setting => !DeliverySettingNames.MakesWait(setting.Key)).ToDictionary(StringComparer.Ordinal);

    public Dictionary<string, string> DuringRestore { get; }

    /// <summary>The settings that are reset to the cluster's defaults at the end.</summary>
    public IReadOnlyCollection<string> Reset => [.. DuringRestore.Keys.Where(name => !Final.ContainsKey(name))];

    private static bool IsIndexedIn(IReadOnlyDictionary<string, string> settings) =>
        bool.TryParse(settings.GetValueOrDefault(KeyNames.Index), out var isIndexed) && isIndexed;
}
