using System.Text;
using ActorBroker.Log;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Tests.Tasks;

/// <summary>An event waits for the rows of a table that come through a repartition topic.</summary>
public sealed class HeldEventTests
{
    private const string Rows = "t-rows-repartition";
    private static readonly Sender Upstream = new(0, 0);

    [Fact]
    public void Event_waits_for_all_rows_of_its_millisecond_and_keeps_its_headers()
    {
        var topology = new Topology("t").IdleAfter(Timeout.InfiniteTimeSpan);
        var table = topology.Stream<string, string>("r").KeyBy(row => row.Key, "rows").ToTable("table");
        topology.Stream<string, string>("e").LeftJoin(table, (e, row) => $"{e}+{row}").To("out");
        var subtopology = topology.Sources[^1].Subtopology.Merged;
        var task = new StreamTask(topology, subtopology, 0, node => new MemoryTable(node.IsOrdered), _ => null!, () => 0);
        var clock = new IdleClock();
        task.WaitForSenders();
        task.Begin();
        Report(isBehind: true);

        Process("e", "A", [new("origin", [1]), new("empty", null)]);
        Process(Rows, "a", Upstream.AddHeader([], 10));
        Process(Rows, "b", Upstream.AddHeader([], 10));
        clock.MarkActive(task, 0);
        clock.Idle(task, 1);
        Assert.Empty(task.Output);

        Report(isBehind: false);
        Report(isBehind: false);
        clock.Idle(task, 2);

        var result = Assert.Single(task.Output);
        Assert.Equal("A+b", Encoding.UTF8.GetString(result.Value!));
        Assert.Equal([("origin", 1), ("empty", null)], result.Headers.Select(header => (header.Key, header.Value?.Length)));

        void Report(bool isBehind) => task.Senders[Rows].Update([(Upstream, isBehind)], Offset.Zero, Offset.Zero, task.NewestMs);

        void Process(string topic, string value, IReadOnlyList<RecordHeader> headers) =>
            task.Process(new InputRecord(new(topic, 0), Offset.Zero, 10, "k"u8.ToArray(), Encoding.UTF8.GetBytes(value), headers));
    }
}
