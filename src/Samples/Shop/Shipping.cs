using ActorBroker.Client;

namespace ActorBroker.Samples.Shop;

/// <summary>Ships the orders. After a restart it resumes from the committed offset.</summary>
internal sealed partial class Shipping(BrokerClient client, ILogger<Shipping> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "shipping" });
        consumer.Subscribe("orders");
        await foreach (var order in consumer.WithCancellation(stoppingToken))
        {
            Shipped(log, order.Key, order.Value);
        }
    }

    [LoggerMessage(LogLevel.Information, "{Customer} gets {Order}")]
    private static partial void Shipped(ILogger log, string customer, string order);
}
