using ActorBroker.Administration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Cli.Top;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Top;

public sealed class TopViewTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void Rates_are_differences_and_a_group_shows_its_time_to_catch_up()
    {
        var (before, now) = (At(0, written: 100_000, read: 0), At(2, written: 100_200, read: 2_200));

        var lines = new TopText(default, 80).Lines(TopView.Of(now, before, before, TimeProvider.System), [], 100);

        Assert.Equal(
            [
                "3 nodes, 2 topics, 2 partitions: all in sync",
                "in 100/s, 100 KiB/s   out 1100/s, 1.1 MiB/s",
                "",
                "NODE  STATUS  LEADS  IN/S  BYTES/S  OUT/S  BYTES/S  CONNS  DISK FREE",
                "   1  online      2   100  100 KiB   1100  1.1 MiB      5      1 GiB",
                "   2  online      0     -        -      -        -      -          -",
                "   3  online      0     -        -      -        -      -          -",
                "",
                "TOPIC   PARTS  IN/S  BYTES/S  OUT/S  BYTES/S  SIZE",
                "orders      1   100  100 KiB   1100  1.1 MiB   0 B",
                "idle        1     -        -      -        -     -",
                "",
                "GROUP    TOPIC   STATE    LAG  DONE/S  TREND",
                "billing  orders      -  98.0k    1100  done in 98 s",
            ],
            lines);
    }

    [Theory]
    [InlineData(100, "billing  orders      -  500       0  no commit")]
    [InlineData(90, "billing  orders      -  510       0  stalled")]
    public void A_partition_without_a_commit_counts_but_is_no_warning_by_itself(long read, string line)
    {
        var (before, now) = (WithSecondPartition(At(0, written: 100, read)), WithSecondPartition(At(2, written: 100, read)));

        Assert.Equal(line, new TopText(default, 80).Lines(TopView.Of(now, before, before, TimeProvider.System), [], 100).Last());

        static ClusterSample WithSecondPartition(ClusterSample sample)
        {
            var (topic, second) = (ClusterSamples.Topic("orders"), new TopicPartition("orders", 1));
            topic = topic with { Partitions = topic.Partitions.Add(topic.Partitions[0] with { Number = 1 }) };
            return sample with
            {
                State = sample.State with { Topics = [topic] },
                Starts = new Dictionary<TopicPartition, long> { [second] = 200 },
                Ends = new Dictionary<TopicPartition, long>(sample.Ends) { [second] = 700 },
            };
        }
    }

    [Fact]
    public void Internal_topics_and_their_partitions_are_not_counted()
    {
        var sample = At(0, 1, 0);
        sample = sample with
        {
            State =
                sample.State with
                {
                    Topics = [.. sample.State.Topics, ClusterSamples.Topic("__consumer_offsets") with { IsInternal = true }],
                },
        };

        var lines = new TopText(default, 80).Lines(TopView.Of(sample, null, null, TimeProvider.System), [], 100);

        Assert.Equal("3 nodes, 2 topics, 2 partitions: all in sync", lines.First());
    }

    [Fact]
    public void Restarted_node_and_broker_without_metrics_give_plausible_rates()
    {
        var (before, now) = (At(0, written: 500, read: 0), At(1, written: 800, read: 0));
        var none = new Dictionary<NodeId, NodeMetrics>();

        Assert.Equal(0, TopView.Of(At(2, written: 3, read: 0), now, null, TimeProvider.System).Total.RecordsIn);
        Assert.Equal(
            new Traffic(300, null, null, null),
            TopView.Of(now with { Metrics = none }, before with { Metrics = none }, null, TimeProvider.System).Total);
    }

    [Fact]
    public void Many_topics_with_long_names_fit_the_screen_and_leave_room_for_groups()
    {
        var sample = At(0, 1, 0);
        sample = sample with
        {
            State =
                sample.State with
                {
                    Topics = [.. Enumerable.Range(0, 500).Select(i => ClusterSamples.Topic($"{new string('t', 200)}{i}"))],
                },
        };

        var lines = new TopText(default, 80).Lines(TopView.Of(sample, null, null, TimeProvider.System), [], 23).ToArray();

        Assert.Equal(23, lines.Length);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
        Assert.Contains("… and 490 more", lines);
        Assert.StartsWith("billing", lines[^1], StringComparison.Ordinal);
    }

    private static ClusterSample At(int seconds, long written, long read) =>
        ClusterSamples.Of(ClusterSamples.Topic("idle"), ClusterSamples.Topic("orders"))
        .With(new(new DiskMetrics(1L << 32, 1L << 30, false), 5, [new("orders", written, written * 1024, read, read * 1024, [])], [])) with
        {
            Ends = new Dictionary<TopicPartition, long> { [Orders] = written },
            CommittedOffsets = [new("billing", Orders, read)],
            Timestamp = seconds * TimeProvider.System.TimestampFrequency,
        };
}
