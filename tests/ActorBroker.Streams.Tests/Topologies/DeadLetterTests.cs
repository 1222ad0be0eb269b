using System.Text;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Records that cannot be processed.</summary>
public sealed class DeadLetterTests
{
    [Fact]
    public void Without_dead_letters_the_run_fails_with_the_operator_and_offset()
    {
        var driver = new TopologyDriver(Divisions(new Topology("d")));
        driver.Pipe("numbers", "k", 5);
        var failed = Assert.Throws<StreamException>(() => driver.Pipe("numbers", "k", 0));
        Assert.Equal(("select", new TopicPartition("numbers", 0), 1L), (failed.Operator, failed.Partition, failed.Offset.Value));
        Assert.Contains("select failed at numbers-0, offset 1: Attempted to divide by zero", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void With_dead_letters_the_record_is_undone_and_processing_continues()
    {
        var driver = new TopologyDriver(Divisions(new Topology("d")).WithDeadLetters());
        driver.Pipe("numbers", "k", 5);
        driver.Pipe("numbers", "k", 0);
        driver.Pipe("numbers", "k", "three");
        driver.Pipe("numbers", "k", 10);

        Assert.Equal([1L, 2L], driver.Read<string, long>("counts").Select(count => count.Value));
        Assert.Equal([20, 10], driver.Read<string, int>("parts").Select(part => part.Value));
        var deadLetters = driver.Read<string, byte[]>("d-dead-letters");
        Assert.Equal("three", Encoding.UTF8.GetString(deadLetters[1].Value));
        var headers = deadLetters[0].Headers.ToDictionary(header => header.Key, header => Encoding.UTF8.GetString(header.Value!));
        Assert.Equal(
            ("select: Attempted to divide by zero.", "numbers-0@1", "1", "2000-01-01T00:00:00.0000000+00:00"),
            (headers["dead-letter.reason"], headers["dead-letter.origin"], headers["dead-letter.attempt"], headers["dead-letter.time"]));
        Assert.StartsWith("numbers: ", Encoding.UTF8.GetString(deadLetters[1].Headers[0].Value!), StringComparison.Ordinal);
    }

    /// <summary>The count is updated before the division fails.</summary>
    private static Topology Divisions(Topology topology)
    {
        var numbers = topology.Stream<string, int>("numbers");
        numbers.Count("counted").To("counts");
        return numbers.Select(number => 100 / number.Value).To("parts");
    }
}
