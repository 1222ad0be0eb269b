using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>Keeps the cluster's default retention from deleting a connector's rows and dead letters. A topic that has a retention or a
/// cleanup policy of its own is left alone.</summary>
/// <remarks>A topic of rows is compacted only where the cluster would have deleted, and never sooner than after a week, so readers see
/// every change for as long as they would in any other topic.</remarks>
internal sealed class TopicRetention(BrokerAdmin admin)
{
    public const string Policy = "cleanup.policy";

    private const string Time = "retention.ms", Size = "retention.bytes", Lag = "min.compaction.lag.ms";
    private const string Unlimited = "-1";

    /// <summary>With <c>delete</c>, so that a retention that the user sets later applies.</summary>
    private const string Compacted = "compact,delete";
    private const long LagMsMin = 7 * TimeSpan.MillisecondsPerDay;
    private readonly Dictionary<string, bool> _isCompactable = [];

    /// <summary>Whether a source has turned compaction on. It turns it off again when its table loses its key.</summary>
    public static bool IsCompactedBySource(IReadOnlyDictionary<string, string> configs) =>
        configs.GetValueOrDefault(Policy) == Compacted && configs[Time] == Unlimited && NumberOf(configs[Lag]) >= LagMsMin;

    /// <summary>Whether the topic exists, and has no retention or cleanup policy of its own.</summary>
    public async Task<bool> HasDefaultAsync(string topic, CancellationToken ct) =>
        await admin.FindTopicAsync(topic, ct) is not null && HasDefault(await DescribeAsync(topic, ct));

    public Task<bool> HasLostRecordsAsync(string topic, CancellationToken ct) => admin.HasLostRecordsAsync(topic, ct);

    public async Task KeepDeadLettersAsync(string topic, CancellationToken ct)
    {
        if (await HasDefaultAsync(topic, ct)) await admin.AlterConfigsAsync(topic, WithoutLimits(), ct: ct);
    }

    /// <summary>Stops the expiry of a topic with the default retention. Only its next record shows whether it can be compacted.</summary>
    public async Task StopExpiryAsync(string topic, CancellationToken ct) =>
        await admin.AlterConfigsAsync(topic, ForRows(await DescribeAsync(topic, ct)), ct: ct);

    /// <summary>Call it before each row or change event is written.</summary>
    /// <param name="isCompactable">Whether a record replaces the earlier ones with its key. If not, compaction ends.</param>
    /// <param name="isTruncate">Within a run, only a truncate event turns it on again.</param>
    public ValueTask KeepRowsAsync(string topic, bool isCompactable, bool isTruncate, CancellationToken ct)
    {
        var isConfigured = _isCompactable.TryGetValue(topic, out var known) && (known == isCompactable || (isCompactable && !isTruncate));
        return isConfigured ? default : new(ConfigureAsync(topic, isCompactable, ct));
    }

    private static bool HasDefault(Dictionary<string, ConfigEntry> configs) =>
        configs[Policy].IsDefault && configs[Time].IsDefault && configs[Size].IsDefault;

    private static Dictionary<string, string> WithoutLimits() => new() { [Time] = Unlimited, [Size] = Unlimited };

    private static long NumberOf(string? text) => long.Parse(text!, CultureInfo.InvariantCulture);

    /// <summary>Where the cluster's default keeps every record, the topic gets no lag, and so is never compacted.</summary>
    private static Dictionary<string, string> ForRows(Dictionary<string, ConfigEntry> configs)
    {
        var (changes, keptMs) = (WithoutLimits(), NumberOf(configs[Time].Value));
        if (keptMs >= 0) changes[Lag] = $"{Math.Max(LagMsMin, Math.Max(keptMs, NumberOf(configs[Lag].Value)))}";
        return changes;
    }

    private async Task ConfigureAsync(string topic, bool isCompactable, CancellationToken ct)
    {
        var configs = await DescribeAsync(topic, ct);
        var changes = HasDefault(configs) ? ForRows(configs) : [];
        var hasOurLag = OwnValueOf(Lag) is { } lag && NumberOf(lag) >= LagMsMin;
        var mayCompact = hasOurLag && OwnValueOf(Policy) is null && OwnValueOf(Time) == Unlimited;
        if (isCompactable && mayCompact) changes[Policy] = Compacted;
        string[] reset = !isCompactable && hasOurLag && OwnValueOf(Policy) == Compacted ? [Policy] : [];
        if (changes.Count + reset.Length > 0) await admin.AlterConfigsAsync(topic, changes, reset, ct: ct);
        _isCompactable[topic] = isCompactable;

        string? OwnValueOf(string name) => changes.GetValueOrDefault(name) ?? (configs[name].IsDefault ? null : configs[name].Value);
    }

    private async Task<Dictionary<string, ConfigEntry>> DescribeAsync(string topic, CancellationToken ct) =>
        (await admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(entry => entry.Name);
}
