using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Messages.Delivery;
using static ActorBroker.Messages.Delivery.DeliverySettingNames;

namespace ActorBroker.Topics;

/// <summary>A topic's settings for delayed delivery and retries.</summary>
/// <param name="DelayMs">The minimum delay of every record.</param>
/// <param name="DelayMaxMs">The longest delay that a record may request.</param>
/// <param name="Delays">The delay before each retry, in the format of <see cref="RetryDelays"/>. Empty unless this is a retry
/// topic.</param>
/// <param name="Attempts">The number of retries; null for one per delay.</param>
/// <param name="Backoff">The multiplier for delays after the last listed one.</param>
internal sealed record DeliverySettings(long DelayMs, long DelayMaxMs, string Delays, int? Attempts, double Backoff)
{
    private const long DayMs = 24 * 3600 * 1000;
    private const long DelayLimitMs = 366 * DayMs;
    private const int AttemptsMax = 1000;
    private const int BackoffMax = 100;

    /// <summary>The maximum delay equals the default retention, because retention deletes nothing from the oldest record that is still
    /// delayed onward.</summary>
    public static readonly DeliverySettings Default = new(0, 7 * DayMs, "", null, 1);

    public bool IsRetry => Delays.Length > 0;

    /// <summary>The delay in ms before each retry.</summary>
    public long[] RetryDelaysMs()
    {
        var given = ParseDelays(Delays) ?? [];
        var all = new long[given.Length == 0 ? 0 : Attempts ?? given.Length];
        for (var i = 0; i < all.Length; i++)
        {
            all[i] = (long)Math.Min(DelayMaxMs, i < given.Length ? given[i] : all[i - 1] * Backoff);
        }

        return all;
    }

    /// <summary>Returns why these configs cannot be cluster defaults or apply to an internal topic, or null.</summary>
    internal static string? ValidateAsDefaults(ImmutableDictionary<string, string> configs) =>
        // MakesWait selects the settings that delay a topic's records.
        configs.Keys.Where(key => LinkNames.IsSetting(key) || (MakesWait(key) && (key, configs[key]) != (Delay, "0"))
                || (key == TableNames.Enable && TableSettings.IsEnabledIn(configs)) || ValidationSettings.HasEffect(key, configs[key])
                || KeySettings.HasEffect(key, configs[key])
                || (key == ShareSettingNames.AcceptsDeadLetters && AcceptsDeadLettersIn(configs)))
            .Min(StringComparer.Ordinal) is { } name
            ? $"{name} can only be set for a single topic, and not for an internal one."
            : null;

    internal static bool AcceptsDeadLettersIn(ImmutableDictionary<string, string> configs) =>
        bool.TryParse(configs.GetValueOrDefault(ShareSettingNames.AcceptsDeadLetters), out var accepts) && accepts;

    /// <remarks>Settings are applied in the order of their names, so a dead-letter topic's own limits override the ones set here.</remarks>
    internal static IEnumerable<TopicSetting> All() => Define().Append(
        new TopicSetting(
            ShareSettingNames.AcceptsDeadLetters, TopicSettingType.Boolean, "it must be true or false",
            "Share groups may write their dead letters to this topic. It then has no retention and the largest max.message.bytes, "
                + "unless it sets them itself.",
            (s, text) => !bool.TryParse(text, out var accepts) ? null
                : accepts ? s with { RetentionAge = null, RetentionBytes = null, BatchBytesMax = TopicSetting.BatchBytesMax }
                : s,
            _ => "false"));

    /// <summary>Returns the conflict between the settings, or null.</summary>
    /// <param name="configs">The topic's overrides.</param>
    internal string? FindConflict(ImmutableDictionary<string, string> configs, bool isCompacted) =>
        DelayMs > DelayMaxMs ? $"{Delay}={DelayMs} is above {DelayMax}={DelayMaxMs}: lower the one, or raise the other."
        : ParseDelays(Delays)?.Max() > DelayMaxMs
        ? $"{RetryDelays}={Delays} has a delay above {DelayMax}={DelayMaxMs}: lower the one, or raise the other."
        : !IsRetry && (configs.ContainsKey(RetryAttempts) || configs.ContainsKey(RetryBackoff))
        ? $"{RetryAttempts} and {RetryBackoff} need {RetryDelays}, as in {RetryDelays}=1s,30s,5m."
        : IsRetry && isCompacted
        ? $"{RetryDelays} cannot be used with cleanup.policy=compact: a record that is to be retried would vanish behind another one of "
            + "its key."
        : null;

    private static IEnumerable<TopicSetting> Define()
    {
        yield return Duration(Delay, "Minimum delivery delay of every record.", (s, v) => s with { DelayMs = v }, s => s.DelayMs);
        yield return Duration(
            DelayMax, "A record that asks for a longer delay is refused.", (s, v) => s with { DelayMaxMs = v }, s => s.DelayMaxMs);
        yield return new TopicSetting(
            RetryDelays, TopicSettingType.List, $"it must be a list of at most {AttemptsMax} durations, as in 1s,30s,5m",
            "Makes GROUP.retry the group's retry topic: lists the delay before each retry of a failed record.",
            (s, v) => ParseDelays(v) is null ? null : s with { Delivery = s.Delivery with { Delays = v } }, s => s.Delivery.Delays);
        yield return TopicSetting.Number(
            RetryAttempts, TopicSettingType.Int, 0, AttemptsMax,
            "Number of retries before a record goes to GROUP.dead-letters; by default one for each entry of retry.delays.",
            (s, v) => s with { Delivery = s.Delivery with { Attempts = (int)v } }, s => s.Delivery.RetryDelaysMs().Length);
        yield return new TopicSetting(
            RetryBackoff, TopicSettingType.Double, $"it must be a number from 1 to {BackoffMax}",
            "Multiplier for each further delay after the last entry of retry.delays.",
            (s, v) => double.TryParse(v, NumberStyles.Float, CultureInfo.InvariantCulture, out var factor)
                && factor is >= 1 and <= BackoffMax
                ? s with { Delivery = s.Delivery with { Backoff = factor } }
                : null,
            s => s.Delivery.Backoff.ToString(CultureInfo.InvariantCulture));
    }

    private static TopicSetting Duration(
        string name, string documentation, Func<DeliverySettings, long, DeliverySettings> apply, Func<DeliverySettings, long> show) => new(
        name, TopicSettingType.Long, $"it must be milliseconds, or a duration such as 30s, up to {DeliveryTimes.Format(DelayLimitMs)}",
        documentation,
        (settings, text) => DeliveryTimes.TryParseDuration(text, out var ms) && ms <= DelayLimitMs
            ? settings with { Delivery = apply(settings.Delivery, ms) }
            : null,
        settings => show(settings.Delivery).ToString(CultureInfo.InvariantCulture));

    /// <returns>Null if the text is not a list of durations.</returns>
    private static long[]? ParseDelays(string text)
    {
        var delays = Array.ConvertAll(
            text.Split(',', AttemptsMax, StringSplitOptions.TrimEntries),
            each => DeliveryTimes.TryParseDuration(each, out var ms) ? ms : -1);
        return delays.Contains(-1) ? null : delays;
    }
}
