using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.History;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Groups;

/// <summary>broker.groups.* – documented in reference.conf, where the defaults are.</summary>
internal sealed record GroupSettings(
    int OffsetsPartitions,
    int OffsetMetadataBytesMax,
    TimeSpan InitialRebalanceDelay,
    TimeSpan SessionTimeoutMin,
    TimeSpan SessionTimeoutMax,
    int MembersMax,
    TimeSpan OffsetsRetention,
    TimeSpan OffsetsRetentionCheckInterval,
    ConsumerGroupSettings Consumers)
{
    /// <summary>Generates member IDs.</summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>Where coordinators publish their committed offsets.</summary>
    internal CommittedOffsetCache OffsetCache { get; init; } = new();

    /// <summary>Records the groups' events, such as joins and rebalances; null if no history is kept.</summary>
    internal EventRecorder? Events { get; init; }

    /// <summary>The cluster metadata, which holds the per-group overrides of these settings; null if there are no overrides.</summary>
    internal IClusterMetadata? Metadata { get; init; }

    internal ShareSettings Shares { get; init; } = new();

    internal ConsumerGroupSettings ConsumersOf(string group) => Consumers.With(Metadata?.Current.GroupConfigs.GetValueOrDefault(group));

    public static GroupSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var longest = TimeSpan.FromDays(1);
        var sessionMin = at.Duration("session-timeout-min", TimeSpan.FromMilliseconds(1), longest);
        return new GroupSettings(
            OffsetsPartitions: at.Count("offsets-partitions", 1, 1000),
            OffsetMetadataBytesMax: (int)at.Bytes("offset-metadata-bytes-max", 0, ByteSizes.MiB),
            InitialRebalanceDelay: at.Duration("initial-rebalance-delay", TimeSpan.Zero, longest),
            SessionTimeoutMin: sessionMin,
            SessionTimeoutMax: at.Duration("session-timeout-max", sessionMin, longest),
            MembersMax: at.Count("members-max", 1, 100_000),
            OffsetsRetention: at.Duration("offsets-retention", TimeSpan.FromSeconds(1), TimeSpan.FromDays(36500)),
            OffsetsRetentionCheckInterval: at.Duration("offsets-retention-check-interval", TimeSpan.FromMilliseconds(10), longest),
            Consumers: ConsumerGroupSettings.Read(at.At("consumer")))
        {
            Shares = ShareSettings.Read(at.At("share")),
        };
    }
}
