using ActorBroker.Log;
using ActorBroker.Streams.Tests.Support;
using static ActorBroker.Streams.Tests.Support.Script;

namespace ActorBroker.Streams.Tests.Topologies;

/// <summary>Records that are not in their key's partition.</summary>
public sealed class MovedRecordTests
{
    private static readonly int Home = Murmur2.PartitionOf("k"u8, 3);

    [Theory]
    [InlineData(false, new long[] { 1, 2, 3 })]
    [InlineData(true, new long[] { 1, 1, 1 })]
    public void Key_in_several_partitions_has_one_count_unless_they_are_assumed_to_fit(bool assumes, long[] counts)
    {
        var topology = new Topology("t").Stream<string, string>("e").Count("counted").To("out");
        var driver = new TopologyDriver(assumes ? topology.AssumeCoPartitioned() : topology, partitions: 3);

        Array.ForEach([0, 1, 2], partition => driver.Pipe("e", "k", "", partition: partition));

        Assert.Equal(counts, driver.Read<string, long>("out").Select(e => e.Value));
    }

    /// <param name="script">Each record's topic is the distance of its partition from the key's.</param>
    [Theory]
    [InlineData("0:k=new@2 1:k=old@1", "k=new@2")]
    [InlineData("1:k=new@2 0:k=old@1 2:k=old@1", "k=new@2")]
    [InlineData("1:k=_@2 0:k=old@1", "k=_@2")]
    [InlineData("1:k=first@2 1:k=second@1", "k=first@2 k=second@1")]
    [InlineData("1:k=a@1 0:k=b@3 1:k=c@2 0:k=d@2", "k=a@1 k=b@3 k=d@2")]
    public void Table_orders_a_key_by_offset_within_a_partition_and_by_time_between_them(string script, string changes)
    {
        var driver = new TopologyDriver(new Topology("t").Table<string, string>("r").To("out"), partitions: 3);

        foreach (var (distance, key, value, time) in Parse(script))
        {
            driver.Pipe("r", key, value, time, (Home + distance[0] - '0') % 3);
            driver.Restart();
        }

        Assert.Equal(changes, driver.Output());
    }

    [Fact]
    public void Moved_record_fails_at_its_position_in_the_input()
    {
        var topology = new Topology("t").Stream<string, string>("e").Aggregate<int>("sum", 0, (_, _) => throw new FormatException());
        var driver = new TopologyDriver(topology.To("out"), partitions: 3);

        var failure = Assert.Throws<StreamException>(() => driver.Pipe("e", "k", "", partition: (Home + 1) % 3));

        Assert.Equal(("e", (Home + 1) % 3), (failure.Partition.Topic, failure.Partition.Partition));
    }

    [Fact]
    public void Rows_do_not_advance_event_time()
    {
        var topology = new Topology("t");
        topology.Stream<string, string>("e").Join(topology.Table<string, string>("r"), (_, row) => row)
            .Window(Tumbling.Of(TimeSpan.FromSeconds(1))).Reduce("all", string.Concat).Select(e => e.Value).KeyBy(e => e.Key.Key).To("out");

        var driver = Run(topology, "r:k=a@1 k=A@2 r:k=b@5 r:k=c@86400000 k=B@3 k=C@6");

        Assert.Equal("k=a@2 k=aa@3 k=aab@6", driver.Output());
    }
}
