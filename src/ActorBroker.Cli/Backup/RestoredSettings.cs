using System.Globalization;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Cli.Backup;

/// <summary>The settings of a topic that is restored. While its records are written it takes all that the backup has, and deletes nothing; then it gets its own.</summary>
internal sealed class RestoredSettings
{
    private const string InSyncMin = "min.insync.replicas";
    private const string BatchBytesMax = "max.message.bytes";

    /// <summary>What every broker allows by default.</summary>
    private const int BatchBytesMaxMin = ByteSizes.MiB;

    /// <summary>They name nodes of the old cluster.</summary>
    private static readonly string[] OfNodes = ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

    /// <summary>They refuse, change or delete old records.</summary>
    private static readonly string[] Later =
    [
        "cleanup.policy", "message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.difference.max.ms", "retention.ms", "retention.bytes",
    ];

    /// <param name="changes">What the user wants to be different; an empty value: as the cluster has it.</param>
    /// <param name="replicas">Of each partition in the new cluster.</param>
    public RestoredSettings(BackedUpTopic topic, IEnumerable<KeyValuePair<string, string>> changes, int replicas)
    {
        Own = topic.Settings.Where(setting => !OfNodes.Contains(setting.Key) && !LinkNames.IsSetting(setting.Key))
            .ToDictionary(StringComparer.Ordinal);
        foreach (var (name, value) in changes)
        {
            if (value.Length == 0) Own.Remove(name);
            else Own[name] = value;
        }

        if (Own.TryGetValue(InSyncMin, out var least) && int.TryParse(least, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > replicas)
        {
            Own[InSyncMin] = $"{replicas}";
        }

        var largest = topic.Partitions.SelectMany(partition => partition.Files).Select(file => file.LargestBatch).Append(BatchBytesMaxMin).Max();
        WhileWritten = Own.Where(setting => !Later.Contains(setting.Key) && !DeliverySettingNames.MakesWait(setting.Key))
            .ToDictionary(StringComparer.Ordinal);
        WhileWritten["retention.ms"] = WhileWritten["retention.bytes"] = "-1";
        WhileWritten[BatchBytesMax] = $"{Math.Max(largest, int.TryParse(Own.GetValueOrDefault(BatchBytesMax), NumberStyles.None, CultureInfo.InvariantCulture, out var max) ? max : 0)}";
    }

    /// <summary>In the end.</summary>
    public Dictionary<string, string> Own { get; }

    /// <summary>What the cluster can check before any topic is there: a retry topic needs its partner.</summary>
    public Dictionary<string, string> Checkable => Own.Where(setting => !DeliverySettingNames.MakesWait(setting.Key)).ToDictionary(StringComparer.Ordinal);

    public Dictionary<string, string> WhileWritten { get; }

    /// <summary>What has to go back to the cluster's defaults in the end.</summary>
    public IReadOnlyCollection<string> Reset => [.. WhileWritten.Keys.Where(name => !Own.ContainsKey(name))];

    /// <summary>How long records are kept in the end, in ms, as far as that is known; −1: for ever.</summary>
    public long RetentionMsOf(BackedUpTopic topic) =>
        long.TryParse(Own.GetValueOrDefault("retention.ms"), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var own) ? own : topic.RetentionMs;
}
