using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>Keeps retention from deleting what a restore has just brought back.</summary>
internal sealed class RestoredRetention(BackupFolder folder, BackedUpTopic topic, TimeProvider clock)
{
    public const string Policy = "cleanup.policy", Age = "retention.ms", Size = "retention.bytes";

    /// <summary>A limit that the backup has nearly reached would delete records before the operator has seen them.</summary>
    private const double ShareMax = 0.9;

    /// <summary>Chooses values for the retention settings that the user has not given: the source's limit if the target's would keep less,
    /// and no limit if both would delete records or rows of the backup.</summary>
    /// <param name="effective">What the topic would have in the target; empty if that is unknown.</param>
    /// <param name="isGiven">Whether the user has given a setting for this restore.</param>
    public async Task<Dictionary<string, string>> ChooseAsync(
        IReadOnlyDictionary<string, ConfigEntry> effective, Func<string, bool> isGiven, CancellationToken ct)
    {
        Dictionary<string, string> chosen = [];
        var policy = effective.GetValueOrDefault(Policy)?.Value;
        var original = topic.CleanupPolicy ?? (topic.Partitions.Exists(partition => partition.IsCompacted) ? "compact" : "delete");
        if (!isGiven(Policy) && !topic.Settings.ContainsKey(Policy) && policy != original)
        {
            chosen[Policy] = policy = original;
        }

        var age = await AgeMsAsync(ct);
        if (policy?.Contains("delete", StringComparison.Ordinal) != false)
        {
            Choose(Age, topic.RetentionMs, age);
            Choose(Size, topic.RetentionBytes, topic.Partitions.Max(partition => partition.Bytes));
        }

        // The records that the table has yet to read become rows too.
        if (NumberOf(topic.Settings.GetValueOrDefault(TableNames.Retention)) is { } rowAgeMax)
        {
            Choose(TableNames.Retention, rowAgeMax, Math.Max(age, NowMs - topic.Table?.OldestMs ?? 0));
        }

        return chosen;

        void Choose(string name, long source, long needed)
        {
            var target = NumberOf(effective.GetValueOrDefault(name)?.Value) ?? 0;
            var limit = source < 0 || needed > ShareMax * Math.Max(source, target) ? -1 : Math.Max(source, target);
            if (!isGiven(name) && target >= 0 && limit != target)
            {
                chosen[name] = limit.ToString(CultureInfo.InvariantCulture);
            }
        }
    }

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The greatest age among the partitions' first batches, which retention deletes first.</summary>
    private async Task<long> AgeMsAsync(CancellationToken ct)
    {
        long age = 0;
        foreach (var (number, partition) in topic.Partitions.Index())
        {
            using var batches = new StoredBatches(folder.FolderOf(topic, number), partition);
            age = await batches.NextAsync(ct) ? Math.Max(age, NowMs - batches.NewestMs) : age;
        }

        return age;
    }
}
