using System.Text;
using Confluent.Kafka;

namespace ActorBroker.Samples.Retries;

/// <summary>Retries with Confluent.Kafka, where the broker delays the records and counts the attempts. Run <c>actorbroker groups retry
/// GROUP --delays 1s,2s,4s</c> first. This works the same in any language.</summary>
public static class ConfluentWithBroker
{
    public static async Task RunAsync(Billing billing, CancellationToken end)
    {
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = billing.Bootstrap, EnableIdempotence = true }).Build();
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = billing.Bootstrap,
            GroupId = billing.Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = false,
        }).Build();
        consumer.Subscribe([billing.Topic, $"{billing.Group}.retry"]);
        try
        {
            while (true)
            {
                var order = consumer.Consume(end);
                try
                {
                    billing.Book(order.Message.Value);
                }
                catch (Exception failure)
                {
                    var headers = order.Message.Headers;
                    if (order.Topic == billing.Topic)
                    {
                        headers.Add("retry.origin", Encoding.UTF8.GetBytes($"{order.Topic}-{order.Partition.Value}@{order.Offset.Value}"));
                    }

                    headers.Add("retry.reason", Encoding.UTF8.GetBytes(failure.Message));
                    await producer.ProduceAsync($"{billing.Group}.retry", order.Message, end);
                }

                consumer.StoreOffset(order);
            }
        }
        finally
        {
            consumer.Close();
        }
    }
}
