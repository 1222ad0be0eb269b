using System.IO.Hashing;
using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>The topics of a file or HTTP source with the setting <c>key</c>. They keep each key's last record, and sinks and tables take
/// their records for rows.</summary>
/// <param name="tracksKeys">Whether <see cref="MayHave"/> will be asked.</param>
internal sealed class KeyedRowTopics(BrokerAdmin admin, TopicRetention retention, TopicTables tables, bool tracksKeys)
{
    private const int TrackedKeysMax = 1_000_000;
    private const string Append = "append";

    /// <summary>The hashes of each configured topic's keys; null unless this run knows them all.</summary>
    private readonly Dictionary<string, HashSet<ulong>?> _keys = [];
    private int _tracked;

    /// <summary>Converts the topics that release 1.5.0 left with the default retention, because they may get no further record.</summary>
    public async Task ConfigureExistingAsync(IEnumerable<string> topics, CancellationToken ct)
    {
        foreach (var topic in topics.Except(_keys.Keys).ToList())
        {
            if (TopicNameRule.ProblemWith(topic) is null && await admin.FindTopicAsync(topic, ct) is not null) await AddAsync(topic, ct);
        }
    }

    /// <summary>Call it before each record is written.</summary>
    public async ValueTask AddAsync(string topic, byte[] key, CancellationToken ct)
    {
        if (!_keys.TryGetValue(topic, out var keys)) keys = await AddAsync(topic, ct);
        if (keys?.Add(XxHash3.HashToUInt64(key)) == true && ++_tracked > TrackedKeysMax) _keys[topic] = null;
    }

    /// <summary>Spares a new topic a tombstone for each line that the filter drops.</summary>
    public bool MayHave(string topic, byte[] key) => _keys.GetValueOrDefault(topic)?.Contains(XxHash3.HashToUInt64(key)) != false;

    private async Task<HashSet<ulong>?> AddAsync(string topic, CancellationToken ct)
    {
        var configs = (await admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(entry => entry.Name);
        var (mode, isEmpty) = (configs.GetValueOrDefault(TableNames.Mode), !await admin.HasHadRecordsAsync(topic, ct));
        var holdsEvents = (mode is { IsDefault: false } ? mode.Value : tables.Mode) == Append
            || configs[TopicRetention.Policy] is { IsDefault: false, Value: "delete" };
        if (!holdsEvents)
        {
            await retention.KeepRowsAsync(topic, isCompactable: true, isTruncate: false, ct);

            // The mode also marks a topic with a retention of its own. An existing table could follow it only by a rebuild.
            var hasTable = !isEmpty && configs.GetValueOrDefault(TableNames.Enable)?.Value == "true";
            Dictionary<string, string> upsert = new() { [TableNames.Mode] = "upsert" };
            if (mode is { IsDefault: true } && !hasTable) await admin.AlterConfigsAsync(topic, upsert, ct: ct);
        }

        return _keys[topic] = tracksKeys && isEmpty ? [] : null;
    }
}
