using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Connect.Mirror;

/// <summary>Predicts which records a topic would refuse. One such record would fail the transaction of all mirrored topics.</summary>
internal sealed class RecordRules(IReadOnlyList<ConfigEntry> settings)
{
    private const string BeforeMax = "message.timestamp.before.max.ms", AfterMax = "message.timestamp.after.max.ms";

    private readonly bool _needsKey = ValueOf(settings, "cleanup.policy").Contains("compact", StringComparison.Ordinal);
    private readonly long _beforeMax = LimitOf(settings, BeforeMax);
    private readonly long _afterMax = LimitOf(settings, AfterMax);

    /// <returns>Null if the topic takes the record.</returns>
    public string? WhyRefused(byte[]? key, long timestampMs, long nowMs) =>
        _needsKey && key is null ? "it has no key, and the topic is compacted"
        : timestampMs >= 0 && nowMs - timestampMs > _beforeMax ? $"its timestamp is more than {_beforeMax} ms old ({BeforeMax})"
        : timestampMs - nowMs > _afterMax ? $"its timestamp is more than {_afterMax} ms ahead ({AfterMax})"
        : null;

    private static string ValueOf(IReadOnlyList<ConfigEntry> settings, string name) =>
        settings.FirstOrDefault(entry => entry.Name == name)?.Value ?? "";

    private static long LimitOf(IReadOnlyList<ConfigEntry> settings, string name) =>
        ValueOf(settings, "message.timestamp.type") != "LogAppendTime"
        && long.TryParse(ValueOf(settings, name), CultureInfo.InvariantCulture, out var limit) ? limit : long.MaxValue;
}
