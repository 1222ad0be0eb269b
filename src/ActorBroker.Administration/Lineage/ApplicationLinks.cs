using System.Text.RegularExpressions;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>Follows records through applications that read one topic and write another. A producer belongs to a reader if it commits the
/// reader's offsets in its transactions, or has the same user and client ID.</summary>
internal sealed partial class ApplicationLinks
{
    private readonly List<(string Id, ClientSet Clients)> _readers = [];
    private readonly List<(string Id, string? User, string ClientId)> _producers = [];

    public void AddReader(string id, ClientSet clients) => _readers.Add((id, clients));

    public void AddProducer(string id, IEnumerable<ClientData> entries) => _producers.AddRange(
        entries.Where(entry => entry is { ClientId: not null, Path: (sbyte)ClientPath.Kafka or (sbyte)ClientPath.Gateway })
            .Select(entry => (id, entry.User, entry.ClientId!)));

    public void AddTo(MapDraft map)
    {
        var producers = _producers.Distinct().ToLookup(each => StemOf(each.ClientId));
        foreach (var (reader, clients) in _readers)
        {
            foreach (var client in clients.All)
            {
                var isTransactional = clients.Transactional.Contains(client);
                if (!isTransactional && DefaultClientId().IsMatch(client.ClientId)) continue;
                var stem = StemOf(client.ClientId);
                var own = producers[stem].Concat(producers[ClientIdPattern.Of(stem)]);
                foreach (var (producer, _, _) in own.Where(each => client.User is null || each.User == client.User))
                {
                    var edge = map.Edge(reader, producer);
                    edge.Reason = isTransactional ? "transactions" : edge.Reason ?? "same client ID";
                }
            }
        }
    }

    /// <summary>Kafka Streams, and many applications, append a client's role to a common name.</summary>
    private static string StemOf(string clientId) => Role().Replace(clientId, "");

    [GeneratedRegex(@"[-_.](producer|consumer)\z")]
    private static partial Regex Role();

    /// <summary>The IDs that libraries and tools choose by default, which unrelated applications share.</summary>
    [GeneratedRegex(@"^(|rdkafka|sarama|kafkajs|kgo|actorbroker|console-consumer|(aiokafka|kafka-python)-.*)\z")]
    private static partial Regex DefaultClientId();
}
