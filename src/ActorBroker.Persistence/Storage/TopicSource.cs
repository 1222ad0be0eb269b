using System.Globalization;
using ActorBroker.Client;
using Akka.Configuration;

namespace ActorBroker.Persistence.Storage;

/// <summary>Creates one of a plugin's topics on first use, and refuses an existing one whose settings would lose data.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TopicSource
{
    private const string BatchLimit = "max.message.bytes";

    /// <summary>The batch limit of a new topic, which bounds an atomic write and a snapshot.</summary>
    private const string BatchBytes = "16777216";

    private readonly BrokerClient _client;
    private readonly NewTopic _definition;
    private readonly Dictionary<string, string> _required;
    private Task<IndexedTopic>? _opening;

    /// <param name="plugin">The plugin's settings.</param>
    /// <exception cref="ConfigurationException">A setting cannot be used.</exception>
    public TopicSource(BrokerClient client, Config plugin, string suffix, bool isCompacted)
    {
        _client = client;
        _required = isCompacted
            ? new() { ["key.index"] = "true", ["cleanup.policy"] = "compact" }
            : new() { ["key.index"] = "true", ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };
        var settings = new Dictionary<string, string>(_required) { ["key.partitioner"] = "murmur2", [BatchLimit] = BatchBytes };
        foreach (var setting in plugin.GetStringList("topic-settings", []))
        {
            if (setting.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            {
                throw new ConfigurationException($"topic-settings has \"{setting}\". Write each setting as \"name=value\".");
            }

            settings[name] = _required.GetValueOrDefault(name, value) == value
                ? value
                : throw new ConfigurationException(
                    $"topic-settings has \"{setting}\", but Akka.Persistence needs {name}={_required[name]}. Remove the setting.");
        }

        // An application acts on a persisted event, so it must survive a power failure even where the nodes' default policy is os.
        settings.TryAdd("flush.policy", "before-ack");
        _definition = new NewTopic(
            $"{plugin.GetString("name")}.{suffix}", plugin.GetInt("partitions"), plugin.GetInt("replication-factor"), settings);
    }

    public string Name => _definition.Name;

    /// <summary>Callers share one attempt. After it fails, the next call tries again.</summary>
    public Task<IndexedTopic> OpenAsync()
    {
        var opening = Volatile.Read(ref _opening);
        if (opening is null or { IsFaulted: true } or { IsCanceled: true })
        {
            Volatile.Write(ref _opening, opening = EnsureAsync());
        }

        return opening;
    }

    /// <summary>As <see cref="OpenAsync"/>, but asks the broker whether another topic has taken the name since.</summary>
    /// <exception cref="UnknownTopicOrPartitionException">The topic was deleted.</exception>
    public async Task<IndexedTopic> OpenCurrentAsync(CancellationToken ct)
    {
        var opening = OpenAsync();
        var known = await opening.ConfigureAwait(false);
        if ((await _client.Admin.DescribeTopicsAsync([Name], ct: ct).ConfigureAwait(false))[0].Id == known.Id)
        {
            return known;
        }

        _ = Interlocked.CompareExchange(ref _opening, null, opening);
        return await OpenAsync().ConfigureAwait(false);
    }

    private async Task<IndexedTopic> EnsureAsync()
    {
        var topic = await _client.Admin.EnsureTopicAsync(_definition).ConfigureAwait(false);
        var entries = await _client.Admin.DescribeConfigsAsync(Name).ConfigureAwait(false);
        var actual = entries.ToDictionary(entry => entry.Name, entry => entry.Value);
        var wrong = _required.Where(each => actual.GetValueOrDefault(each.Key) != each.Value).ToList();
        if (wrong.Count > 0)
        {
            var found = wrong.Select(each => $"{each.Key}={actual.GetValueOrDefault(each.Key) ?? "(not supported)"}");
            throw new ConfigurationException(
                $"Topic {Name} has {string.Join(" and ", found)}, so it cannot keep the state of persistent actors. Use another name, or "
                + $"run: actorbroker topics alter {Name} {string.Join(' ', wrong.Select(each => $"--config {each.Key}={each.Value}"))}");
        }

        return new IndexedTopic(
            _client, Name, topic.Id, topic.Partitions.Length, int.Parse(actual[BatchLimit]!, CultureInfo.InvariantCulture),
            actual.GetValueOrDefault("key.partitioner") ?? "");
    }
}
