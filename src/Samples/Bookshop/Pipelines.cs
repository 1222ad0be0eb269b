using ActorBroker.Client.Connectors;
using ActorBroker.Streams;

namespace ActorBroker.Samples.Bookshop;

/// <summary>The processing of the shop's events: connectors, which run in the nodes, and topologies, which run in the shop's
/// process.</summary>
internal static class Pipelines
{
    /// <summary>The settings that make a topic an Iceberg table with the current row of each key.</summary>
    public static Dictionary<string, string> TableSettings() => new()
    {
        ["table.enable"] = "true",
        ["table.mode"] = "upsert",
        ["table.columns"] = "total:decimal(10,2)",
        ["table.commit.interval.ms"] = "2000",
    };

    public static IEnumerable<ConnectorDescription> Connectors(string database) =>
    [
        new("shop", "postgres", new Dictionary<string, string> { ["from"] = database, ["tables"] = "public.orders", ["format"] = "after" }),
        new("search", "sql",
            new Dictionary<string, string> { ["topics"] = Names.Orders, ["to"] = database, ["route"] = "search", ["search"] = "title" }),
        new("lake", "lake",
            new Dictionary<string, string> { ["topics"] = $"{Names.Orders},{Names.Metrics}", ["to"] = "lake", ["interval"] = "2s" }),
    ];

    public static Topology SalesPerMinute() => new Topology("sales-per-minute").Stream<string, Order>(Names.Orders)
        .KeyBy(order => order.Value.Country, "by-country")
        .Window(Tumbling.Of(TimeSpan.FromMinutes(1)).Grace(TimeSpan.FromMinutes(5)))
        .Aggregate("sums", 0m, (sum, order) => sum + order.Total, Emit.OnUpdate)
        .Select(sum => new Sales(sum.Key.Key, sum.Key.Start, sum.Value))
        .To(Names.Sales);

    public static Topology FraudAlarm()
    {
        var topology = new Topology("fraud-alarm");
        var authentications = topology.Stream<string, Authentication>(Names.Authentications);
        return topology.Stream<string, Order>(Names.Orders)
            .KeyBy(order => order.Value.Visit, "by-visit")
            .Join(
                "orders-and-logins", authentications, Within.Of(TimeSpan.FromMinutes(10)),
                (order, authentication) => (Order: order, Login: authentication))
            .Where(both => both.Value.Order.Country != both.Value.Login.Country)
            .Select(
                both => new Alarm(both.Value.Order.Id, $"paid from {both.Value.Order.Country}, logged in from {both.Value.Login.Country}"))
            .To(Names.Alarms);
    }
}
