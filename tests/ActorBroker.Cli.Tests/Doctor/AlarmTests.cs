using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Cli.Tests.Doctor;

public sealed class AlarmTests
{
    private const long Hour = 3_600_000;

    [Fact]
    public void One_event_is_one_alarm_across_nodes_and_partitions_and_a_later_event_is_another()
    {
        AlarmData[] OfRestore(int node) =>
            [.. Enumerable.Range(0, 21).Select(number => Loss(number % 7 == 0 ? "__consumer_offsets" : $"t{number % 7}", number, node))];

        var alarms = AllOf(OfRestore(1), OfRestore(2), [.. OfRestore(3), Loss("t1", 0, atMs: Hour)]);

        Assert.Equal([63, 1], alarms.Select(alarm => alarm.Entries.Count));
        var (first, second) = (AlarmChecks.Of(alarms[0], []), AlarmChecks.Of(alarms[1], []));
        Assert.Equal("t1-1 may lack records. The same event has 20 further findings, in t1, t2, t3, t4, t5 and 2 more", first.Text);
        Assert.Equal(("", 21, "t1"), (first.Subject, first.Ranges.Count, second.Subject));
        Assert.NotEqual(alarms[0].Id, alarms[1].Id);
    }

    [Theory]
    [InlineData("possible-loss")]
    [InlineData("BrokerDataSetAside")]
    public async Task A_check_is_explained_without_a_cluster(string name)
    {
        var run = (await CliRun.OfAsync("doctor", "--explain", name, "--bootstrap", "127.0.0.1:1")).Ok();

        Assert.Contains("`actorbroker alarms accept ID`", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_error_for_an_unknown_check_lists_the_known_ones()
    {
        var run = await CliRun.OfAsync("doctor", "--explain", "loss", "--bootstrap", "127.0.0.1:1");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("possible-loss", run.Error, StringComparison.Ordinal);
    }

    private static AlarmData Loss(string topic, int partition, long atMs) => new()
    {
        EntryId = $"unflushed-{atMs}-{partition}",
        Kind = "possible-loss",
        Topic = topic,
        PartitionIndex = partition,
        AtMs = atMs,
        Text = $"{topic}-{partition} may lack records",
    };

    private static Alarm[] AllOf(params AlarmData[][] nodes) => Alarm.AllOf(
        nodes.Index().ToDictionary(node => new NodeId(node.Index + 1), node => new NodeMetrics(null, 0, [], []) { Alarms = node.Item }));
}
