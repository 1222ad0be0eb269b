namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Foreign-key joins of tables.</summary>
public sealed class ForeignKeyTests
{
    private sealed record Order(string? Customer, int Total);

    private sealed record Bill(string? City, int Total);

    [Fact]
    public void Result_is_updated_when_either_table_changes()
    {
        var driver = Bills(isLeft: false);
        driver.Pipe("orders", 1, new Order("ann", 10));
        Assert.Empty(Read(driver));
        driver.Pipe("customers", "ann", "Rome");
        driver.Pipe("orders", 2, new Order("ann", 20));
        Assert.Equal([(1, new Bill("Rome", 10)), (2, new Bill("Rome", 20))], Read(driver));
        driver.Pipe("customers", "ann", "Oslo");
        Assert.Equal([(1, new Bill("Oslo", 10)), (2, new Bill("Oslo", 20))], Read(driver));
    }

    [Fact]
    public void Row_that_loses_its_match_is_deleted()
    {
        var driver = Bills(isLeft: false);
        driver.Pipe("customers", "ann", "Rome");
        driver.Pipe("orders", 1, new Order("ann", 10));
        driver.Pipe("orders", 2, new Order("ann", 20));
        driver.Pipe("orders", 3, new Order("ann", 30));
        Read(driver);
        driver.Pipe("orders", 1, new Order("bob", 10));
        driver.Pipe("orders", 2, new Order(null, 20));
        driver.Pipe<int, Order?>("orders", 3, null);
        Assert.Equal([(1, null), (2, null), (3, null)], Read(driver));
        driver.Pipe("customers", "ann", "Oslo");
        Assert.Empty(Read(driver));
    }

    [Fact]
    public void A_table_can_be_joined_with_itself()
    {
        var topology = new Topology("staff");
        var staff = topology.Table<string, string>("staff");
        staff.Join("bosses", staff, boss => boss, (boss, bossOfBoss) => $"{boss} < {bossOfBoss}").To("chains");
        var driver = new TopologyDriver(topology, partitions: 3);
        driver.Pipe("staff", "ann", "bob");
        driver.Pipe("staff", "bob", "eve");
        Assert.Equal("bob < eve", Assert.Single(driver.Read<string, string>("chains")).Value);
    }

    /// <summary>After random changes and restarts, the table must match a direct computation.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Result_matches_a_reference_model(bool isLeft)
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var driver = Bills(isLeft);
            var (orders, customers, bills) =
                (new SortedDictionary<int, Order>(), new Dictionary<string, string>(), new SortedDictionary<int, Bill>());
            for (var step = 0; step < 200; step++)
            {
                var (order, customer) = (random.Next(10), $"{random.Next(5)}");
                switch (random.Next(10))
                {
                    case 0:
                        driver.Pipe<int, Order?>("orders", order, null);
                        orders.Remove(order);
                        break;
                    case 1:
                        driver.Pipe<string, string?>("customers", customer, null);
                        customers.Remove(customer);
                        break;
                    case 2:
                        driver.Restart();
                        break;
                    case < 6:
                        driver.Pipe("customers", customer, customers[customer] = $"city {random.Next(5)}");
                        break;
                    default:
                        driver.Pipe("orders", order, orders[order] = new Order(random.Next(6) == 0 ? null : customer, random.Next(3)));
                        break;
                }
            }

            foreach (var (key, bill) in Read(driver))
            {
                _ = bill is null ? bills.Remove(key) : (bills[key] = bill) is null;
            }

            var expected = orders.Select(
                order => (order.Key,
                    Bill: new Bill(order.Value.Customer is { } name ? customers.GetValueOrDefault(name) : null, order.Value.Total)));
            Assert.Equal(expected.Where(order => isLeft || order.Bill.City is not null), bills.Select(bill => (bill.Key, bill.Value)));
        }
    }

    private static TopologyDriver Bills(bool isLeft)
    {
        var topology = new Topology("shop");
        var (orders, customers) = (topology.Table<int, Order>("orders"), topology.Table<string, string>("customers"));
        (isLeft ? orders.LeftJoin("bills", customers, order => order.Customer, (order, city) => new Bill(city, order.Total))
            : orders.Join("bills", customers, order => order.Customer, (order, city) => new Bill(city, order.Total))).To("billed");
        return new TopologyDriver(topology, partitions: 3);
    }

    /// <summary>Sorted by key; the changes of each key keep their order.</summary>
    private static (int Key, Bill? Bill)[] Read(TopologyDriver driver) =>
        [.. driver.Read<int, Bill?>("billed").Select(bill => (bill.Key, bill.Value)).OrderBy(bill => bill.Key)];
}
