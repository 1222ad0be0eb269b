using ActorBroker.Cluster;
using ActorBroker.Messages.Configuration;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Groups.Sharing;

/// <summary>broker.groups.share.* – documented in reference.conf, where the defaults are.</summary>
internal sealed record ShareSettings
{
    public ShareGroupConfig Defaults { get; init; } = new();

    public int MembersMax { get; init; } = 200;

    public int SessionsMax { get; init; } = 2000;

    public long CacheBytesMax { get; init; } = 64 * ByteSizes.MiB;

    public string DeadLetterPrefix { get; init; } = ShareDeadLetterTopics.Prefix;

    public static ShareSettings Read(SettingsReader at)
    {
        var session = Milliseconds("session-timeout", 1000, ShareGroupSetting.SessionMsMax);
        return new ShareSettings
        {
            Defaults = new ShareGroupConfig
            {
                LockMs = Milliseconds("record-lock-duration", 1000, ShareGroupSetting.LockMsMax),
                DeliveryLimit = at.Count("delivery-count-limit", 2, ShareGroupSetting.DeliveriesMax),
                LocksMax = at.Count("record-locks-max", 100, ShareState.WindowMax),
                SessionMs = session,
                HeartbeatMs = Milliseconds("heartbeat-interval", 100, Math.Min(session - 1, ShareGroupSetting.IntervalMsMax)),
                AssignmentMs = Milliseconds("assignment-interval", 0, ShareGroupSetting.IntervalMsMax),
            },
            MembersMax = at.Count("members-max", 1, 1000),
            SessionsMax = at.Count("sessions-max", 1, 100_000),
            CacheBytesMax = at.Bytes("cache-bytes-max", 0, 16L * ByteSizes.GiB),
            DeadLetterPrefix = at.Text("dead-letter-prefix"),
        };

        int Milliseconds(string name, int min, int max) =>
            (int)at.Duration(name, TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(max)).TotalMilliseconds;
    }

    /// <summary>The defaults with the group's own settings.</summary>
    public ShareGroupConfig Of(string group, ClusterImage image) => image.GroupConfigs.GetValueOrDefault(group)?.Share is { } own
        ? own.Aggregate(Defaults, static (config, each) => ShareGroupSetting.Find(each.Key)?.Apply(config, each.Value) ?? config)
        : Defaults;

    /// <summary>Separate from <see cref="Of"/>, which every request calls.</summary>
    public ShareGroupConfig WithDeadLetterTopic(ShareGroupConfig config, string group) =>
        config.DeadLetterTopic.Length > 0
            ? config
            : config with { DeadLetterTopic = ShareDeadLetterTopics.NameOf(group, DeadLetterPrefix) };
}

/// <summary>The settings in force for one share group. <see cref="ShareGroupSetting"/> describes them.</summary>
internal sealed record ShareGroupConfig
{
    /// <summary>The <see cref="BackoffMs"/> with which only the members that ask for a back-off get one.</summary>
    public const int BackoffByClient = -1;

    private const int FirstBackoffMs = 1000;

    public string OffsetReset { get; init; } = "latest";

    /// <summary>The duration of a <c>by_duration</c> reset.</summary>
    public TimeSpan? ResetAge { get; init; }

    public bool IsCommittedOnly { get; init; } = true;

    public int LockMs { get; init; } = 30_000;

    public int DeliveryLimit { get; init; } = 5;

    public int LocksMax { get; init; } = 2000;

    public bool MayRenew { get; init; } = true;

    public int SessionMs { get; init; } = 45_000;

    public int HeartbeatMs { get; init; } = 5000;

    public int AssignmentMs { get; init; } = 1000;

    public int BackoffMs { get; init; } = BackoffByClient;

    public int BackoffMaxMs { get; init; } = 300_000;

    public bool OrdersByKey { get; init; }

    /// <summary>Empty until <see cref="ShareSettings.WithDeadLetterTopic"/> has named the default one.</summary>
    public string DeadLetterTopic { get; init; } = "";

    public bool CopiesDeadLetters { get; init; } = true;

    /// <summary>The wait in milliseconds after a failed delivery. The default one grows fourfold, so that the five deliveries of a record
    /// outlast an outage of a minute.</summary>
    /// <param name="isWanted">The member that held the record has asked for a back-off.</param>
    public long BackoffAfter(int deliveries, bool isWanted) => BackoffMs switch
    {
        > 0 => Doubled(BackoffMs, deliveries - 1),
        BackoffByClient when isWanted => Math.Min(BackoffMaxMs, Doubled(FirstBackoffMs, 2 * (deliveries - 1))),
        _ => 0,
    };

    private long Doubled(int firstMs, int times) => (long)new ExponentialBackoff(
        TimeSpan.FromMilliseconds(firstMs), TimeSpan.FromMilliseconds(Math.Max(firstMs, BackoffMaxMs)))
        .Doubled(Math.Max(0, times)).TotalMilliseconds;
}
