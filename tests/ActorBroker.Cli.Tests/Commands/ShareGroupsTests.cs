using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class ShareGroupsTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task A_share_group_is_configured_described_diagnosed_and_reset()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync(string.Concat(Enumerable.Repeat("job\n", 120)), ["produce", topic])).Ok();
        await RunAsync("groups config q --config share.partition.max.record.locks=100");
        await RunAsync("topics create dlq.q");
        await RunAsync($"groups reset-offsets q --share --topic {topic} --to beginning --execute");
        using var system = ActorSystem.Create("share", $"actorbroker.client.contact-points = [\"{broker.Bootstrap}\"]");
        var options = new ShareConsumerOptions<string, string> { GroupId = "q", Topics = [topic] };
        await using (var consumer = BrokerClient.Get(system).CreateShareConsumer(options))
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            await consumer.ReceiveAsync(timeout.Token);
            for (var i = 1; i < 100; i++)
            {
                (await consumer.ReceiveAsync(timeout.Token))!.Accept();
            }

            Assert.True(await consumer.CommitAsync());
            Assert.Matches($"{topic} +0 +0 +21 +1\n", await RunAsync("groups describe q"));
        }

        Assert.Matches("q +share +share +Empty", await RunAsync("groups list"));
        Assert.Matches("record.locks +100 +group", await RunAsync("groups config q"));
        var checks = (await broker.RunAsync("doctor", "--json")).Json.Select(finding => finding.GetProperty("check").GetString());
        Assert.Empty("share-window-full share-dead-letter-topic nobody-reads".Split(' ').Except(checks));
        await RunAsync("groups reset-offsets q --by 110 --execute");
        Assert.Contains("\"start\":110,\"lag\":10", await RunAsync("groups describe q --json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejected_job_is_listed_and_replayed_by_the_name_of_its_group()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("job\n", ["produce", topic])).Ok();
        using var system = ActorSystem.Create("share", $"actorbroker.client.contact-points = [\"{broker.Bootstrap}\"]");
        await using var consumer = BrokerClient.Get(system).CreateShareConsumer<string, string>(new() { GroupId = "r", Topics = [topic] });
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        (await consumer.ReceiveAsync(timeout.Token))!.Reject();

        await Eventually.GetAsync(
            async () => (await broker.RunAsync("dead-letters", "list", "r")).Output,
            list => list.Contains($"{topic}-0@0", StringComparison.Ordinal));
        await RunAsync("dead-letters replay r --all");

        Assert.Equal("job", (await consumer.ReceiveAsync(timeout.Token))!.Value);
    }

    [Fact]
    public async Task Records_that_are_deleted_before_their_delivery_are_reported()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.events.enabled=on"] });
        using var system = ActorSystem.Create("share", $"actorbroker.client.contact-points = [\"{node.Bootstrap}\"]");
        var client = BrokerClient.Get(system);
        await client.Admin.EnsureTopicAsync(new NewTopic("jobs", 1));
        await using var producer = client.CreateProducer<string, string>();
        foreach (var job in (string[])["a", "b", "c"]) await producer.SendAsync(new("jobs", null, job));
        await CreateGroupAsync(node);
        await client.Admin.DeleteRecordsAsync(new("jobs", 0), new Offset(2));
        var options = new ShareConsumerOptions<string, string> { GroupId = "q", Topics = ["jobs"] };
        await using var consumer = client.CreateShareConsumer(options);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        Assert.Equal("c", (await consumer.ReceiveAsync(timeout.Token))!.Value);

        await Eventually.GetAsync(
            async () => (await CliRun.OfAsync("why", "group", "q", "-b", node.Bootstrap)).Output,
            output => output.Contains("deleted offsets 0 to 1", StringComparison.Ordinal), TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task A_restored_share_group_keeps_its_backlog()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await fixture.CreateAsync("jobs", 1, "a");
        await CreateGroupAsync(fixture.Source);

        (await fixture.BackUpAsync()).Ok();
        (await fixture.RestoreAsync()).Ok();

        var (start, lag) = (await fixture.TargetAdmin.ShareGroupOffsetsAsync("q"))[new("jobs", 0)];
        Assert.Equal((0, 1), (start.Value, lag));
    }

    private static async Task CreateGroupAsync(BrokerNode node) =>
        (await CliRun.OfAsync($"groups reset-offsets q --share --topic jobs --to beginning --execute -b {node.Bootstrap}".Split(' '))).Ok();

    private async Task<string> RunAsync(string command) => (await broker.RunAsync(command.Split(' '))).Ok().Output;
}
