using System.Text.Json;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Every command that shows a group's lag counts the partitions in which it has no commit.</summary>
public sealed class UnreadRecordsTests : IAsyncLifetime
{
    private BrokerNode _node = null!;

    /// <summary>Partitions 0 to 2 have ten records each, and partition 3 has none.</summary>
    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync();
        await RunAsync("topics create orders --partitions 4");
        for (var partition = 0; partition < 3; partition++)
        {
            await RunAsync($"produce orders --partition {partition}", string.Concat(Enumerable.Repeat("order\n", 10)));
        }
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Partitions_without_a_commit_count_from_their_start_and_the_released_fields_keep_their_meaning()
    {
        await CommitAsync("billing", partition: 0, offset: 4);
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await admin.DeleteRecordsAsync(new("orders", 1), new Offset(7));

        var described = (await RunAsync("groups describe billing --json")).Json.Single();
        var top = (await RunAsync("top --json --timeout 600")).Json.Single().GetProperty("groups")[0];
        var edge = (await RunAsync("lineage --json")).Json.Single().GetProperty("edges").EnumerateArray()
            .Single(each => each.GetProperty("to").GetString() == "group:billing");

        Assert.Equal((6, 6), LagsOf(Assert.Single(described.GetProperty("offsets").EnumerateArray())));
        Assert.Equal(
            [3, 10, 0], described.GetProperty("otherPartitions").EnumerateArray().Select(each => each.GetProperty("unread").GetInt64()));
        Assert.Equal(19, described.GetProperty("unread").GetInt64());
        Assert.Equal([(6, 19), (6, 19)], [LagsOf(top), LagsOf(edge)]);
        Assert.Matches(@"(?s)orders +0 +4 +10 +6 .*orders +1 +no commit +10 +3 ", (await RunAsync("groups describe billing")).Output);
        Assert.Matches(@"billing +orders +\w+ +19 ", (await RunAsync("top --timeout 600")).Output);
        Assert.Matches(@"billing.* 19 ", (await RunAsync("lineage orders")).Output);
        Assert.Equal(
            "group billing has no members, and is 19 records behind in orders, 13 of them in 2 partitions without a commit",
            Assert.Single(await FindingsAsync("nobody-reads")));
    }

    [Fact]
    public async Task Deleted_records_are_not_unread()
    {
        await CommitAsync("billing", partition: 0, offset: 4);
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await admin.DeleteRecordsAsync(new("orders", 0), new Offset(9));

        var described = (await RunAsync("groups describe billing --json")).Json.Single();
        var top = (await RunAsync("top --json --timeout 600")).Json.Single().GetProperty("groups")[0];

        Assert.Equal([(6, 1), (6, 21)], [LagsOf(described.GetProperty("offsets")[0]), LagsOf(top)]);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Doctor_reports_a_subscriber_that_has_finished_only_some_partitions_but_no_reader_of_a_single_one(
        GroupProtocol protocol)
    {
        await CommitAsync("single", partition: 0, offset: 10);
        await RunAsync("topics create payments --partitions 1");
        await RunAsync("produce payments", "paid\n");
        using var system = ActorSystem.Create("reader", $"""actorbroker.client.contact-points = ["{_node.Bootstrap}"]""");
        await using (var consumer = BrokerClient.Get(system).CreateConsumer<string, string>(
            new() { GroupId = "billing", GroupProtocol = protocol, CommitMode = CommitMode.Manual }))
        {
            consumer.Subscribe("payments");
            await using var records = consumer.GetAsyncEnumerator();
            Assert.True(await records.MoveNextAsync());
            await consumer.CommitAsync([new(new("payments", 0), new Offset(1))]);
        }

        await RunAsync("topics add-partitions payments --total 2");
        await RunAsync("produce payments --partition 1", "paid\npaid\n");

        Assert.StartsWith(
            "group billing has no members, and is 2 records behind in payments", Assert.Single(await FindingsAsync("nobody-reads")),
            StringComparison.Ordinal);
    }

    /// <summary>The console has only these reports, and sends no request that would activate a partition.</summary>
    [Fact]
    public async Task A_node_reports_the_log_start_in_the_object_store_also_after_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions
        {
            DataFolder = folder["data"],
            Set = [$"broker.object-store.url={folder["objects"]}", "broker.storage.retention-check-interval=100ms"],
        };
        Directory.CreateDirectory(folder["objects"]);
        await _node.DisposeAsync();
        _node = await BrokerNode.StartAsync(options);
        await RunAsync("topics create tiered --config remote.storage.enable=true --config remote.log.upload.interval.ms=500 "
            + "--config local.retention.bytes=0");
        await RunAsync("produce tiered", "a\nb\nc\n");
        await Eventually.TrueAsync(async () => await ReplicaAsync() is { RemoteBytes: > 0, Bytes: 0 });
        using (var admin = new BrokerAdmin(_node.Bootstrap)) await admin.DeleteRecordsAsync(new("tiered", 0), new Offset(1));
        await Eventually.TrueAsync(async () => await ReplicaAsync() is { LogStart: 1, HighWatermark: 3 });

        await _node.DisposeAsync();
        _node = await BrokerNode.StartAsync(options);

        await Eventually.TrueAsync(async () => await ReplicaAsync() is { LogStart: 1, HighWatermark: 3 });
        await _node.StopAsync();

        async Task<ReplicaMetrics?> ReplicaAsync()
        {
            using var admin = new BrokerAdmin(_node.Bootstrap);
            return (await admin.DescribeMetricsAsync(new NodeId(1)))!.Topics.FirstOrDefault(topic => topic.Name == "tiered")?.Replicas[0];
        }
    }

    private static (long Lag, long Unread) LagsOf(JsonElement row) =>
        (row.GetProperty("lag").GetInt64(), row.GetProperty("unread").GetInt64());

    private async Task CommitAsync(string group, int partition, long offset)
    {
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [new("orders", partition)] = new(offset) });
    }

    private async Task<IEnumerable<string?>> FindingsAsync(string check) =>
        (await RunAsync("doctor --json --timeout 600")).Json.Where(each => each.GetProperty("check").GetString() == check)
            .Select(each => each.GetProperty("finding").GetString());

    private async Task<CliRun> RunAsync(string line, string input = "") =>
        (await CliRun.WithInputAsync(input, [.. line.Split(' '), "-b", _node.Bootstrap])).Ok();
}
