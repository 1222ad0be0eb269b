using ActorBroker.Streams;

namespace ActorBroker.Samples.Streams;

/// <summary>Each shop's sales per minute, emitted once when the window closes.</summary>
public static class SalesPerMinute
{
    public static Topology Build()
    {
        var topology = new Topology("sales-per-minute");
        return topology.Stream<string, Order>("orders")
            .Where(order => order.Value.Total > 0)
            .KeyBy(order => order.Value.Shop, "by-shop")
            .Window(Tumbling.Of(TimeSpan.FromMinutes(1)).Grace(TimeSpan.FromSeconds(10)))
            .Aggregate("sales", 0m, (sum, order) => sum + order.Total, Emit.OnClose)
            .Select(sum => new Sales(sum.Key.Key, sum.Key.Start, sum.Value))
            .To("sales");
    }

    internal static IEnumerable<(string Topic, string Key, object Value)> Events(Random random)
    {
        yield return ("orders", $"order-{random.Next()}", new Order($"shop-{random.Next(3)}", random.Next(1, 100)));
    }
}

/// <summary>A purchase in a shop.</summary>
public sealed record Order(string Shop, decimal Total);

/// <summary>The total of one shop in one minute.</summary>
public sealed record Sales(string Shop, DateTimeOffset Minute, decimal Total);
