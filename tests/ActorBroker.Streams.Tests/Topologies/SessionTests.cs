namespace ActorBroker.Streams.Tests.Topologies;

public sealed class SessionTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Session_ends_after_the_inactivity_gap()
    {
        var driver = new TopologyDriver(Visits(grace: 0), start: Start);
        Visit(driver, 0, "a");
        Visit(driver, 20, "b");
        Visit(driver, 50, "c");
        Visit(driver, 81, "d");
        var first = Assert.Single(driver.Read<Windowed<string>, string>("sessions"));
        Assert.Equal((new Windowed<string>("ann", Start, Start.AddSeconds(50)), "a b c"), (first.Key, first.Value));

        driver.Restart();
        driver.Advance(TimeSpan.FromSeconds(30));
        Assert.Empty(driver.Read<Windowed<string>, string>("sessions"));
        driver.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("d", Assert.Single(driver.Read<Windowed<string>, string>("sessions")).Value);

        Visit(driver, 81, "e");
        Assert.Equal("e", Assert.Single(driver.Read<string, string>("visits-pages-of-session-late")).Value);
    }

    [Fact]
    public void Out_of_order_event_merges_two_sessions()
    {
        var driver = new TopologyDriver(Visits(grace: 60), start: Start);
        Visit(driver, 0, "a");
        Visit(driver, 50, "c");
        Visit(driver, 25, "b");
        driver.Advance(TimeSpan.FromHours(1));
        Assert.Equal("a c b", Assert.Single(driver.Read<Windowed<string>, string>("sessions")).Value);
    }

    [Fact]
    public void OnUpdate_emits_after_each_event_and_not_on_close()
    {
        var topology = new Topology("visits");
        topology.Stream<string, string>("pages").Window(Sessions.Of(TimeSpan.FromSeconds(30)).Grace(TimeSpan.FromSeconds(60)))
            .Count("counted", Emit.OnUpdate).To("sessions");
        var driver = new TopologyDriver(topology, start: Start);
        Visit(driver, 0, "a");
        Visit(driver, 50, "c");
        driver.Restart();
        Visit(driver, 25, "b");
        driver.Advance(TimeSpan.FromHours(1));
        Assert.Equal(
            [(0, 0, 1L), (50, 50, 1L), (0, 50, 3L)],
            driver.Read<Windowed<string>, long>("sessions").Select(e => (e.Key.Start.Second, e.Key.End.Second, e.Value)));
    }

    /// <summary>Any arrival order within the grace period must give the same result.</summary>
    [Fact]
    public void Sessions_match_a_reference_model()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var topology = new Topology("visits");
            topology.Stream<string, int>("pages").Window(Sessions.Of(TimeSpan.FromSeconds(30)).Grace(TimeSpan.FromSeconds(40)))
                .Count("counted").To("sessions");
            var driver = new TopologyDriver(topology, partitions: 3, start: Start);
            var events = Enumerable.Range(0, 80).Select(_ => (Key: $"{random.Next(4)}", Second: random.Next(1000)))
                .OrderBy(e => e.Second + random.Next(40)).ToArray();
            foreach (var (key, second) in events)
            {
                driver.Pipe("pages", key, 0, Start.AddSeconds(second));
                if (random.Next(20) == 0)
                {
                    driver.Restart();
                }
            }

            driver.Advance(TimeSpan.FromHours(1));
            var expected = new List<(string Key, int Start, int End, long Count)>();
            foreach (var (key, second) in events.Order())
            {
                if (expected.Count > 0 && expected[^1] is var last && last.Key == key && second - last.End <= 30)
                {
                    expected[^1] = (key, last.Start, second, last.Count + 1);
                }
                else
                {
                    expected.Add((key, second, second, 1));
                }
            }

            Assert.Equal(
                expected, driver.Read<Windowed<string>, long>("sessions")
                    .Select(session => (session.Key.Key, Second(session.Key.Start), Second(session.Key.End), session.Value)).Order());
        }

        static int Second(DateTimeOffset time) => (int)(time - Start).TotalSeconds;
    }

    private static Topology Visits(int grace)
    {
        var topology = new Topology("visits");
        return topology.Stream<string, string>("pages")
            .Window(Sessions.Of(TimeSpan.FromSeconds(30)).Grace(TimeSpan.FromSeconds(grace)))
            .Reduce("pages-of-session", (pages, page) => $"{pages} {page}")
            .To("sessions");
    }

    private static void Visit(TopologyDriver driver, int second, string page) =>
        driver.Pipe("pages", "ann", page, Start.AddSeconds(second));
}
