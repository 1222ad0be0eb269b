namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Later versions must be able to read existing changelogs.</summary>
public sealed class EventBufferTests
{
    [Fact]
    public void Changelog_format_of_buffered_events_is_stable()
    {
        var topology = new Topology("kept");
        var events = topology.Stream<string, string>("events");
        events.Window(Sliding.Of(TimeSpan.FromMinutes(1))).Count("near", Emit.OnClose).To("counts");
        events.Join("pairs", topology.Stream<string, string>("others"), Within.Of(TimeSpan.FromMinutes(1)), (one, other) => one + other)
            .To("joined");
        var driver = new TopologyDriver(topology);
        driver.Pipe("events", "ann", "x");

        Assert.Equal([1, (byte)'x'], Kept("near"));
        Assert.Equal([2, (byte)'x'], Kept("pairs-left"));

        byte[] Kept(string store) => driver.Read<byte[], byte[]>($"kept-{store}-changelog").Single(change => change.Key.Length > 0).Value;
    }
}
