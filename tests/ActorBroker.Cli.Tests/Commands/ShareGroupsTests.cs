using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class ShareGroupsTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task A_share_group_is_configured_described_diagnosed_and_reset()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync(string.Concat(Enumerable.Repeat("job\n", 120)), ["produce", topic])).Ok();
        await RunAsync("groups config q --config share.partition.max.record.locks=100 --config errors.deadletterqueue.topic.name=dlq.q");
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

    private async Task<string> RunAsync(string command) => (await broker.RunAsync(command.Split(' '))).Ok().Output;
}
