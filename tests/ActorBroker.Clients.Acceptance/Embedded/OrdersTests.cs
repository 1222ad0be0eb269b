using ActorBroker;
using ActorBroker.Kafka;
using Confluent.Kafka;
using ErrorCode = ActorBroker.Kafka.ErrorCode;

namespace Shop.Tests;

public class OrdersTests
{
    [Fact]
    public async Task An_order_reaches_a_broker_that_refuses_it_twice()
    {
        await using var node = await BrokerNode.StartAsync();    // on free ports, with a temporary directory
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = node.Bootstrap }).Build();
        var refused = node.Faults.Refuse(ApiKey.Produce, ErrorCode.NotEnoughReplicas, times: 2);

        await producer.ProduceAsync("orders", new() { Key = "alice", Value = "three apples" });

        Assert.Equal(2, refused.Felt);
        Assert.Equal("three apples", Assert.Single(await node.ReadAsync("orders")).ValueText);
    }
}
