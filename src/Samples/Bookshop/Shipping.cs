using ActorBroker.Client;

namespace ActorBroker.Samples.Bookshop;

/// <summary>A service that turns each order into a parcel. A failed order is retried later without blocking the others, and becomes a dead
/// letter after three failures.</summary>
internal static class Shipping
{
    /// <summary>These orders fail on every attempt.</summary>
    public static bool HasNoAddress(Order order) => order.Id % 50 == 0;

    public static async Task RunAsync(BrokerClient client, CancellationToken end)
    {
        await using var parcels = client.CreateProducer<string, Order>(new() { ValueSerializer = Serializers.Json<Order>() });
        await using var orders = client.CreateConsumer<string, Order>(new()
        {
            GroupId = Names.Shipping,
            Retry = RetrySettings.After("1s,2s"),
            ValueDeserializer = Deserializers.Json<Order>(),
        });
        orders.Subscribe(Names.Orders);
        await foreach (var order in orders.WithCancellation(end))
        {
            if (HasNoAddress(order.Value))
            {
                order.Nack("the carrier knows no such address");
            }
            else if (order.Value.Id % 10 == 0 && order.Topic == Names.Orders)
            {
                order.Nack("the carrier is busy");
            }
            else
            {
                await parcels.SendAsync(new(Names.Parcels, order.Key, order.Value), end);
            }
        }
    }
}
