namespace ActorBroker.Streams.Tests.Topologies;

public sealed class WindowTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void OnClose_emits_once_even_without_further_input()
    {
        var driver = new TopologyDriver(Sales(Emit.OnClose), start: Start);
        Pipe(driver, 0, 10);
        driver.Advance(TimeSpan.FromSeconds(59));
        Pipe(driver, 59, 5);
        driver.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(driver.Read<Windowed<string>, int>("sales"));
        driver.Advance(TimeSpan.FromSeconds(1));

        var only = Assert.Single(driver.Read<Windowed<string>, int>("sales"));
        Assert.Equal((new Windowed<string>("shop", Start, Start.AddMinutes(1)), 15), (only.Key, only.Value));
        driver.Advance(TimeSpan.FromHours(1));
        Assert.Empty(driver.Read<Windowed<string>, int>("sales"));
    }

    [Fact]
    public void OnUpdate_emits_after_each_event()
    {
        var driver = new TopologyDriver(Sales(Emit.OnUpdate), start: Start);
        Pipe(driver, 1, 10);
        Pipe(driver, 61, 1);
        Pipe(driver, 2, 5);
        Assert.Equal([(0, 10), (60, 1), (0, 15)], Sums(driver));
    }

    [Fact]
    public void Event_after_the_grace_period_goes_to_the_late_topic()
    {
        var driver = new TopologyDriver(Sales(Emit.OnClose), start: Start);
        Pipe(driver, 5, 1);
        Pipe(driver, 69, 2);
        Pipe(driver, 6, 3);    // within the grace period
        Pipe(driver, 70, 4);
        Pipe(driver, 7, 5);

        Assert.Equal([(0, 4)], Sums(driver));
        var late = Assert.Single(driver.Read<string, int>("shop-sales-per-minute-late"));
        Assert.Equal(("shop", 5, Start.AddSeconds(7)), (late.Key, late.Value, late.Timestamp));
    }

    [Fact]
    public void Restart_preserves_closed_and_open_windows()
    {
        var driver = new TopologyDriver(Sales(Emit.OnClose), partitions: 2, start: Start);
        Pipe(driver, 5, 1);
        Pipe(driver, 75, 2);
        driver.Restart();
        Pipe(driver, 8, 3);
        Pipe(driver, 80, 4);
        driver.Advance(TimeSpan.FromMinutes(5));

        Assert.Equal([(0, 1), (60, 6)], Sums(driver));
        Assert.Equal(3, Assert.Single(driver.Read<string, int>("shop-sales-per-minute-late")).Value);
    }

    /// <summary>Once the downstream operator is fixed, the window emits its result.</summary>
    [Fact]
    public void Window_stays_open_if_its_result_fails_downstream()
    {
        var (topology, isBroken) = (new Topology("shop"), true);
        topology.Stream<string, int>("orders").Window(Tumbling.Of(TimeSpan.FromMinutes(1))).Count("counts", Emit.OnClose)
            .Select(count => isBroken ? throw new FormatException("not this one") : count.Value).To("sales");
        var driver = new TopologyDriver(topology, start: Start);
        Pipe(driver, 5, 1);
        Assert.Throws<StreamException>(() => driver.Advance(TimeSpan.FromMinutes(2)));
        Assert.Throws<StreamException>(() => Pipe(driver, 150, 1));
        isBroken = false;
        Pipe(driver, 150, 1);
        Assert.Equal(1, Assert.Single(driver.Read<Windowed<string>, long>("sales")).Value);
    }

    [Fact]
    public void Replayed_events_give_the_same_windows()
    {
        var driver = new TopologyDriver(Sales(Emit.OnClose), start: Start.AddYears(1));
        Pipe(driver, 5, 1);
        Pipe(driver, 30, 2);
        driver.Advance(TimeSpan.FromSeconds(39));
        Assert.Empty(Sums(driver));
        driver.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([(0, 3)], Sums(driver));
    }

    /// <summary>Any arrival order within the grace period must give the same result.</summary>
    [Theory]
    [InlineData(60, 60)]
    [InlineData(60, 20)]
    [InlineData(50, 30)]
    public void Counts_match_a_reference_model(int size, int every)
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var topology = new Topology("counts");
            topology.Stream<string, int>("events")
                .Window(Hopping.Of(TimeSpan.FromSeconds(size), TimeSpan.FromSeconds(every)).Grace(TimeSpan.FromSeconds(30)))
                .Count("counted", Emit.OnClose).To("counts");
            var driver = new TopologyDriver(topology, partitions: 3, start: Start);
            var events = Enumerable.Range(0, 100).Select(_ => (Key: $"{random.Next(5)}", Second: random.Next(600)))
                .OrderBy(e => e.Second + random.Next(30)).ToArray();
            foreach (var (key, second) in events)
            {
                driver.Pipe("events", key, 0, Start.AddSeconds(second));
                if (random.Next(20) == 0)
                {
                    driver.Restart();
                }
            }

            driver.Advance(TimeSpan.FromHours(1));
            var expected = events.SelectMany(
                e => Enumerable.Range(-size, 600 + size).Where(
                    start => Modulo(start, every) == 0 && start <= e.Second && e.Second < start + size).Select(start => (e.Key, start)))
                .CountBy(window => window).Select(window => (window.Key.Key, window.Key.start, (long)window.Value)).Order();
            Assert.Equal(
                expected, driver.Read<Windowed<string>, long>("counts")
                    .Select(count => (count.Key.Key, Second(count.Key.Start), count.Value)).Order());
        }

        int Modulo(int value, int by) => (int)(((Start.ToUnixTimeSeconds() + value) % by + by) % by);
    }

    private static Topology Sales(Emit emit)
    {
        var topology = new Topology("shop");
        return topology.Stream<string, int>("orders")
            .Window(Tumbling.Of(TimeSpan.FromMinutes(1)).Grace(TimeSpan.FromSeconds(10)))
            .Aggregate("sales-per-minute", 0, (sum, order) => sum + order, emit)
            .To("sales");
    }

    private static void Pipe(TopologyDriver driver, int second, int value) =>
        driver.Pipe("orders", "shop", value, Start.AddSeconds(second));

    private static IEnumerable<(int Second, int Sum)> Sums(TopologyDriver driver) =>
        driver.Read<Windowed<string>, int>("sales").Select(sum => (Second(sum.Key.Start), sum.Value));

    private static int Second(DateTimeOffset time) => (int)(time - Start).TotalSeconds;
}
