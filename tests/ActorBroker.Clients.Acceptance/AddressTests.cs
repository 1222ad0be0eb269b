using System.Globalization;
using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Clients connect to the addresses that the node advertises.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class AddressTests
{
    /// <summary>As in a container: the node listens on all addresses, clients outside come through a mapped port, those inside
    /// directly.</summary>
    [SkippableTheory]
    [InlineData("kcat")]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    [InlineData("kafka-java")]
    public async Task Clients_inside_and_outside_a_container_both_connect(string name)
    {
        var client = await ClientDrivers.RequireAsync(name);
        await using var mappedPort = new ResponseDroppingProxy(new HashSet<int>());
        await using var node = await NodeProcess.StartAsync(
            "broker.kafka.host=0.0.0.0", "broker.kafka.advertised-host=localhost", "broker.security.unsecured-ports=kafka",
            string.Create(CultureInfo.InvariantCulture, $"broker.kafka.advertised-port={mappedPort.Port}"),
            "broker.kafka.listeners.inside={ port = 0, advertised-host = \"127.0.0.1\" }");
        mappedPort.PassTo(node.Port, whenLost: () => Task.CompletedTask);
        var inside = node.Output.Split("inside=")[1].Split(' ')[0];
        await node.CreateTopicAsync("t", 2);
        KafkaRecord[] sent =
            [.. Enumerable.Range(0, 100).Select(i => KafkaRecord.ToSend("t", i % 2, null, Encoding.ASCII.GetBytes($"record {i}")))];

        await client.ProduceAsync(
            $"127.0.0.1:{mappedPort.Port.ToString(CultureInfo.InvariantCulture)}", sent[..50], new ProduceOptions(), new AckLog());
        await client.ProduceAsync(inside, sent[50..], new ProduceOptions(), new AckLog());

        RoundTrip.IsComplete(sent, await client.ConsumeAsync($"localhost:{mappedPort.Port.ToString(CultureInfo.InvariantCulture)}", ["t"]));
        RoundTrip.IsComplete(sent, await client.ConsumeAsync(inside, ["t"]));
    }
}
