using System.Collections.Immutable;
using System.Globalization;
using static ActorBroker.Messages.Delivery.DeliverySettingNames;

namespace ActorBroker.Topics;

/// <summary>The form in which the values of topic settings are stored, and which nodes can read them.</summary>
internal static class TopicConfigValues
{
    /// <summary>What DescribeConfigs reports for a topic that is not a retry topic.</summary>
    private static readonly KeyValuePair<string, string>[] NoRetries =
        [new(RetryDelays, ""), new(RetryAttempts, "0"), new(RetryBackoff, "1")];

    /// <summary>Trims the values, as Kafka does, and drops settings that only say that there are no retries, or no link.</summary>
    public static ImmutableDictionary<string, string> Normalize(ImmutableDictionary<string, string> configs)
    {
        var trimmed = configs.SetItems(configs.Where(config => config.Value is not null)
            .Select(config => KeyValuePair.Create(config.Key, config.Value.Trim())));
        trimmed = trimmed.RemoveRange(trimmed.Keys.Where(name => LinkNames.IsSetting(name) && trimmed[name] is ""));
        return trimmed.GetValueOrDefault(RetryDelays) is { Length: > 0 }
            ? trimmed
            : trimmed.RemoveRange(NoRetries.Where(trimmed.Contains).Select(config => config.Key));
    }

    /// <summary>Whether a node of 1.0.0 would silently use its default instead of this valid value.</summary>
    public static bool NeedsUpgrade(string name, string value)
    {
        long? number = long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var parsed) ? parsed : null;
        return name switch
        {
            "segment.bytes" => number < TopicSetting.SegmentBytesMin,
            "segment.index.bytes" => number < ByteSizes.KiB,
            "max.message.bytes" => number is < TopicSetting.BatchBytesMin or > TopicSetting.BatchBytesMax,
            "retention.bytes" => number < -1,
            "flush.ms" => number == 0,
            "flush.messages" => value is not ("1" or "9223372036854775807"),
            "min.insync.replicas" => number > short.MaxValue,
            "cleanup.policy" => value.Length == 0,
            TieringSettings.Enable or "remote.log.copy.disable" or "remote.log.delete.on.disable" =>
                bool.TryParse(value, out var isSet) && isSet,
            _ => false,
        };
    }
}
