namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Types and records that could silently give wrong results either work, or are rejected with a remedy.</summary>
public sealed class SilentErrorTests
{
    [Fact]
    public void Properties_without_a_public_setter_round_trip()
    {
        var last = Collect(new Basket(), basket => basket.Add());

        Assert.Equal((3, 3), (last.Count, last.Items.Count));
    }

    [Fact]
    public void State_that_would_not_round_trip_is_rejected()
    {
        Assert.Contains(
            "_count", Assert.ThrowsAny<Exception>(() => Collect(new Counter(), counter => counter.Add())).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "reverse", Assert.ThrowsAny<Exception>(() => Collect(new Stack<int>(), stack => stack)).Message, StringComparison.Ordinal);
        Assert.Contains(
            "JsonDerivedType", Assert.Throws<StreamException>(() => Collect(new Animal("a"), _ => new Dog("b", 1))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Json_property_names_are_case_insensitive()
    {
        var driver = new TopologyDriver(new Topology("t").Stream<string, Animal>("in").Select(e => e.Value.Name).To("out"));

        driver.Pipe("in", "a", """{"name":"Rex"}""");

        Assert.Equal("Rex", Assert.Single(driver.Read<string, string>("out")).Value);
    }

    [Fact]
    public void Oversized_state_fails_in_the_test_driver_as_in_production()
    {
        var driver = new TopologyDriver(
            new Topology("t").WithDeadLetters().Stream<string, string>("in").Reduce("all", string.Concat).To("out"));

        driver.Pipe("in", "a", new string('x', 600_000));
        driver.Pipe("in", "a", new string('y', 600_000));
        driver.Pipe("in", "a", "z");

        Assert.Equal([600_000, 600_001], driver.Read<string, string>("out").Select(e => e.Value.Length));
        Assert.StartsWith("y", Assert.Single(driver.Read<string, string>("t-dead-letters")).Value, StringComparison.Ordinal);
    }

    [Fact]
    public void Row_partitioned_with_a_different_hash_is_joined()
    {
        var topology = new Topology("t");
        topology.Stream<string, string>("orders").KeyBy(order => order.Value)
            .Join(topology.Table<string, string>("users"), (_, user) => user).To("out");
        var driver = new TopologyDriver(topology, partitions: 2);

        foreach (var partition in (int[])[0, 1])
        {
            driver.Pipe("users", "ann", $"Rome {partition}", partition: partition);
            driver.Pipe("orders", "1", "ann");
        }

        Assert.Equal(["Rome 0", "Rome 1"], driver.Read<string, string>("out").Select(e => e.Value));
    }

    private static T Collect<T>(T seed, Func<T, T> add)
    {
        var driver = new TopologyDriver(
            new Topology("t").Stream<string, string>("in").Aggregate("state", seed, (state, _) => add(state)).To("out"));
        for (var i = 0; i < 3; i++)
        {
            driver.Pipe("in", "a", "");
        }

        return driver.Read<string, T>("out")[^1].Value;
    }

    private sealed class Basket
    {
        public int Count { get; private set; }

        public List<int> Items { get; } = [];

        public bool IsEmpty => Count == 0;

        public Basket Add()
        {
            Items.Add(++Count);
            return this;
        }
    }

    private sealed class Counter
    {
        private int _count;

        public bool IsOdd => _count % 2 == 1;

        public Counter Add()
        {
            _count++;
            return this;
        }
    }

    private record Animal(string Name);

    private sealed record Dog(string Name, int Tricks) : Animal(Name);
}
