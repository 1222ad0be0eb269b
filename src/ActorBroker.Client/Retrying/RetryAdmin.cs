using System.Globalization;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client;

/// <summary>A group's retry configuration, as stored in the cluster.</summary>
/// <param name="RetryTopic">The topic through which failed records are redelivered.</param>
/// <param name="DeadLetterTopic">The topic that receives them after the last attempt.</param>
/// <param name="DelayMax">The maximum delay of a record.</param>
public sealed record GroupRetries(RetrySettings Settings, string RetryTopic, string DeadLetterTopic, TimeSpan DelayMax);

/// <summary>Retry topic operations of <see cref="BrokerAdmin"/>.</summary>
public static class RetryAdmin
{
    private const string Retention = "retention.ms";
    private const string BatchBytes = "max.message.bytes";

    /// <summary>Added to max.message.bytes, to leave room for the headers that say why a record has failed.</summary>
    private const int HeaderRoomBytes = 64 * ByteSizes.KiB;

    /// <returns>Null: the group has no retries.</returns>
    public static async Task<GroupRetries?> FindRetriesAsync(this BrokerAdmin admin, string groupId, CancellationToken ct = default)
    {
        var topic = RetryTopics.RetryOf(groupId);
        try
        {
            var configs = (await admin.DescribeConfigsAsync(topic, ct: ct).ConfigureAwait(false))
                .ToDictionary(entry => entry.Name, entry => entry.Value);
            if (configs.GetValueOrDefault(DeliverySettingNames.RetryDelays) is not { Length: > 0 } delays) return null;
            var settings = RetrySettings.After(delays);
            settings = settings with
            {
                Attempts = Number(DeliverySettingNames.RetryAttempts) is { } attempts and >= 0 ? (int)attempts : settings.Attempts,
                Backoff = Number(DeliverySettingNames.RetryBackoff) ?? 1,
            };
            var delayMax = TextHeaders.Duration(configs.GetValueOrDefault(DeliverySettingNames.DelayMax) ?? "") ?? settings.Delays.Max();
            return new GroupRetries(settings, topic, RetryTopics.DeadLettersOf(groupId), delayMax);

            double? Number(string name) =>
                double.TryParse(configs.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var number) ? number : null;
        }
        catch (UnknownTopicOrPartitionException)
        {
            return null;
        }
    }

    /// <summary>Creates or updates a group's retry and dead-letter topics. Pending records keep their due times.</summary>
    /// <param name="topics">The topics that the group reads. Newly created retry and dead-letter topics accept records as large and as old
    /// as any in the listed topics, and the retry topic gets the largest of their partition counts. Dead letters have unlimited
    /// retention, unless their topic has a retention.ms of its own.</param>
    /// <exception cref="ArgumentException">The settings are <see cref="RetrySettings.OfGroup"/>.</exception>
    /// <exception cref="BrokerException">The settings are invalid, or the group's name is not valid in a topic name.</exception>
    public static async Task SetRetriesAsync(
        this BrokerAdmin admin, string groupId, RetrySettings settings, IReadOnlyCollection<string>? topics = null,
        CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (settings.Delays.IsEmpty) throw new ArgumentException("OfGroup names no delays that could be set.", nameof(settings));
        var (retries, letters) = (RetryTopics.RetryOf(groupId), RetryTopics.DeadLettersOf(groupId));
        var wanted = new Dictionary<string, string>
        {
            [DeliverySettingNames.RetryDelays] = settings.DelaysText,
            [DeliverySettingNames.RetryAttempts] = Text(settings.Attempts),
            [DeliverySettingNames.RetryBackoff] = Text(settings.Backoff),
        };
        var hasLetters = await admin.FindTopicAsync(letters, ct).ConfigureAwait(false) is not null;
        if (!hasLetters || await admin.FindTopicAsync(retries, ct).ConfigureAwait(false) is null)
        {
            var (partitions, derivedConfigs) = await DeriveSettingsAsync(admin, topics ?? [], ct).ConfigureAwait(false);

            // A dead letter keeps its original timestamp, so time-based retention could delete it on arrival.
            var deadLetters = new NewTopic(letters, 1, Configs: new Dictionary<string, string>(derivedConfigs) { [Retention] = "-1" });
            await CreateBothAsync(
                admin, deadLetters, new NewTopic(retries, partitions, Configs: wanted.Concat(derivedConfigs).ToDictionary()), ct)
                .ConfigureAwait(false);
        }

        if ((await admin.FindRetriesAsync(groupId, ct).ConfigureAwait(false))?.Settings != settings)
        {
            await admin.AlterConfigsAsync(retries, wanted, ct: ct).ConfigureAwait(false);
        }

        // The topic may have been created by hand, or automatically.
        if (hasLetters && (await admin.DescribeConfigsAsync(letters, ct: ct).ConfigureAwait(false))
            .Any(entry => entry is { Name: Retention, IsDefault: true, Value: not "-1" }))
        {
            await admin.AlterConfigsAsync(letters, new Dictionary<string, string> { [Retention] = "-1" }, ct: ct).ConfigureAwait(false);
        }
    }

    /// <summary>Creates the dead-letter topic and then the retry topic, which requires it. If the broker rejects the retry topic's
    /// settings, deletes the newly created dead-letter topic again.</summary>
    private static async Task CreateBothAsync(BrokerAdmin admin, NewTopic deadLetters, NewTopic retries, CancellationToken ct)
    {
        var areNew = await admin.FindTopicAsync(deadLetters.Name, ct).ConfigureAwait(false) is null
            && await admin.FindTopicAsync(retries.Name, ct).ConfigureAwait(false) is null
            && await IsCreatableAsync(admin, retries, ct).ConfigureAwait(false);
        await admin.EnsureTopicAsync(deadLetters, ct).ConfigureAwait(false);
        try
        {
            await admin.EnsureTopicAsync(retries, ct).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (areNew && refused.Error == SessionError.InvalidConfig)
        {
            // The broker refuses this deletion if another client has created the retry topic meanwhile. That error is ignored, so that the
            // caller sees why the retry topic was rejected.
            await admin.DeleteTopicAsync(deadLetters.Name, ct: ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Checks that the topic could be created, and throws if the permission is missing or a limit is reached. Leaves out the retry
    /// settings, which are valid only once the dead-letter topic exists.</summary>
    /// <returns>False: the topic exists.</returns>
    private static async Task<bool> IsCreatableAsync(BrokerAdmin admin, NewTopic topic, CancellationToken ct)
    {
        try
        {
            await admin.CreateTopicAsync(topic with { Configs = null }, isValidateOnly: true, ct: ct).ConfigureAwait(false);
            return true;
        }
        catch (TopicExistsException)
        {
            return false;
        }
    }

    private static async Task<(int Partitions, Dictionary<string, string> Configs)> DeriveSettingsAsync(
        BrokerAdmin admin, IReadOnlyCollection<string> topics, CancellationToken ct)
    {
        var partitions = -1;
        foreach (var topic in topics)
        {
            partitions = Math.Max(partitions, (await admin.FindTopicAsync(topic, ct).ConfigureAwait(false))?.Partitions.Length ?? -1);
        }

        var configs = topics.Count == 0
            ? []
            : (await admin.DescribeConfigsAsync(topics, ct: ct).ConfigureAwait(false)).Values.SelectMany(each => each).ToArray();
        Dictionary<string, string> derivedConfigs = [];
        if (Numbers(BatchBytes) is [_, ..] sizes) derivedConfigs[BatchBytes] = Text(Math.Min(sizes.Max() + HeaderRoomBytes, int.MaxValue));
        if (Numbers(Retention) is [_, ..] ages)
        {
            // Even the oldest record of a source topic can be retried for a week.
            var week = (long)TimeSpan.FromDays(7).TotalMilliseconds;
            derivedConfigs[Retention] = Text(ages.Min() < 0 || ages.Max() > long.MaxValue - week ? -1 : ages.Max() + week);
        }

        return (partitions, derivedConfigs);

        long[] Numbers(string name) =>
            [.. configs.Where(entry => entry.Name == name && entry.Value is not null)
                .Select(entry => long.Parse(entry.Value!, CultureInfo.InvariantCulture))];
    }

    private static string Text(IFormattable number) => number.ToString(null, CultureInfo.InvariantCulture);
}
