using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class StreamsTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Reset_makes_a_stopped_topology_start_over_and_window_keys_are_decoded()
    {
        const string Input = "shop-orders-changelog";    // named like an internal topic, which it is not
        var output = await broker.NewTopicAsync();
        (await broker.RunAsync("topics", "create", Input)).Ok();
        using var system = ActorSystem.Create("app", $"akka.loglevel = OFF\nactorbroker.client.contact-points = [\"{broker.Bootstrap}\"]");
        await using (var producer = BrokerClient.Get(system).CreateProducer<string, string>())
        {
            await producer.SendAsync(new(Input, "1", "7"));
        }

        var options = new TopicOptions<string, string> { Timestamp = _ => new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero) };
        var topology = new Topology("shop").Stream(Input, options).KeyBy(order => order.Value.Length, "by-length")
            .Window(Tumbling.Of(TimeSpan.FromDays(1))).Count("daily").Select(count => $"{count.Value}").To(output);
        const string Result = """{"key":1,"start":"2026-01-01T00:00:00Z","end":"2026-01-02T00:00:00Z"} 1""";
        string[] deleted = ["shop-by-length-repartition", "shop-daily-changelog", "shop-members", "shop-topology"];

        Assert.Equal([Result], await RunAsync(1));
        Assert.Equal(deleted, await ResetAsync());
        Assert.Equal(deleted, await ResetAsync("--execute"));
        Assert.Contains("already reset", (await broker.RunAsync("streams", "reset", "shop")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Equal([Result, Result], await RunAsync(2));
        await system.Terminate();

        async Task<IEnumerable<string?>> ResetAsync(params string[] args) =>
            (await broker.RunAsync(["streams", "reset", "shop", "--json", .. args])).Ok().Json
                .Select(row => row.GetProperty("topic").GetString());

        async Task<string[]> RunAsync(int results)
        {
            using var stop = new CancellationTokenSource();
            var running = topology.RunAsync(system, ct: stop.Token);
            var read = await Eventually.GetAsync(
                () => broker.RunAsync("consume", output, "--decode", "--format", @"%k %v\n"),
                run => running.IsCompleted || run.Lines.Length >= results);
            var refused = await broker.RunAsync("streams", "reset", "shop", "--execute");
            await stop.CancelAsync();
            await running;
            Assert.Contains("is running", refused.FailedWith(1).Error, StringComparison.Ordinal);
            return read.Lines;
        }
    }
}
