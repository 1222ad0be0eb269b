using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Messages.Configuration;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Topics;

/// <summary>The config types of the DescribeConfigs response.</summary>
internal enum TopicSettingType : sbyte
{
    Boolean = 1,
    Text = 2,
    Int = 3,
    Long = 5,
    Double = 6,
    List = 7,
}

/// <summary>One topic setting under its Kafka name.</summary>
/// <param name="Rule">Describes the valid values, for error messages.</param>
/// <param name="Apply">The settings with this value; null when it cannot be used.</param>
/// <param name="Show">Formats the effective value.</param>
internal sealed record TopicSetting(
    string Name, TopicSettingType Type, string Rule, string Documentation, Func<TopicSettings, string, TopicSettings?> Apply,
    Func<TopicSettings, string> Show)
{
    public const int SegmentBytesMin = 1 * ByteSizes.MiB;
    public const int SegmentBytesMax = ByteSizes.GiB;
    public const int BatchBytesMin = 128;
    public const int BatchBytesMax = 100 * ByteSizes.MiB;

    /// <summary>All settings by name.</summary>
    public static readonly FrozenDictionary<string, TopicSetting> All = Sizes().Concat(Flushing()).Concat(Define())
        .Concat(IgnoredTopicSettings.All()).Concat(DeliverySettings.All()).Concat(LinkSettings.All()).Concat(TableSettings.All())
        .Concat(TieringSettings.All()).Concat(ValidationSettings.All()).Concat(KeySettings.All())
        .ToFrozenDictionary(setting => setting.Name, StringComparer.Ordinal);

    /// <summary>It has no effect, whatever its value: see <see cref="IgnoredTopicSettings"/>.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Kafka's broker setting for this default, or null.</summary>
    public string? BrokerName => Name switch
    {
        ShareSettingNames.AcceptsDeadLetters => null,
        "segment.ms" => "log.roll.ms",
        "segment.jitter.ms" => "log.roll.jitter.ms",
        "segment.index.bytes" => "log.index.size.max.bytes",
        "flush.ms" or "flush.messages" => $"log.flush.interval.{Name["flush.".Length..]}",
        "max.message.bytes" => "message.max.bytes",
        "file.delete.delay.ms" => "log.segment.delete.delay.ms",
        "delete.retention.ms" or "min.compaction.lag.ms" or "max.compaction.lag.ms" => $"log.cleaner.{Name}",
        "min.cleanable.dirty.ratio" => "log.cleaner.min.cleanable.ratio",
        "min.insync.replicas" or "unclean.leader.election.enable" => Name,
        // MakesWait selects the settings that delay a topic's records.
        _ when DeliverySettingNames.MakesWait(Name) || Name == DeliverySettingNames.DelayMax || LinkNames.IsSetting(Name) => null,
        _ when TableNames.IsSetting(Name) || ValidationNames.IsSetting(Name) || KeyNames.IsSetting(Name) => null,
        _ when Name.StartsWith("compression.", StringComparison.Ordinal) => Name,
        _ when Name.StartsWith("remote.", StringComparison.Ordinal) || Name.EndsWith(".throttled.replicas", StringComparison.Ordinal) =>
            null,
        _ => $"log.{Name}",
    };

    /// <summary>The setting that a mistyped name probably means, or else the three whose names share the most words with it.</summary>
    public static string Suggest(string unknown)
    {
        var name = TopicNames.Shorten(unknown);
        var known = All.Keys.Order(StringComparer.Ordinal);
        if (NameSuggestions.Correct(name, known) is { } corrected) return corrected;
        var words = name.Split('.', '-', '_');
        string[] nearest =
        [
            .. known.OrderByDescending(each => each.Split('.').Intersect(words, StringComparer.OrdinalIgnoreCase).Sum(word => word.Length))
                .ThenBy(each => NameSuggestions.Distance(each, name)).Take(3),
        ];
        return $"{nearest[0]}, {nearest[1]} or {nearest[2]}";
    }

    /// <summary>A topic's value, as DescribeConfigs reports it.</summary>
    /// <param name="configs">The topic's overrides.</param>
    /// <param name="inForce">The effective settings.</param>
    public string ValueOf(ImmutableDictionary<string, string> configs, TopicSettings inForce)
    {
        ArgumentNullException.ThrowIfNull(configs);
        // Tools expect to read back exactly what they set.
        return configs.TryGetValue(Name, out var given) && Apply(inForce, given) is not null ? given : Show(inForce);
    }

    /// <summary>The ranges are Kafka's. A value beyond what the log supports acts as the nearest one that it does.</summary>
    private static IEnumerable<TopicSetting> Sizes()
    {
        yield return Number("segment.bytes", TopicSettingType.Int, 14, int.MaxValue, "Segment roll size, capped at 1 GiB.",
            (s, v) => s with
            {
                SegmentBytes = (int)Math.Clamp(v, SegmentBytesMin, SegmentBytesMax),
                RollBytes = v < SegmentBytesMin ? (int)v : int.MaxValue,
            },
            s => Math.Min(s.SegmentBytes, s.RollBytes));
        yield return Number("index.interval.bytes", TopicSettingType.Int, 0, int.MaxValue, "Bytes between two index entries.",
            (s, v) => s with { IndexIntervalBytes = (int)Math.Min(v, ByteSizes.GiB) }, s => s.IndexIntervalBytes);
        yield return Number("segment.index.bytes", TopicSettingType.Int, 4, int.MaxValue,
            "A new segment begins when an index reaches this size. Values below 1 KiB act as 1 KiB.",
            (s, v) => s with { IndexBytesMax = (int)Math.Clamp(v, ByteSizes.KiB, ByteSizes.GiB) }, s => s.IndexBytesMax);
        yield return Number("max.message.bytes", TopicSettingType.Int, 0, int.MaxValue,
            "Largest record batch that is accepted. Values above 100 MiB act as 100 MiB.",
            (s, v) => s with { BatchBytesMax = (int)Math.Clamp(v, Log.BatchView.HeaderBytes, BatchBytesMax) }, s => s.BatchBytesMax);
        yield return Number("retention.bytes", TopicSettingType.Long, long.MinValue, long.MaxValue,
            "A partition larger than this loses its oldest records; negative: no limit. A record that is also uploaded counts once.",
            (s, v) => s with { RetentionBytes = v < 0 ? null : v }, s => s.RetentionBytes ?? -1);
    }

    /// <summary>Kafka's flush settings only add flushes, as they do there. They show what was named and not what the policy implies, so
    /// that a tool which copies them changes no policy.</summary>
    private static IEnumerable<TopicSetting> Flushing()
    {
        yield return Milliseconds("flush.ms", 0,
            "Also flushes this long after an append, whatever its acks. Turns a default of os into interval. 0: as flush.messages=1.",
            (s, v) => v switch
            {
                0 => EveryWrite(s),
                MillisecondsMax => s,
                _ => s with
                {
                    FlushInterval = TimeSpan.FromMilliseconds(v),
                    HasFlushMs = true,
                    FlushPolicy = s.FlushPolicy == FlushPolicy.Os ? FlushPolicy.Interval : s.FlushPolicy,
                },
            },
            s => s.FlushesOnTimer ? (long)s.FlushInterval.TotalMilliseconds : long.MaxValue);
        yield return Number("flush.messages", TopicSettingType.Long, 1, long.MaxValue,
            "Also flushes after this many records, whatever their acks. 1 means before-ack, for acks=1 too.",
            (s, v) => v == 1 ? EveryWrite(s) : s with { FlushMessages = v },
            s => s.FlushesEveryWrite ? 1 : s.FlushMessages);

        static TopicSettings EveryWrite(TopicSettings s) => s with { FlushPolicy = FlushPolicy.BeforeAck, FlushesEveryWrite = true };
    }

    private static IEnumerable<TopicSetting> Define()
    {
        yield return Milliseconds("segment.ms", 1, "A new segment begins at this age.",
            (s, v) => s with { SegmentAge = TimeSpan.FromMilliseconds(v) }, s => (long)s.SegmentAge.TotalMilliseconds);
        yield return Milliseconds("retention.ms", -1, "Records older than this are deleted; -1: never.",
            (s, v) => s with { RetentionAge = v < 0 ? null : TimeSpan.FromMilliseconds(v) },
            s => s.RetentionAge is { } age ? (long)age.TotalMilliseconds : -1);
        yield return Number("min.insync.replicas", TopicSettingType.Int, 1, int.MaxValue, "Replicas required for an acks=all write.",
            (s, v) => s with { InSyncMin = (int)v }, s => s.InSyncMin);
        yield return Choice(
            "flush.policy", "When records are flushed: before a write with acks=all is acknowledged, at an interval, or by the system.",
            ["os", "interval", "before-ack"],
            (s, v) => Choices.TryParse<FlushPolicy>(v, out var policy) ? s with { FlushPolicy = policy } : null,
            s => Choices.Name(s.FlushPolicy));
        yield return Choice("message.timestamp.type", "Timestamp type: CreateTime or LogAppendTime.", ["CreateTime", "LogAppendTime"],
            (s, v) => s with { LogAppendTime = v == "LogAppendTime" }, s => s.LogAppendTime ? "LogAppendTime" : "CreateTime");
        yield return Milliseconds("message.timestamp.before.max.ms", 0, "Rejects timestamps further behind the broker's clock.",
            (s, v) => s with { TimestampBeforeMax = v == MillisecondsMax ? null : TimeSpan.FromMilliseconds(v) },
            s => s.TimestampBeforeMax is { } max ? (long)max.TotalMilliseconds : long.MaxValue);
        yield return Milliseconds("message.timestamp.after.max.ms", 0, "Rejects timestamps further ahead of the broker's clock.",
            (s, v) => s with { TimestampAfterMax = TimeSpan.FromMilliseconds(v) }, s => (long)s.TimestampAfterMax.TotalMilliseconds);
        yield return new TopicSetting(
            "cleanup.policy", TopicSettingType.List, "it must be delete, compact, or compact,delete",
            "delete applies time and size retention; compact keeps each key's latest record. Both may be set. Empty keeps all records.",
            (s, v) => ParsePolicy(v) is { } policy ? s with { CleanupPolicy = policy } : null, s => ShowPolicy(s.CleanupPolicy));
        yield return Milliseconds("delete.retention.ms", 0, "How long a compacted topic retains tombstones (null values).",
            (s, v) => s with { TombstoneRetention = TimeSpan.FromMilliseconds(v) }, s => (long)s.TombstoneRetention.TotalMilliseconds);
        yield return Milliseconds("min.compaction.lag.ms", 0, "Minimum age of a record before compaction can remove it.",
            (s, v) => s with { CompactionLagMin = TimeSpan.FromMilliseconds(v) }, s => (long)s.CompactionLagMin.TotalMilliseconds);
        yield return Milliseconds("max.compaction.lag.ms", 1,
            "Older records are compacted regardless of the dirty ratio; a segment that holds any rolls on the next append.",
            (s, v) => s with { CompactionLagMax = v == MillisecondsMax ? null : TimeSpan.FromMilliseconds(v) },
            s => s.CompactionLagMax is { } max ? (long)max.TotalMilliseconds : long.MaxValue);
        yield return new TopicSetting(
            "min.cleanable.dirty.ratio", TopicSettingType.Double, "it must be a number from 0 to 1",
            "The uncompacted fraction of the log that triggers compaction.",
            (s, v) => double.TryParse(v, NumberStyles.Float, CultureInfo.InvariantCulture, out var ratio) && ratio is >= 0 and <= 1
                ? s with { DirtyRatioMin = ratio }
                : null,
            s => s.DirtyRatioMin.ToString(CultureInfo.InvariantCulture));
        yield return Replicas(
            "leader.replication.throttled.replicas",
            "Replicas whose outgoing reassignment traffic is limited by leader.replication.throttled.rate: partition:node, …, or *.",
            (s, v) => s with { ThrottledLeaders = v }, s => s.ThrottledLeaders);
        yield return Replicas(
            "follower.replication.throttled.replicas",
            "Replicas whose incoming reassignment traffic is limited by follower.replication.throttled.rate: partition:node, …, or *.",
            (s, v) => s with { ThrottledFollowers = v }, s => s.ThrottledFollowers);
        yield return Choice(
            "compression.type",
            "Compression of stored batches: producer (as sent), uncompressed, or a codec. Batches in another codec are recompressed.",
            [.. CompressionTypes.Names], (s, v) => s with { Compression = CompressionTypes.Of(v) },
            s => CompressionTypes.Name(s.Compression));
        yield return new TopicSetting(
            "compression.gzip.level", TopicSettingType.Int, "it must be a whole number from 1 to 9, or -1 for the usual one",
            "With compression.type=gzip: 1 is fast, 9 small.",
            (s, v) => int.TryParse(v, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var level)
                && level is -1 or (>= 1 and <= 9) ? s with { GzipLevel = level } : null,
            s => s.GzipLevel.ToString(CultureInfo.InvariantCulture));
        yield return Number("compression.lz4.level", TopicSettingType.Int, 1, 17,
            "With compression.type=lz4: 9 selects fast mode. Other levels are slow, and higher ones compress better.",
            (s, v) => s with { Lz4Level = (int)v }, s => s.Lz4Level);
        yield return Number("compression.zstd.level", TopicSettingType.Int, -131072, 22,
            "With compression.type=zstd: higher levels are slower and compress better.",
            (s, v) => s with { ZstdLevel = (int)v }, s => s.ZstdLevel);
    }

    private static CleanupPolicy? ParsePolicy(string text)
    {
        CleanupPolicy policy = 0;
        foreach (var name in text.Length == 0 ? [] : text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (name is not ("delete" or "compact"))
            {
                return null;
            }

            policy |= name == "delete" ? CleanupPolicy.Delete : CleanupPolicy.Compact;
        }

        return policy;
    }

    private static string ShowPolicy(CleanupPolicy policy) => policy switch
    {
        0 => "",
        CleanupPolicy.Delete => "delete",
        CleanupPolicy.Compact => "compact",
        _ => "compact,delete",
    };

    internal const long MillisecondsMax = 100L * 365 * 24 * 3600 * 1000;

    internal static TopicSetting Number(
        string name, TopicSettingType type, long min, long max, string documentation, Func<TopicSettings, long, TopicSettings> apply,
        Func<TopicSettings, long> show)
    {
        return new TopicSetting(
            name,
            type,
            string.Create(CultureInfo.InvariantCulture, $"it must be a whole number from {min} to {max}"),
            documentation,
            (settings, text) => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
                && value >= min && value <= max ? apply(settings, value) : null,
            settings => show(settings).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>A hundred years or more means forever, for which clients send the maximum value.</summary>
    private static TopicSetting Milliseconds(
        string name, long min, string documentation, Func<TopicSettings, long, TopicSettings> apply, Func<TopicSettings, long> show) =>
            Number(
        name, TopicSettingType.Long, min, long.MaxValue, documentation,
        (settings, value) => apply(settings, Math.Min(value, MillisecondsMax)),
        settings => show(settings) is var value && value >= MillisecondsMax ? long.MaxValue : value);

    private static TopicSetting Replicas(
        string name, string documentation, Func<TopicSettings, string, TopicSettings> apply, Func<TopicSettings, string> show) => new(
            name,
            TopicSettingType.List,
            "it must be * or a list of partition:node, as in 0:1,3:2",
            documentation,
            (settings, text) => ReplicaList.IsValid(text) ? apply(settings, text) : null,
            show);

    private static TopicSetting Choice(
        string name, string documentation, string[] values, Func<TopicSettings, string, TopicSettings?> apply,
        Func<TopicSettings, string> show) => new(
            name,
            TopicSettingType.Text,
            $"it must be one of {string.Join(", ", values)}",
            documentation,
            (settings, text) => values.Contains(text, StringComparer.Ordinal) ? apply(settings, text) : null,
            show);
}
