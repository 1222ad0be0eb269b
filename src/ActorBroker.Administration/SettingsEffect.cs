using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Administration;

/// <summary>What a change of a topic's settings would remove, as the tool and the console say it before they make the change.</summary>
/// <param name="Sentences">Empty if the topic would keep all that it keeps now.</param>
/// <param name="RemovesRecords">Whether that can hit records that exist now.</param>
internal sealed record SettingsEffect(string[] Sentences, bool RemovesRecords)
{
    private const string Policy = "cleanup.policy", Age = "retention.ms", Size = "retention.bytes", Lag = "min.compaction.lag.ms";

    private static readonly string[] Relevant = [Policy, Age, Size, Lag, TableNames.Retention];
    private static readonly SettingsEffect None = new([], RemovesRecords: false);

    /// <param name="set">Plain values; see <see cref="Quantities.SettingValuesOf"/>.</param>
    /// <param name="reset">The settings that return to their defaults.</param>
    /// <param name="trash">How long the trash would keep removed records: zero if it would not, and null if that is unknown.</param>
    /// <exception cref="BrokerException">The broker would refuse the change.</exception>
    public static async Task<SettingsEffect> OfAsync(
        BrokerAdmin admin, string topic, IReadOnlyDictionary<string, string> set, IReadOnlyCollection<string> reset,
        Func<Task<TimeSpan?>> trash, CancellationToken ct)
    {
        if (!set.Keys.Concat(reset).Intersect(Relevant).Any()) return None;
        await admin.AlterConfigsAsync(topic, set, reset, isValidateOnly: true, ct: ct);
        var settings = await admin.DescribeConfigsWithDefaultsAsync(topic, ct);
        var before = Limits.Of(name => settings.GetValueOrDefault(name).Value);
        var after = Limits.Of(name => reset.Contains(name) ? settings.GetValueOrDefault(name).Default
            : set.GetValueOrDefault(name) ?? settings.GetValueOrDefault(name).Value);
        if (!after.KeepsLessThan(before)) return None;

        var contents = await TopicContents.ReadAsync(admin, topic, ct);
        List<SettingsEffect> effects = [];
        if (after.AgeMs < before.AgeMs) effects.Add(await OfAgeAsync(contents, after, trash, ct));
        if (after.Bytes < before.Bytes) effects.Add(await OfSizeAsync(contents, after.Bytes, trash, ct));
        if (after.CompactionLagMs < before.CompactionLagMs) effects.Add(OfCompaction(contents?.Records, after.CompactionLagMs));
        if (after.TableAgeMs < before.TableAgeMs) effects.Add(OfTable(after.TableAgeMs));
        return new([.. effects.SelectMany(each => each.Sentences)], effects.Exists(each => each.RemovesRecords));
    }

    /// <summary>Continues a sentence that ends with the removed records.</summary>
    public static string FateIn(TimeSpan? trash) => trash switch
    {
        null => ", which the trash keeps if the cluster has one",
        { Ticks: 0 } => ", which no trash keeps",
        { TotalMilliseconds: var ms } => $", which the trash keeps for {Quantities.Duration(ms)}",
    };

    private static async Task<SettingsEffect> OfAgeAsync(
        TopicContents? contents, Limits after, Func<Task<TimeSpan?>> trash, CancellationToken ct)
    {
        var (records, isMixed) = contents is null ? (null, true) : await contents.OlderThanAsync(after.AgeMs, ct);
        var limit = $"The retention becomes {Quantities.Duration(after.AgeMs)}";
        if (records == 0) return new([$"{limit}: no record is that old yet."], RemovesRecords: false);
        var removal = $"{limit}: this removes {TopicContents.Text(records)}{FateIn(await trash())}.";

        // A segment takes records for up to segment.ms, and the last of them then has to expire.
        var latest = after.SegmentMs == long.MaxValue ? "when the segment is full and has expired"
            : $"in {Quantities.Duration((double)after.SegmentMs + after.AgeMs)} at the latest";
        return !isMixed ? new([removal], RemovesRecords: true) : new(
            [
                removal,
                $"Only whole segments are removed. Old records that share one with newer records go with those: in "
                    + $"{Quantities.Duration(after.AgeMs)} if nothing more is written, and otherwise {latest} (segment.ms).",
            ],
            RemovesRecords: true);
    }

    private static async Task<SettingsEffect> OfSizeAsync(
        TopicContents? contents, long bytes, Func<Task<TimeSpan?>> trash, CancellationToken ct)
    {
        var records = contents is null ? null : await contents.BeyondAsync(bytes, ct);
        var limit = $"Each partition is limited to {MessageFormat.Size(bytes)}";
        return records == 0 ? new([$"{limit}: none is that large yet."], RemovesRecords: false) : new(
            [
                $"{limit}: this removes {TopicContents.Text(records)}{FateIn(await trash())}.",
                "Only whole segments are removed, the oldest first, and only while that much data remains.",
            ],
            RemovesRecords: true);
    }

    private static SettingsEffect OfCompaction(long? records, long lagMs) => new(
        [
            "Compaction removes each record for whose key there is a newer one"
                + (lagMs > 0 ? $", once it is {Quantities.Duration(lagMs)} old" : "") + ". Producers must then give every record a key.",
            records == 0 ? "The topic has no records yet."
                : $"The topic has {TopicContents.Text(records)}, and the trash does not keep what compaction removes.",
        ],
        RemovesRecords: records != 0);

    private static SettingsEffect OfTable(long ageMs) => new(
        [$"The topic's table loses all rows that are older than {Quantities.Duration(ageMs)}. The trash does not keep them."],
        RemovesRecords: true);

    /// <summary>The limits in force; <see cref="long.MaxValue"/> where there is none, or the cleanup policy does not apply it.</summary>
    private sealed record Limits(long AgeMs, long Bytes, long CompactionLagMs, long TableAgeMs, long SegmentMs)
    {
        public static Limits Of(Func<string, string?> valueOf)
        {
            var policy = valueOf(Policy) ?? "";
            var (deletes, compacts) =
                (policy.Contains("delete", StringComparison.Ordinal), policy.Contains("compact", StringComparison.Ordinal));
            var hasTable = bool.TryParse(valueOf(TableNames.Enable), out var isEnabled) && isEnabled;
            return new(
                Limit(Age, deletes), Limit(Size, deletes), Limit(Lag, compacts), Limit(TableNames.Retention, hasTable),
                Limit("segment.ms", applies: true));

            long Limit(string name, bool applies) =>
                applies && long.TryParse(valueOf(name), CultureInfo.InvariantCulture, out var limit) && limit >= 0 ? limit : long.MaxValue;
        }

        public bool KeepsLessThan(Limits other) =>
            AgeMs < other.AgeMs || Bytes < other.Bytes || CompactionLagMs < other.CompactionLagMs || TableAgeMs < other.TableAgeMs;
    }
}
