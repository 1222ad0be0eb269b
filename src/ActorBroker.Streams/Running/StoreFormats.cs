using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Records each store's format in an internal topic, so that a changed topology cannot misinterpret existing state.</summary>
internal static class StoreFormats
{
    private const string Key = "stores";

    /// <summary>Call it before the internal topics are created.</summary>
    /// <exception cref="InvalidOperationException">The changelog of an existing store was deleted.</exception>
    public static async Task RequireChangelogsAsync(Topology topology, BrokerClient client, CancellationToken ct)
    {
        if (topology.Stores.Count == 0 || await client.Admin.FindTopicAsync(topology.MetadataTopic, ct).ConfigureAwait(false) is null)
        {
            return;
        }

        var before = await ReadAsync(client, topology.MetadataTopic, ct).ConfigureAwait(false);
        foreach (var store in topology.Stores.Where(store => before.ContainsKey(store.Name)))
        {
            if (await client.Admin.FindTopicAsync(store.Topic, ct).ConfigureAwait(false) is null)
            {
                throw new InvalidOperationException(
                    $"Store '{store.Name}' of topology {topology.Name} has lost its state, because its topic '{store.Topic}' was deleted. "
                        + $"Restore that topic from the trash or a backup. {TopicPlan.StartOver(topology)}");
            }
        }
    }

    /// <param name="topics">The stores' topics.</param>
    /// <returns>The formats to record, or null if they are unchanged.</returns>
    /// <exception cref="InvalidOperationException">A store's format has changed.</exception>
    public static async Task<Dictionary<string, StoreFormat>?> CheckAsync(
        Topology topology, BrokerClient client, IReadOnlyDictionary<string, TopicDescription> topics, CancellationToken ct)
    {
        var current = topology.Stores.Where(store => store.SourceTopic is null)
            .ToDictionary(store => store.Name, store => new StoreFormat(store.Form, topics[store.Topic].Id, store.Origin, store.OpenMs));
        if (current.Count == 0)
        {
            return null;
        }

        var before = await ReadAsync(client, topology.MetadataTopic, ct).ConfigureAwait(false);
        string[] refusals =
        [
            .. from store in current
               let change = before.TryGetValue(store.Key, out var old) ? store.Value.FindChange(old) : null
               where change is not null
               select $"Store '{store.Key}' of topology {topology.Name} {change}.",
        ];
        if (refusals.Length > 0)
        {
            throw new InvalidOperationException($"{string.Join(' ', refusals)} {TopicPlan.StartOver(topology)}");
        }

        var hasChanged = current.Any(
            store => !before.TryGetValue(store.Key, out var old) || JsonSerializer.Serialize(old) != JsonSerializer.Serialize(store.Value));
        return hasChanged ? before.Where(store => !current.ContainsKey(store.Key)).Concat(current).ToDictionary() : null;
    }

    /// <summary>Call it once nothing can refuse the run any more.</summary>
    public static async Task RecordAsync(
        Topology topology, BrokerClient client, Dictionary<string, StoreFormat>? formats, CancellationToken ct)
    {
        if (formats is not null)
        {
            await using var producer = client.CreateProducer(new ProducerOptions<string, string> { IsTraced = false });
            await producer.SendAsync(new(topology.MetadataTopic, Key, JsonSerializer.Serialize(formats)), ct).ConfigureAwait(false);
        }
    }

    private static async Task<Dictionary<string, StoreFormat>> ReadAsync(BrokerClient client, string topic, CancellationToken ct)
    {
        var forms = new Dictionary<string, StoreFormat>();
        await foreach (var record in BoundedReader.ReadAsync(client, topic, ct).ConfigureAwait(false))
        {
            forms = Encoding.UTF8.GetString(record.Key) == Key
                ? JsonSerializer.Deserialize<Dictionary<string, StoreFormat>>(record.Value) ?? []
                : forms;
        }

        return forms;
    }
}

/// <param name="Form">A readable description of the format, which is compared and shown in errors.</param>
/// <param name="TopicId">The ID of the changelog topic.</param>
/// <param name="Origin">The input from which the store's content was computed; null if unknown.</param>
/// <param name="OpenMs">See <see cref="StoreNode.OpenMs"/>; null also if it is unknown.</param>
internal sealed record StoreFormat(string Form, Guid TopicId, StoreOrigin? Origin = null, long? OpenMs = null)
{
    /// <returns>A description of the incompatibility, or null if there is none.</returns>
    public string? FindChange(StoreFormat before)
    {
        if (Form != before.Form)
        {
            return $"has {before.Form}, and would have {Form}";
        }

        if (Origin is not null && before.Origin is not null && !Origin.IsCompatibleWith(before.Origin))
        {
            return $"has {before.Origin}, and would have {Origin}";
        }

        // A closed window's state is gone, so it would open again empty, and give a second result.
        return (before.OpenMs, OpenMs) is ({ } oldMs, { } newMs) && newMs > oldMs
            ? $"has closed its windows after {TimeSpan.FromMilliseconds(oldMs)}, "
                + $"and cannot open them again for {TimeSpan.FromMilliseconds(newMs)}"
            : null;
    }
}
