using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Topics;

/// <summary>When appended data must be on the disk.</summary>
internal enum FlushPolicy
{
    /// <summary>When the operating system writes it.</summary>
    Os,

    /// <summary>At the latest an interval after it was appended.</summary>
    Interval,

    /// <summary>Before a write with acks=all is acknowledged. Waiting producers share one flush.</summary>
    BeforeAck,
}

/// <summary>How old records are removed. With both flags, compaction and retention both apply.</summary>
[Flags]
internal enum CleanupPolicy
{
    /// <summary>Whole segments are deleted by age or size.</summary>
    Delete = 1,

    /// <summary>The last record of each key stays.</summary>
    Compact = 2,
}

/// <summary>The settings of one topic, typed and complete. Defaults come from <c>broker.log</c>.</summary>
/// <param name="RetentionAge">Null: kept for ever.</param>
/// <param name="RetentionBytes">Per partition; null: no limit.</param>
/// <param name="LogAppendTime">True: the broker's clock stamps the records, not the producer's.</param>
/// <param name="TimestampBeforeMax">How far the producer's times may be behind the broker's clock; null: any.</param>
/// <param name="TimestampAfterMax">How far they may be ahead.</param>
internal sealed record TopicSettings(
    int SegmentBytes,
    TimeSpan SegmentAge,
    int IndexIntervalBytes,
    int BatchBytesMax,
    TimeSpan? RetentionAge,
    long? RetentionBytes,
    FlushPolicy FlushPolicy,
    TimeSpan FlushInterval,
    bool LogAppendTime,
    TimeSpan? TimestampBeforeMax,
    TimeSpan TimestampAfterMax,
    int InSyncMin,
    TimeSpan ProducerExpiry)
{
    /// <summary>Largest index file of a segment.</summary>
    public int IndexBytesMax { get; init; } = LogSettings.Default.IndexBytesMax;

    public CleanupPolicy CleanupPolicy { get; init; } = CleanupPolicy.Delete;

    /// <summary><see cref="RetentionAge"/>, or null if retention does not apply.</summary>
    public TimeSpan? AgeMax => (CleanupPolicy & CleanupPolicy.Delete) != 0 && !Link.IsLinked ? RetentionAge : null;

    /// <summary><see cref="RetentionBytes"/>, or null if retention does not apply.</summary>
    public long? BytesMax => (CleanupPolicy & CleanupPolicy.Delete) != 0 && !Link.IsLinked ? RetentionBytes : null;

    /// <summary>Retention deletes whole segments, so a partition exceeds <see cref="BytesMax"/> by up to one. This keeps that to a quarter,
    /// without making tiny segments.</summary>
    private int RollBytesForRetention => (int)Math.Clamp((BytesMax ?? long.MaxValue) / 4, 8 * ByteSizes.MiB, int.MaxValue);

    public bool IsCompacted => (CleanupPolicy & CleanupPolicy.Compact) != 0;

    /// <summary>How long a tombstone stays readable after the records before it were compacted (delete.retention.ms).</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The minimum age of a record before compaction removes it.</summary>
    public TimeSpan CompactionLagMin { get; init; } = TimeSpan.Zero;

    /// <summary>Superseded records of this age are compacted regardless of the dirty ratio; null for no limit.</summary>
    public TimeSpan? CompactionLagMax { get; init; }

    /// <summary>The uncompacted fraction of the log, 0 to 1, that triggers compaction.</summary>
    public double DirtyRatioMin { get; init; } = 0.5;

    /// <summary>The codec of stored batches; null keeps the producer's.</summary>
    public CompressionCodec? Compression { get; init; }

    public int GzipLevel { get; init; } = PayloadCodec.GzipLevelUsual;

    public int Lz4Level { get; init; } = PayloadCodec.Lz4LevelUsual;

    public int ZstdLevel { get; init; } = PayloadCodec.ZstdLevelUsual;

    /// <summary>The level for <see cref="Compression"/>.</summary>
    public int CompressionLevel => Compression switch
    {
        CompressionCodec.Gzip => GzipLevel,
        CompressionCodec.Lz4 => Lz4Level,
        CompressionCodec.Zstd => ZstdLevel,
        _ => 0,
    };

    /// <summary>Replicas whose outgoing reassignment traffic is throttled; see <see cref="ReplicaList"/>.</summary>
    public string ThrottledLeaders { get; init; } = "";

    /// <summary>Replicas whose incoming reassignment traffic is throttled; see <see cref="ReplicaList"/>.</summary>
    public string ThrottledFollowers { get; init; } = "";

    public DeliverySettings Delivery { get; init; } = DeliverySettings.Default;

    internal LinkSettings Link { get; init; } = LinkSettings.None;

    internal TieringSettings Tiering { get; init; } = TieringSettings.Off;

    internal TableSettings Table { get; init; } = TableSettings.None;

    internal ValidationSettings Validation { get; init; } = ValidationSettings.Off;

    internal KeySettings Keys { get; init; } = KeySettings.Off;

    /// <summary>The topic is deleted, and waits in the trash. Its replicas serve no client, and change no record.</summary>
    internal bool IsHidden { get; init; }

    /// <summary>A leader of a lower epoch starts an election for this one; see <see cref="Cluster.TopicImage.LeaderEpochMin"/>.</summary>
    internal int LeaderEpochMin { get; init; }

    /// <summary>The size at which segments roll if segment.bytes is below the minimum of <see cref="SegmentBytes"/>. In that case
    /// <c>SegmentBytes</c> keeps its minimum value, because it also limits the size of the batches that the broker writes itself.</summary>
    internal int RollBytes { get; init; } = int.MaxValue;

    /// <summary>A background flush starts after this many records.</summary>
    internal long FlushMessages { get; init; } = long.MaxValue;

    /// <summary>Under <see cref="FlushPolicy.BeforeAck"/>, acks=1 waits for the leader's flush too, as with flush.messages=1 in
    /// Kafka.</summary>
    internal bool FlushesEveryWrite { get; init; }

    /// <summary>flush.ms is named, so <see cref="FlushInterval"/> applies under every policy.</summary>
    internal bool HasFlushMs { get; init; }

    /// <summary>Whether a background flush starts <see cref="FlushInterval"/> after an append.</summary>
    internal bool FlushesOnTimer => HasFlushMs || FlushPolicy == FlushPolicy.Interval;

    /// <summary>Puts a topic's overrides on top of the cluster-wide defaults. Within one set, flush.policy wins, so a default policy must
    /// give way here to a topic that asks for before-ack in Kafka's terms.</summary>
    public static ImmutableDictionary<string, string> Overlay(
        ImmutableDictionary<string, string> defaults, ImmutableDictionary<string, string> own) =>
        (own.GetValueOrDefault("flush.messages") == "1" || own.GetValueOrDefault("flush.ms") == "0"
            ? defaults.Remove("flush.policy")
            : defaults).SetItems(own);

    /// <summary>Reads <c>broker.log</c>.</summary>
    public static TopicSettings ReadDefaults(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var retentionAge = at.Text("retention-age");
        var retentionBytes = at.Text("retention-bytes");
        var settings = new TopicSettings(
            SegmentBytes: (int)at.Bytes("segment-bytes", TopicSetting.SegmentBytesMin, TopicSetting.SegmentBytesMax),
            SegmentAge: at.Duration("segment-age", TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(36500)),
            IndexIntervalBytes: (int)at.Bytes("index-interval-bytes", 0, ByteSizes.GiB),
            BatchBytesMax: (int)at.Bytes("batch-bytes-max", TopicSetting.BatchBytesMin, TopicSetting.BatchBytesMax),
            RetentionAge: retentionAge is "infinite" or "-1"
                ? null
                : at.Duration("retention-age", TimeSpan.FromMilliseconds(1), TimeSpan.MaxValue),
            RetentionBytes: retentionBytes == "-1" ? null : at.Bytes("retention-bytes", 1, long.MaxValue),
            FlushPolicy: at.Choice<FlushPolicy>("flush-policy"),
            FlushInterval: at.Duration("flush-interval", TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1)),
            LogAppendTime: at.Choice<TimestampType>("timestamp-type") == TimestampType.LogAppendTime,
            TimestampBeforeMax: at.Text("timestamp-before-max") == "infinite"
                ? null
                : at.Duration("timestamp-before-max", TimeSpan.Zero, TimeSpan.MaxValue),
            TimestampAfterMax: at.Duration("timestamp-after-max", TimeSpan.Zero, TimeSpan.MaxValue),
            InSyncMin: 1,
            ProducerExpiry: at.Duration("producer-expiry", TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)));
        var named = at.Texts("defaults").ToImmutableDictionary(setting => setting.Name, setting => setting.Value);
        if ((settings.Validate(named) ?? DeliverySettings.ValidateAsDefaults(named)) is { } wrong)
        {
            throw new SettingsException("broker.log.defaults", $"broker.log.defaults: {wrong}");
        }

        return settings.With(named);
    }

    /// <summary>Applies a topic's overrides to these settings.</summary>
    /// <param name="configs">Already checked by <see cref="Validate"/>. A value that only another version accepts is ignored.</param>
    public TopicSettings With(ImmutableDictionary<string, string> configs)
    {
        ArgumentNullException.ThrowIfNull(configs);
        var settings = this;
        // A fixed order, in which flush.policy overrides flush.ms.
        foreach (var (name, value) in configs.OrderBy(config => config.Key, StringComparer.Ordinal))
        {
            if (TopicSetting.All.TryGetValue(name, out var setting) && setting.Apply(settings, value) is { } changed)
            {
                settings = changed;
            }
        }

        return settings;
    }

    /// <summary>Returns why a topic's overrides are invalid, or null.</summary>
    public string? Validate(ImmutableDictionary<string, string> configs)
    {
        ArgumentNullException.ThrowIfNull(configs);
        foreach (var (name, value) in configs)
        {
            if (!TopicSetting.All.TryGetValue(name, out var setting))
            {
                return $"{name} is not a topic setting here. Did you mean {TopicSetting.Suggest(name)}?";
            }

            if (value is null || setting.Apply(this, value) is null)
            {
                return $"{name}={TopicNames.Shorten(value)} cannot be used: {setting.Rule}.";
            }
        }

        var (least, most) = (TopicSetting.All["min.compaction.lag.ms"], TopicSetting.All["max.compaction.lag.ms"]);
        var all = With(configs);
        return all.CompactionLagMin <= (all.CompactionLagMax ?? TimeSpan.MaxValue)
            ? all.Delivery.FindConflict(configs, all.IsCompacted) ?? TieringSettings.FindConflict(all) ?? all.Validation.FindConflict()
            : $"{least.Name}={least.ValueOf(configs, all)} cannot be used with {most.Name}={most.ValueOf(configs, all)}: the minimum must "
                + "not exceed the maximum.";
    }

    /// <summary>Only closed segments are compacted, so a compacted topic rolls within its maximum compaction lag.</summary>
    public LogSettings ToLogSettings() =>
        new(SegmentBytes, IsCompacted && CompactionLagMax < SegmentAge
            ? CompactionLagMax.Value
            : SegmentAge, IndexIntervalBytes, BatchBytesMax, ProducerExpiry)
        {
            IndexBytesMax = IndexBytesMax,
            RollBytes = Math.Min(RollBytesForRetention, Tiering.IsEnabled ? Math.Min(RollBytes, TieringSettings.RollBytesMax) : RollBytes),
            SmallLogBytes = 64 * ByteSizes.KiB,
        };

    /// <summary>The overrides that pin these settings regardless of the cluster defaults.</summary>
    public ImmutableDictionary<string, string> AsConfigs() => TopicSetting.All.Values
        .Where(setting => setting is { BrokerName: not null, IsIdle: false } && setting.Apply(this, setting.Show(this)) is not null)
        .ToImmutableDictionary(setting => setting.Name, setting => setting.Show(this));
}
