using ActorBroker.Samples.Streams;

namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Tests the sample topologies as users would test their own.</summary>
public sealed class SampleTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Sales_are_emitted_when_their_minute_closes()
    {
        var driver = new TopologyDriver(SalesPerMinute.Build(), partitions: 3, start: Noon);
        driver.Pipe("orders", "1", new Order("books", 10));
        driver.Pipe("orders", "2", new Order("books", 5.5m));
        driver.Pipe("orders", "3", new Order("shoes", 70));
        driver.Advance(TimeSpan.FromSeconds(70));
        Assert.Equal(
            [new Sales("books", Noon, 15.5m), new Sales("shoes", Noon, 70)],
            driver.Read<Windowed<string>, Sales>("sales").Select(sales => sales.Value).OrderBy(sales => sales.Shop));
    }

    [Fact]
    public void A_visit_ends_30_minutes_after_its_last_page()
    {
        var driver = new TopologyDriver(VisitorSessions.Build(), start: Noon);
        driver.Pipe("page-views", "ann", new PageView("/"));
        driver.Advance(TimeSpan.FromMinutes(20));
        driver.Pipe("page-views", "ann", new PageView("/hats"));
        driver.Advance(TimeSpan.FromMinutes(31));
        var visit = Assert.Single(driver.Read<Windowed<string>, Visit>("visits")).Value;
        Assert.Equal(
            ("ann", Noon, TimeSpan.FromMinutes(20), "/ /hats"),
            (visit.Visitor, visit.Start, visit.Duration, string.Join(' ', visit.Pages)));
    }

    [Fact]
    public void Payment_from_another_country_raises_an_alarm()
    {
        var driver = new TopologyDriver(FraudAlarm.Build(), start: Noon);
        driver.Pipe("logins", "ann", new Authentication("Iceland"));
        driver.Pipe("payments", "ann", new Payment("Iceland", 5));
        driver.Advance(TimeSpan.FromMinutes(9));
        driver.Pipe("payments", "ann", new Payment("Chile", 500));
        driver.Advance(TimeSpan.FromMinutes(2));
        driver.Pipe("payments", "ann", new Payment("Chile", 600));
        Assert.Equal(
            [new Alarm("ann", 500, "paid in Chile, logged in from Iceland")],
            driver.Read<string, Alarm>("alarms").Select(alarm => alarm.Value));
    }

    [Fact]
    public void Search_index_has_only_the_current_words_of_each_product()
    {
        var driver = new TopologyDriver(SearchTable.Build(), partitions: 2);
        driver.Pipe("products", "1", new Product("Red hat"));
        driver.Pipe("products", "2", new Product("Red shoe"));
        driver.Pipe("products", "1", new Product("Green hat"));
        driver.Pipe<string, Product?>("products", "2", null);
        var found = driver.Read<string, string[]>("search").GroupBy(word => word.Key)
            .ToDictionary(word => word.Key, word => string.Join(' ', word.Last().Value));
        Assert.Equal([("green", "1"), ("hat", "1"), ("red", ""), ("shoe", "")], found.Select(word => (word.Key, word.Value)).Order());
    }

    [Fact]
    public void New_version_reprocesses_the_same_history()
    {
        Assert.Equal(30, Total(CustomerTotals.Build(1, purchase => purchase.Price), 1));
        Assert.Equal(10, Total(CustomerTotals.Build(2, purchase => purchase.WasReturned ? 0 : purchase.Price), 2));

        static decimal Total(Topology topology, int version)
        {
            var driver = new TopologyDriver(topology);
            driver.Pipe("purchases", "ann", new Purchase(10, WasReturned: false), Noon);
            driver.Pipe("purchases", "ann", new Purchase(20, WasReturned: true));
            return driver.Read<string, decimal>($"customer-totals-v{version}")[^1].Value;
        }
    }

    [Fact]
    public void Readme_example_works()
    {
        var topology = new Topology("shop");
        var users = topology.Table<string, User>("users");
        topology.Stream<string, UserOrder>("orders")
            .Where(order => order.Value.Total > 0)
            .KeyBy(order => order.Value.UserId)
            .Join(users, (order, user) => new Sale(user.City, order.Total))
            .KeyBy(sale => sale.Value.City)
            .Window(Tumbling.Of(TimeSpan.FromMinutes(1)).Grace(TimeSpan.FromSeconds(10)))
            .Aggregate("sales-per-minute", 0m, (sum, sale) => sum + sale.Total, Emit.OnClose)
            .To("sales");

        var driver = new TopologyDriver(topology);
        driver.Pipe("users", "ann", new User("Rome"));
        driver.Pipe("orders", "1", new UserOrder("ann", 20m));
        driver.Advance(TimeSpan.FromSeconds(70));
        Assert.Equal(20m, driver.Read<Windowed<string>, decimal>("sales").Single().Value);
    }

    private sealed record User(string City);

    private sealed record UserOrder(string UserId, decimal Total);

    private sealed record Sale(string City, decimal Total);
}
