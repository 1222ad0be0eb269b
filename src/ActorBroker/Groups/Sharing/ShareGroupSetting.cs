using System.Collections.Immutable;
using System.Globalization;
using System.Xml;
using ActorBroker.Messages.Delivery;
using ActorBroker.Topics;

namespace ActorBroker.Groups.Sharing;

/// <summary>One setting of a share group.</summary>
/// <param name="Rule">What a value must be.</param>
/// <param name="Apply">Returns null for an invalid value.</param>
internal sealed record ShareGroupSetting(
    string Name,
    TopicSettingType Type,
    string Rule,
    string Documentation,
    Func<ShareGroupConfig, string, ShareGroupConfig?> Apply,
    Func<ShareGroupConfig, string> Show)
{
    public const int LockMsMax = 3_600_000;
    public const int SessionMsMax = 1_800_000;
    public const int IntervalMsMax = 15_000;
    public const int DeliveriesMax = 25;

    private const int BackoffMsMax = 86_400_000;
    private const string ByDuration = "by_duration:";

    public static readonly ImmutableArray<ShareGroupSetting> All =
    [
        new(ShareSettingNames.OffsetReset, TopicSettingType.Text, "latest, earliest, or an ISO 8601 duration as in by_duration:PT1H",
            "Where a share group starts in a topic. Unless it is set, ActorBroker's own consumer starts at the earliest record.",
            WithReset, c => c.OffsetReset),
        Either(ShareSettingNames.IsolationLevel, "read_uncommitted", "read_committed", "Whether open and aborted transactions are read.",
            (c, v) => c with { IsCommittedOnly = v }, c => c.IsCommittedOnly),
        Number(ShareSettingNames.LockDuration, 1000, LockMsMax, "A record that is not acknowledged or renewed in this time is released.",
            (c, v) => c with { LockMs = v }, c => c.LockMs),
        Number(ShareSettingNames.DeliveryLimit, 2, DeliveriesMax, "Deliveries after which a record is dead-lettered.",
            (c, v) => c with { DeliveryLimit = v }, c => c.DeliveryLimit),
        Number(ShareSettingNames.LocksMax, 100, ShareState.WindowMax, "Offsets that can be delivered from the first unfinished record on.",
            (c, v) => c with { LocksMax = v }, c => c.LocksMax),
        Either(ShareSettingNames.RenewEnabled, "false", "true", "Whether members may renew their locks.",
            (c, v) => c with { MayRenew = v }, c => c.MayRenew),
        Number(ShareSettingNames.SessionTimeout, 1000, SessionMsMax, "A share group member without a heartbeat for this long is removed.",
            (c, v) => c with { SessionMs = v }, c => c.SessionMs),
        Number(ShareSettingNames.HeartbeatInterval, 100, IntervalMsMax, "Time between heartbeats; at most half the session is used.",
            (c, v) => c with { HeartbeatMs = v }, c => c.HeartbeatMs),
        Number(ShareSettingNames.AssignmentInterval, 0, IntervalMsMax, "Shortest time between two assignments.",
            (c, v) => c with { AssignmentMs = v }, c => c.AssignmentMs),
        Number(ShareSettingNames.Backoff, ShareGroupConfig.BackoffByClient, BackoffMsMax,
            "The wait before a record's second delivery, doubled for each later one. -1: 1, 4, 16 s and so on after a failure in "
                + "ActorBroker's own consumer, and none in Kafka's clients.",
            (c, v) => c with { BackoffMs = v }, c => c.BackoffMs),
        Number(ShareSettingNames.BackoffMax, 0, BackoffMsMax, "The wait before a redelivery stops growing here.",
            (c, v) => c with { BackoffMaxMs = v }, c => c.BackoffMaxMs),
        Either(ShareSettingNames.Ordering, "none", "key", "With key, a record waits until the earlier ones with its key are finished.",
            (c, v) => c with { OrdersByKey = v }, c => c.OrdersByKey),
        new(ShareSettingNames.DeadLetterTopic, TopicSettingType.Text,
            $"empty, or a topic name that does not begin with {InternalNames.Prefix}",
            "The topic for rejected and exhausted records, which is created when it is needed. Empty: the default.",
            (c, v) => v.Length == 0 ? c
                : TopicNames.Validate(v) is null && !InternalNames.HasPrefix(v) ? c with { DeadLetterTopic = v }
                : null,
            c => c.DeadLetterTopic),
        Either(ShareSettingNames.DeadLetterCopy, "false", "true", "Whether a dead letter contains the record, or only refers to it.",
            (c, v) => c with { CopiesDeadLetters = v }, c => c.CopiesDeadLetters),
    ];

    private static readonly Dictionary<string, ShareGroupSetting> ByName = All.ToDictionary(setting => setting.Name);

    public static ShareGroupSetting? Find(string name) => ByName.GetValueOrDefault(name);

    private static ShareGroupConfig? WithReset(ShareGroupConfig config, string text)
    {
        if (!text.StartsWith(ByDuration, StringComparison.Ordinal))
        {
            return text is "latest" or "earliest" ? config with { OffsetReset = text } : null;
        }

        try
        {
            var age = XmlConvert.ToTimeSpan(text[ByDuration.Length..].ToUpperInvariant());
            return age < TimeSpan.Zero ? null : config with { OffsetReset = text, ResetAge = age };
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            return null;
        }
    }

    private static ShareGroupSetting Number(
        string name, int min, int max, string help, Func<ShareGroupConfig, int, ShareGroupConfig> set, Func<ShareGroupConfig, int> get) =>
        new(name, TopicSettingType.Int, $"from {min} to {max}", help,
            (c, text) => int.TryParse(text, CultureInfo.InvariantCulture, out var v) && v >= min && v <= max ? set(c, v) : null,
            c => get(c).ToString(CultureInfo.InvariantCulture));

    private static ShareGroupSetting Either(
        string name,
        string off,
        string on,
        string help,
        Func<ShareGroupConfig, bool, ShareGroupConfig> set,
        Func<ShareGroupConfig, bool> get) =>
        new(name, on == "true" ? TopicSettingType.Boolean : TopicSettingType.Text, $"{off} or {on}", help,
            (c, text) => text.Equals(on, StringComparison.OrdinalIgnoreCase) ? set(c, true)
                : text.Equals(off, StringComparison.OrdinalIgnoreCase) ? set(c, false) : null,
            c => get(c) ? on : off);
}
