namespace ActorBroker.Streams.Tests.Topologies;

public sealed class ExpiryTests
{
    [Fact]
    public void Unchanged_keys_expire_even_after_a_restart()
    {
        var driver = Counting();
        driver.Pipe("visits", "ann", "/");
        driver.Pipe("visits", "bob", "/");
        driver.Advance(TimeSpan.FromMinutes(50));
        driver.Pipe("visits", "bob", "/");
        driver.Restart();
        driver.Advance(TimeSpan.FromMinutes(16));
        Assert.Equal([("ann", 1), ("bob", 1), ("bob", 2), ("ann", null)], Read(driver));
        driver.Pipe("visits", "ann", "/");
        driver.Advance(TimeSpan.FromHours(2));
        Assert.Equal([("ann", 1), ("bob", null), ("ann", null)], Read(driver));
        driver.Advance(TimeSpan.FromHours(2));
        Assert.Empty(Read(driver));
    }

    [Fact]
    public void Expired_key_produces_a_tombstone_for_any_value_type()
    {
        var topology = new Topology("site");
        topology.Stream<string, string>("visits").Count("visits-each").Expire(TimeSpan.FromHours(1)).To("counts");
        var driver = new TopologyDriver(topology);
        driver.Pipe("visits", "ann", "/");
        driver.Advance(TimeSpan.FromHours(2));
        Assert.Equal(
            [("ann", false), ("ann", true)], driver.Read<string, byte[]?>("counts").Select(count => (count.Key, count.Value is null)));
    }

    [Fact]
    public void Source_table_cannot_expire_keys() =>
        Assert.Contains(
            "'users'", Assert.Throws<InvalidOperationException>(
                () => new Topology("shop").Table<string, string>("users").Expire(TimeSpan.FromHours(1))).Message, StringComparison.Ordinal);

    private static TopologyDriver Counting()
    {
        var topology = new Topology("site");
        topology.Stream<string, string>("visits").Aggregate<long?>("visits-each", 0L, (count, _) => count + 1).Expire(TimeSpan.FromHours(1))
            .To("counts");
        return new TopologyDriver(topology);
    }

    private static (string, long?)[] Read(TopologyDriver driver) =>
        [.. driver.Read<string, long?>("counts").Select(count => (count.Key, count.Value))];
}
