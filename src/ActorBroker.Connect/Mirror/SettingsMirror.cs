using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Connect.Mirror;

/// <summary>Copies changes of topic settings. A value that is set on the target stays until the same setting changes at the
/// source.</summary>
internal sealed class SettingsMirror(BrokerAdmin target, MirrorOffsets positions)
{
    private const string Limit = "max.message.bytes";
    private const int LimitMin = 16 * ByteSizes.MiB;

    /// <summary>Copied even if they are defaults at the source, because the target's defaults might delete records that the source
    /// retains.</summary>
    private static readonly string[] RetentionSettings = ["cleanup.policy", "retention.ms", "retention.bytes"];

    /// <summary>Prefixes of settings that are not copied: they are cluster-specific, would overwrite or reject record timestamps, or
    /// would reject the schema IDs of the source's registry.</summary>
    private static readonly string[] LocalPrefixes =
    [
        "min.insync.", "unclean.", "leader.", "follower.", "remote.", "local.", "link.", "table.", "message.timestamp.",
        "schema.validation.", "confluent.",
    ];

    /// <summary>By topic, the last known settings at the source. Absent if they are not copied.</summary>
    private static readonly StateFamily<Dictionary<string, string>?> Known = new("settings ", StateJson.Of<Dictionary<string, string>>());

    /// <param name="isFollowed">Whether the topic's settings are copied. False if the target topic already has records, which the source's
    /// retention settings might delete.</param>
    public void Begin(string topic, bool isFollowed) => positions[Known[topic]] = isFollowed ? [] : null;

    /// <param name="entries">Null if the source does not return the settings.</param>
    public async Task SyncAsync(string topic, string copy, IReadOnlyList<ConfigEntry>? entries, CancellationToken ct)
    {
        if (positions[Known[topic]] is not { } before) return;
        positions.Alarm($"settings {topic}",
            entries is null ? $"the source does not return the settings of {topic}: allow DescribeConfigs there" : null);
        if (entries is null) return;
        var wanted = Wanted(entries);
        var changed = wanted.Keys.Union(before.Keys).Where(name => wanted.GetValueOrDefault(name) != before.GetValueOrDefault(name));
        if (before.Count == 0)
        {
            changed = changed.Except(
                (await target.DescribeConfigsAsync(copy, ct: ct)).Where(own => !own.IsDefault).Select(own => own.Name));
        }

        await AlterAsync(copy, [.. changed], wanted, ct);
        positions[Known[topic]] = wanted;
    }

    private static Dictionary<string, string> Wanted(IReadOnlyList<ConfigEntry> entries)
    {
        var wanted = entries.Where(
            entry => entry.Value is not null
                && (entry.Source == ConfigSource.Topic || entry.Name == Limit || RetentionSettings.Contains(entry.Name)))
            .Where(entry => !DeliverySettingNames.MakesWait(entry.Name))    // the source has already applied the delay
            .Where(entry => !LocalPrefixes.Any(start => entry.Name.StartsWith(start, StringComparison.Ordinal)))
            .ToDictionary(entry => entry.Name, entry => entry.Value!);
        wanted["message.timestamp.type"] = "CreateTime";
        wanted["message.timestamp.after.max.ms"] = $"{long.MaxValue}";

        // The copy may need a higher limit than the source, where the records may be compressed and do not have the mirror's header yet.
        wanted[Limit] = $"{Math.Max(LimitMin, long.Parse(wanted.GetValueOrDefault(Limit, "0"), CultureInfo.InvariantCulture))}";
        return wanted;
    }

    private async Task AlterAsync(string copy, string[] names, Dictionary<string, string> wanted, CancellationToken ct)
    {
        if (names.Length == 0) return;
        try
        {
            await target.AlterConfigsAsync(
                copy, wanted.Where(each => names.Contains(each.Key)).ToDictionary(), [.. names.Except(wanted.Keys)], ct: ct);
            foreach (var name in names) positions.Alarm($"{copy} {name}", null);
        }
        catch (BrokerException refusal) when (refusal.Error == SessionError.InvalidConfig)
        {
            if (names is [var only])
            {
                positions.Alarm($"{copy} {only}", wanted.ContainsKey(only) ? $"{only} is not mirrored: {refusal.Message}" : null);
            }
            else foreach (var name in names) await AlterAsync(copy, [name], wanted, ct);
        }
    }
}
