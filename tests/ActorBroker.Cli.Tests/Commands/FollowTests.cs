using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class FollowTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task Following_prints_what_comes_and_ends_cleanly_on_interrupt()
    {
        var topic = await broker.NewTopicAsync(partitions: 2);
        (await broker.RunAsync("before\n", ["produce", topic])).Ok();
        using var output = new WatchedStream();
        using var error = new StringWriter { NewLine = "\n" };
        using var input = new MemoryStream();
        using var interrupt = new CancellationTokenSource();
        var io = new CliIo(input, output, error, IsInteractive: false, TimeProvider.System);
        var following = CommandLine.RunAsync(["consume", topic, "--follow", "--bootstrap", broker.Bootstrap], io, interrupt.Token);
        await output.WaitForAsync("before\n");

        (await broker.RunAsync("after\n", ["produce", topic, "--partition", "1"])).Ok();
        await output.WaitForAsync("after\n");
        await interrupt.CancelAsync();

        Assert.Equal(0, await following);
        Assert.Equal("", error.ToString());
    }

    [Fact]
    public async Task Following_ends_with_its_topic_and_the_group_then_reads_all_of_the_new_one()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("old\n", ["produce", topic])).Ok();
        using var output = new WatchedStream();
        using var error = new StringWriter();
        var io = new CliIo(Stream.Null, output, error, IsInteractive: false, TimeProvider.System);
        var following = CommandLine.RunAsync(["consume", topic, "--follow", "--group", topic, "--bootstrap", broker.Bootstrap], io);
        await output.WaitForAsync("old\n");

        (await broker.RunAsync("topics", "delete", topic)).Ok();
        (await broker.RunAsync("topics", "create", topic)).Ok();
        (await broker.RunAsync("a\nb\n", ["produce", topic])).Ok();

        // The tool may have looked before or after the creation.
        Assert.Equal(1, await following);
        Assert.Matches("no such topic any more|created again: run the command again", error.ToString());
        Assert.Equal("a\nb\n", (await broker.RunAsync("consume", topic, "--group", topic)).Ok().Output);
    }

    [Fact]
    public async Task Following_with_a_count_ends_by_itself()
    {
        var topic = await broker.NewTopicAsync();
        var following = broker.RunAsync("consume", topic, "--follow", "--count", "2");
        (await broker.RunAsync("a\nb\nc\n", ["produce", topic])).Ok();

        Assert.Equal("a\nb\n", (await following).Ok().Output);
    }

    [Fact]
    public async Task Group_resumes_from_its_committed_offsets()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\nb\nc\n", ["produce", topic])).Ok();

        Assert.Equal("a\nb\n", (await broker.RunAsync("consume", topic, "--group", "readers", "--count", "2")).Ok().Output);
        Assert.Equal("c\n", (await broker.RunAsync("consume", topic, "--group", "readers")).Ok().Output);
        Assert.Equal("", (await broker.RunAsync("consume", topic, "--group", "readers")).Ok().Output);

        var described = (await broker.RunAsync("groups", "describe", "readers", "--json")).Ok().Json.Single();
        var offset = Assert.Single(described.GetProperty("offsets").EnumerateArray());
        Assert.Equal((3, 0), (offset.GetProperty("committed").GetInt64(), offset.GetProperty("lag").GetInt64()));
        Assert.Contains("readers", (await broker.RunAsync("groups", "list")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Group_whose_next_records_were_deleted_resumes_at_the_log_start_with_a_warning()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\nb\nc\n", ["produce", topic])).Ok();
        (await broker.RunAsync("consume", topic, "--group", "sleepers", "--count", "1")).Ok();
        using var admin = new BrokerAdmin(broker.Bootstrap);
        Assert.Equal(new Offset(2), await admin.DeleteRecordsAsync(new TopicPartition(topic, 0), new Offset(2)));

        var run = (await broker.RunAsync("consume", topic, "--group", "sleepers")).Ok();

        Assert.Equal("c\n", run.Output);
        Assert.Contains("offsets 1 to 1 are deleted, resuming at 2", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_with_members_keeps_its_offsets()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\n", ["produce", topic])).Ok();
        var client = await ClientSystem.StartAsync(new AdminOptions(broker.Bootstrap));
        await using (var member = client.CreateConsumer(new ConsumerOptions<string?, string?> { GroupId = "busy" }))
        {
            member.Subscribe(topic);
            await using var records = member.GetAsyncEnumerator();
            Assert.True(await records.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)));

            Assert.Contains(
                "group 'busy' has members", (await broker.RunAsync("consume", topic, "--group", "busy")).FailedWith(1).Error,
                StringComparison.Ordinal);
        }

        await client.System.Terminate();
    }

    [Fact]
    public async Task Following_a_stopped_broker_ends_with_an_error()
    {
        using var output = new WatchedStream();
        using var error = new StringWriter { NewLine = "\n" };
        var clock = new DeferredTimeouts(TimeSpan.FromSeconds(1));
        Task<int> following;
        await using (var node = await BrokerNode.StartAsync())
        {
            (await CliRun.WithInputAsync("", "topics", "create", "short", "--bootstrap", node.Bootstrap)).Ok();
            (await CliRun.WithInputAsync("before\n", "produce", "short", "--bootstrap", node.Bootstrap)).Ok();
            var io = new CliIo(Stream.Null, output, error, IsInteractive: false, clock);
            following = CommandLine.RunAsync(["consume", "short", "--follow", "--timeout", "1", "--bootstrap", node.Bootstrap], io);
            await output.WaitForAsync("before\n");
        }

        clock.Release();
        Assert.Equal(CommandLine.Failed, await following.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.StartsWith("error: no broker answers at ", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_that_does_not_exist_is_named() =>
        Assert.Contains("'absent'", (await broker.RunAsync("groups", "describe", "absent")).FailedWith(1).Error, StringComparison.Ordinal);
}
