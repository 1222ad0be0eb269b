namespace ActorBroker.Streams.Tests.Topologies;

public sealed class GroupTests
{
    [Fact]
    public void A_value_that_changes_or_is_deleted_leaves_its_group()
    {
        var driver = new TopologyDriver(Cities());
        foreach (var city in (string?[])["Rome", "Rome", "Oslo", "nowhere", "Oslo", null, null])
        {
            driver.Pipe("users", "ann", city);
            driver.Restart();
        }

        Assert.Equal(["Rome 1", "Rome 1", "Rome 0", "Oslo 1", "Oslo 0", "Oslo 1", "Oslo 0"], driver.Read<string, long>("cities").Select(e => $"{e.Key} {e.Value}"));
    }

    [Fact]
    public void Groups_have_what_a_plain_calculation_has()
    {
        var (driver, random, users) = (new TopologyDriver(Cities(), partitions: 3), new Random(1), new Dictionary<string, string?>());
        for (var step = 0; step < 1000; step++)
        {
            var user = $"{random.Next(30)}";
            driver.Pipe("users", user, users[user] = random.Next(4) == 0 ? null : $"city {random.Next(8)}");
        }

        Assert.Equal(
            users.Values.OfType<string>().CountBy(city => city).Select(city => (city.Key, (long)city.Value)).Order(),
            driver.Read<string, long>("cities").GroupBy(e => e.Key, (city, counts) => (city, counts.Last().Value)).Where(city => city.Value != 0).Order());
    }

    private static Topology Cities() => new Topology("census").Table<string, string>("users").GroupBy((_, city) => city == "nowhere" ? null : city, "by-city").Count("people").To("cities");
}
