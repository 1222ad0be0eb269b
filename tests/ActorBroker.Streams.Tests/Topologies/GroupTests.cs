namespace ActorBroker.Streams.Tests.Topologies;

public sealed class GroupTests
{
    [Fact]
    public void Value_that_became_a_dead_letter_is_never_subtracted()
    {
        var topology = new Topology("sums").WithDeadLetters();
        topology.Table<string, string>("in").GroupBy((_, _) => "all")
            .Aggregate("sum", 0, (sum, value) => sum + int.Parse(value), (sum, value) => sum - int.Parse(value)).To("out");
        var driver = new TopologyDriver(topology);

        foreach (var (key, value) in new[]
        {
            ("a", "1"),
            ("b", "10"),
            ("a", "bad"),
            ("c", "bad"),
            ("a", "2"),
            ("c", null),
            ("a", null),
            ("b", null),
        })
        {
            driver.Pipe("in", key, value);
            driver.Restart();
        }

        Assert.Equal([1, 11, 12, 10, 0], driver.Read<string, int>("out").Select(sum => sum.Value));
    }

    [Fact]
    public void A_value_that_changes_or_is_deleted_leaves_its_group()
    {
        var driver = new TopologyDriver(Cities());
        foreach (var city in (string?[])["Rome", "Rome", "Oslo", "nowhere", "Oslo", null, null])
        {
            driver.Pipe("users", "ann", city);
            driver.Restart();
        }

        Assert.Equal(
            ["Rome 1", "Rome 1", "Rome 0", "Oslo 1", "Oslo 0", "Oslo 1", "Oslo 0"],
            driver.Read<string, long>("cities").Select(e => $"{e.Key} {e.Value}"));
    }

    [Fact]
    public void Groups_match_a_reference_model()
    {
        var (driver, random, users) = (new TopologyDriver(Cities(), partitions: 3), new Random(1), new Dictionary<string, string?>());
        for (var step = 0; step < 1000; step++)
        {
            var user = $"{random.Next(30)}";
            driver.Pipe("users", user, users[user] = random.Next(4) == 0 ? null : $"city {random.Next(8)}");
        }

        Assert.Equal(
            users.Values.OfType<string>().CountBy(city => city).Select(city => (city.Key, (long)city.Value)).Order(),
            driver.Read<string, long>("cities").GroupBy(e => e.Key, (city, counts) => (city, counts.Last().Value))
                .Where(city => city.Value != 0).Order());
    }

    private static Topology Cities() =>
        new Topology("census").Table<string, string>("users").GroupBy((_, city) => city == "nowhere" ? null : city, "by-city")
            .Count("people").To("cities");
}
