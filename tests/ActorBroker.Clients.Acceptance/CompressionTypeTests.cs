using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Topics with a compression.type, whose batches the broker recompresses.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class CompressionTypeTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [SkippableTheory]
    [MemberData(nameof(ClientDrivers.Names), MemberType = typeof(ClientDrivers))]
    public async Task Every_client_reads_what_the_node_has_compressed(string name)
    {
        var consumer = await ClientDrivers.RequireAsync(name);
        var node = await fixture.NodeAsync();
        foreach (var codec in consumer.Codecs)
        {
            var topic = $"packed-{name}-{codec}";
            await node.CreateTopicAsync(topic, 1, $"compression.type={(codec == "none" ? "uncompressed" : codec)}");
            KafkaRecord[] sent =
                [.. Enumerable.Range(0, 500)
                    .Select(i => KafkaRecord.ToSend(topic, 0, null, Encoding.UTF8.GetBytes($"{i} {new string('x', i * 5)}")))];
            await ClientDrivers.ConfluentNet.ProduceAsync(
                node.Broker, sent, new ProduceOptions(codec == "gzip" ? "lz4" : "gzip"), new AckLog());

            RoundTrip.IsComplete(sent, await consumer.ConsumeAsync(node.Broker, [topic]));
        }
    }
}
