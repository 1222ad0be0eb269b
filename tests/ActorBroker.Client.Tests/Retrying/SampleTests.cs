using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Samples.Retries;
using ActorBroker.Tests.Support;

namespace ActorBroker.Client.Tests.Retrying;

[Collection(nameof(RetryNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class SampleTests(RetryNode node)
{
    static SampleTests() => OwnRdKafka.Choose();

    [Theory]
    [InlineData("setting", "setting.dead-letters")]
    [InlineData("by-hand", "by-hand-dead-letters")]
    [InlineData("broker", "broker.dead-letters")]
    public async Task Each_way_of_the_sample_tries_three_times_more_and_leaves_the_same_dead_letter(string way, string deadLetters)
    {
        await node.WriteAsync(way, ["figs", "unicorns", "apples"]);
        ConcurrentDictionary<string, List<DateTimeOffset>> attempts = [];
        TimeSpan[] delays = [TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(40), TimeSpan.FromMilliseconds(200)];
        var billing = new Billing(node.Node.Bootstrap, way, way, delays, Charge);
        if (way == "broker") await node.Client.Admin.SetRetriesAsync(way, RetrySettings.After(delays));
        using var end = new CancellationTokenSource();

        var run = Task.Run(() => way switch
        {
            "setting" => OneSetting.RunAsync(node.Client, billing, end.Token),
            "by-hand" => new ConfluentByHand(billing, TimeProvider.System).RunAsync(end.Token),
            _ => ConfluentWithBroker.RunAsync(billing, end.Token),
        });
        await Eventually.TrueAsync(() => run.IsCompleted || (CountOf("unicorns") >= 4 && CountOf("figs") >= 3), RetryNode.TimeLimit);
        if (run.IsCompleted) await run;
        var letter = await Eventually.GetAsync(
            () => node.Client.Admin.FindDeadLetterAsync(deadLetters, default), found => found is not null);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);

        Assert.Equal((1, 3, 4), (CountOf("apples"), CountOf("figs"), CountOf("unicorns")));
        Assert.True(attempts["unicorns"][3] - attempts["unicorns"][2] >= TimeSpan.FromMilliseconds(190));
        Assert.Equal(
            ("unicorns", "no unicorns", $"{way}-0@1", 4),
            (Encoding.UTF8.GetString(letter!.Value!), letter.Reason, letter.Origin, letter.Attempts));

        int CountOf(string order) => attempts.GetValueOrDefault(order)?.Count ?? 0;

        void Charge(string order)
        {
            attempts.GetOrAdd(order, _ => []).Add(DateTimeOffset.UtcNow);
            if (order == "unicorns" || (order == "figs" && CountOf(order) < 3)) throw new InvalidOperationException($"no {order}");
        }
    }
}
