using System.Text;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Streams.Running;

/// <summary>Records a topology's changelog and repartition topics, so that <c>actorbroker streams reset</c> deletes exactly these. Their
/// names alone could also be those of an application's topics.</summary>
internal static class TopicList
{
    /// <returns>Null before the first run.</returns>
    public static async Task<string[]?> ReadAsync(Topology topology, BrokerClient client, CancellationToken ct)
    {
        string[]? before = null;
        await foreach (var record in BoundedReader.ReadAsync(client, topology.MetadataTopic, ct).ConfigureAwait(false))
        {
            if (Encoding.UTF8.GetString(record.Key) == InternalNames.TopologyTopicsKey)
            {
                before = JsonSerializer.Deserialize<string[]>(record.Value);
            }
        }

        return before;
    }

    /// <summary>The list keeps the topics of operators that have since been removed.</summary>
    public static async Task RecordAsync(Topology topology, BrokerClient client, string[]? before, CancellationToken ct)
    {
        string[] all = [.. (before ?? []).Union(topology.Stores.Select(store => store.Topic))
            .Union(topology.Sources.Where(source => source.WrittenBy is not null).Select(source => source.Topic))];
        if (all.Length != before?.Length)
        {
            await using var producer = client.CreateProducer(new ProducerOptions<string, string> { IsTraced = false });
            await producer.SendAsync(new(topology.MetadataTopic, InternalNames.TopologyTopicsKey, JsonSerializer.Serialize(all)), ct)
                .ConfigureAwait(false);
        }
    }
}
