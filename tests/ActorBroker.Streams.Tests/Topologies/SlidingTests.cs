namespace ActorBroker.Streams.Tests.Topologies;

public sealed class SlidingTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Each_event_ends_a_window_of_the_preceding_events()
    {
        var driver = Counting(Emit.OnUpdate, 10);
        Pipe(driver, 0, 5, 10, 11);
        Assert.Equal([(0, 1), (5, 2), (10, 3), (11, 3)], Counts(driver));
    }

    [Fact]
    public void Out_of_order_event_updates_the_windows_of_later_events()
    {
        var driver = Counting(Emit.OnUpdate, 10);
        Pipe(driver, 5, 12, 20);
        Counts(driver);
        Pipe(driver, 11);
        Assert.Equal([(11, 2), (12, 3), (20, 3)], Counts(driver));
    }

    [Fact]
    public void Events_with_the_same_timestamp_share_a_window()
    {
        var driver = Counting(Emit.OnClose, 10);
        Pipe(driver, 5, 5);
        driver.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([(5, 2)], Counts(driver));
    }

    [Fact]
    public void An_event_that_is_late_for_its_own_window_counts_in_later_ones_alone()
    {
        var topology = new Topology("counts");
        topology.Stream<string, int>("events").Window(Sliding.Of(TimeSpan.FromSeconds(10))).Count("near", Emit.OnClose).To("counted");
        var driver = new TopologyDriver(topology, start: Start);
        Pipe(driver, 92, 105, 100);
        driver.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([(92, 1), (105, 2)], Counts(driver));
    }

    [Fact]
    public void Event_outside_all_open_windows_goes_to_the_late_topic()
    {
        var driver = Counting(Emit.OnUpdate, 10);
        Pipe(driver, 100, 70, 69, 59);
        Assert.Equal([(100, 1), (70, 1), (70, 2)], Counts(driver));
        Assert.Equal(Start.AddSeconds(59), Assert.Single(driver.Read<string, int>("counts-near-late")).Timestamp);
    }

    /// <summary>Any arrival order within the grace period must give the same result, even across restarts.</summary>
    [Fact]
    public void Counts_match_a_reference_model()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var driver = Counting(Emit.OnClose, 40);
            var seconds = Enumerable.Range(0, 100).Select(_ => random.Next(600)).OrderBy(second => second + random.Next(30)).ToArray();
            foreach (var second in seconds)
            {
                Pipe(driver, second);
                if (random.Next(20) == 0)
                {
                    driver.Restart();
                }
            }

            driver.Advance(TimeSpan.FromHours(1));
            Assert.Equal(
                seconds.Distinct().Order().Select(end => (end, seconds.Count(second => end - 40 <= second && second <= end))),
                Counts(driver));
        }
    }

    private static TopologyDriver Counting(Emit emit, int size)
    {
        var topology = new Topology("counts");
        topology.Stream<string, int>("events").Window(Sliding.Of(TimeSpan.FromSeconds(size)).Grace(TimeSpan.FromSeconds(30)))
            .Count("near", emit).To("counted");
        return new TopologyDriver(topology, start: Start);
    }

    private static void Pipe(TopologyDriver driver, params int[] seconds)
    {
        foreach (var second in seconds)
        {
            driver.Pipe("events", "all", 0, Start.AddSeconds(second));
        }
    }

    private static IEnumerable<(int End, int Count)> Counts(TopologyDriver driver) =>
        [.. driver.Read<Windowed<string>, long>("counted").Select(count => ((int)(count.Key.End - Start).TotalSeconds, (int)count.Value))];
}
