using System.Collections.Immutable;
using static ActorBroker.Messages.Delivery.DeliverySettingNames;

namespace ActorBroker.Topics;

/// <summary>The form in which the values of topic settings are stored.</summary>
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
}
