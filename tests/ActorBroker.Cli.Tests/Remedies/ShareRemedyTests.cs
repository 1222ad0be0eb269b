using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

[Trait(Tier.Name, Tier.Integration)]
public sealed class ShareRemedyTests : RemedyFixture, IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));

    public void Dispose() => _timeout.Dispose();

    [Theory]
    [Trait("Remedy", "share-dead-letter-topic")]
    [InlineData("retention.ms=-1")]
    [InlineData("errors.deadletterqueue.group.enable=true --config cleanup.policy=compact")]
    public async Task A_rejected_record_waits_until_the_dead_letter_topic_takes_it(string setting)
    {
        await StartGroupAsync();
        await Cluster.SucceedAsync($"topics create dlq.jobs --config {setting}");
        await RejectFirstAsync();

        await User.FollowAsync("share-dead-letter-topic", "jobs", "topics alter");

        await ExpectDeadLetterAsync();
        await User.FollowAsync("dead-letters", "dlq.jobs", "dead-letters list");
        await Cluster.SucceedAsync("dead-letters replay dlq.jobs --all --to orders");
        await ExpectRecoveredAsync($"{Orders}3=a ");
    }

    [Fact]
    [Trait("Remedy", "share-window-full")]
    public async Task The_window_advances_once_the_record_that_is_named_is_finished()
    {
        const int Window = 100;
        Adjust = (_, options) => With(options, "broker.events.enabled=on");
        await StartGroupAsync();
        await Cluster.SucceedAsync($"groups config jobs --config share.partition.max.record.locks={Window}");
        await Cluster.WriteAsync([.. Enumerable.Repeat("more", Window - 3)]);
        await Cluster.WriteAsync("beyond");
        await using var consumer = CreateConsumer();
        var first = (await consumer.ReceiveAsync(_timeout.Token))!;
        for (var i = 1; i < Window; i++) (await consumer.ReceiveAsync(_timeout.Token))!.Accept();
        Assert.True(await consumer.CommitAsync());

        var finding = await User.ExpectAsync("share-window-full", "jobs", "why group jobs");
        Assert.Contains("orders-0@0", finding.Finding, StringComparison.Ordinal);
        await finding.RunAsync();
        first.Accept();

        Assert.Equal("beyond", (await consumer.ReceiveAsync(_timeout.Token))!.Value);
        await User.ExpectQuietAsync();
    }

    private async Task StartGroupAsync()
    {
        await StartAsync();
        await Cluster.SucceedAsync("groups reset-offsets jobs --share --topic orders --to beginning --execute");
    }

    private ShareConsumer<string, string> CreateConsumer() =>
        Client.CreateShareConsumer(new ShareConsumerOptions<string, string> { GroupId = "jobs", Topics = ["orders"] });

    private async Task RejectFirstAsync()
    {
        await using var consumer = CreateConsumer();
        (await consumer.ReceiveAsync(_timeout.Token))!.Reject();
        Assert.True(await consumer.CommitAsync());
    }

    private Task<string> ExpectDeadLetterAsync() => Eventually.GetAsync(
        async () => (await Cluster.RunAsync("dead-letters list dlq.jobs")).Output,
        list => list.Contains("orders-0@0", StringComparison.Ordinal));
}
