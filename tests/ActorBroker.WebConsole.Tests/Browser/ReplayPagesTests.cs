using ActorBroker.Client;
using Microsoft.Playwright;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReplayPagesTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task A_replay_shows_its_progress_stops_on_request_and_then_sends_only_the_rest()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "flood-dead-letters", [.. Enumerable.Repeat("flood", 3500)]);
        await using var tab = await browser.OpenAsync(cluster, "dead-letters/flood-dead-letters");
        var (requests, second) = (0, new TaskCompletionSource<IRoute>());
        await tab.Page.RouteAsync("**/replay/flood", async route =>
        {
            if (Interlocked.Increment(ref requests) == 2) second.SetResult(route);
            else await route.ContinueAsync();
        });

        await tab.PressAsync("Replay all 3,500");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("1,000 of 3,500 dead letters replayed.");
        await tab.InspectAsync("replay-progress");
        await tab.PressAsync("Stop");
        await (await second.Task).ContinueAsync();
        await tab.SeeAsync("Stopped: 2,000 of 3,500 dead letters replayed to flood.");
        Assert.Equal(2000, (await cluster.ValuesAsync("flood")).Length);

        await tab.PressAsync("Replay all 1,500");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("1,500 dead letters replayed to flood.");
        Assert.Equal(Enumerable.Range(0, 3500).Select(i => $"{i}"), await cluster.ValuesAsync("flood"));
    }

    [SkippableFact]
    public async Task Each_dead_letter_returns_to_its_own_topic_and_a_second_replay_of_one_is_announced()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "fulfilment-dead-letters", ["pay", "ship", "ship"]);
        await using var tab = await browser.OpenAsync(cluster, "dead-letters/fulfilment-dead-letters?replayed=true");
        await tab.SeeRowsAsync("Dead letters", "pay", "ship", "ship");
        await tab.InspectAsync("dead-letter-origins");

        await tab.PressAsync("Replay all 3");
        await tab.SeeRowsAsync("Origins", "ship2", "pay1");
        await tab.InspectAsync("replay-all");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("3 dead letters replayed to their own topics.");
        Assert.Equal(["0"], await cluster.ValuesAsync("pay"));
        Assert.Equal(["1", "2"], await cluster.ValuesAsync("ship"));

        await tab.FollowAsync("0@0");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("This dead letter was replayed before.");
        await tab.PressAsync("Replay again");
        await tab.SeeAsync("Dead letter 0@0 was replayed.");
        Assert.Equal(["0", "0"], await cluster.ValuesAsync("pay"));
    }

    [SkippableFact]
    public async Task Changes_of_a_database_are_not_replayed_all_at_once()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "capture-dead-letters", ["captured"], Header(InternalNames.ChangeColumnsHeader, "id"));
        await using var tab = await browser.OpenAsync(cluster, "dead-letters/capture-dead-letters");

        await tab.PressAsync("Replay all 1");
        await tab.PressAsync("Replay");

        await tab.SeeAsync("a replay would undo later changes");
        Assert.Empty(await cluster.ValuesAsync("captured"));
        await cluster.Admin.DeleteTopicAsync("capture-dead-letters");    // other tests read the warnings of this cluster
    }

    private static async Task WriteAsync(TestCluster cluster, string topic, string[] origins, params Log.RecordHeader[] own)
    {
        foreach (var each in origins.Distinct().Append(topic)) await cluster.CreateAsync(each);
        await cluster.SendAsync(origins.Select((origin, i) => Record(topic, null, $"{i}") with
        {
            Headers = DeadLetter.HeadersFor(own, "The database is away", $"{origin}-0@{i}", DateTimeOffset.UtcNow),
        }));
    }
}
